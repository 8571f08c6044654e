#include "sim/invariants/i76_measurements.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {
namespace {

constexpr Time unbounded = std::numeric_limits<Time>::max();
constexpr Time window = 22 * second;         // 20 s of a clock that drifts, and the current second
constexpr Time report_gap_max = 2 * second;  // between two Clock frames
constexpr Time stall_remembered_for = 60 * second;
constexpr Time heard_long_enough = 8 * second;
constexpr Time rare_delay = 200 * millisecond;  // of single frames, both ways

}  // namespace

void Measurements::see(Time at, const Fact& fact) {
  if (const auto* durable = fact.get_if<AppendDurable>()) {
    std::deque<Time>& times = nodes_[durable->node].synced_at;
    if (times.empty() || at - times.back() > report_gap_max) times.push_back(at);
    if (at - times.front() > window) times.pop_front();
  } else if (const auto* sent = fact.get_if<ControlFrameSent>()) {
    if (!sent->frame->clock().has_health() || sent->to >= nodes_.size()) return;
    Reports& reports = nodes_[sent->to].heard.try_emplace(sent->node, Reports{at, at}).first->second;
    if (at - std::exchange(reports.last, at) > report_gap_max) reports.first = at;
    if (applies(at, sent->node)) check_health(at, *sent);
  } else if (const auto* measured = fact.get_if<NodeMeasured>()) {
    nodes_[measured->node].slowness = measured->slowness;
    if (measured->performance != nullptr && applies(at, measured->node)) check_status(at, *measured);
  } else if (const auto* link = fact.get_if<LinkReported>()) {
    nodes_[link->node].heard.erase(link->peer);
    nodes_[link->peer].heard.erase(link->node);
  } else if (const auto* named = fact.get_if<DegradationNamed>()) {
    nodes_[named->node].is_named.of(named->resource) = true;
  } else if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    nodes_[crashed->node] = {};
  }
}

bool Measurements::applies(Time at, std::uint32_t node) const {
  return rule_.is_steady_since(at) && rule_.conditions().works[node] && !rule_.has_old_program();
}

bool Measurements::is_window_steady(Time at) const {
  return rule_.is_steady_since(at + ProgressRule::recovery - window);
}

bool Measurements::hears(Time at, std::uint32_t node, std::uint32_t peer) const {
  const auto both = {std::pair(node, peer), std::pair(peer, node)};
  return !rule_.has_cuts() && std::ranges::all_of(both, [&](const auto& ends) {
    const auto reports = nodes_[ends.first].heard.find(ends.second);
    return reports != nodes_[ends.first].heard.end() && at - reports->second.first >= heard_long_enough &&
           at - reports->second.last <= report_gap_max;
  });
}

// ------------------------------------------------------------------------------------------------ the injected delays

// The figure needs syncs in so many different seconds, which have ended, and are at most `within` old.
Measurements::Range Measurements::syncs(Time at, std::uint32_t node, std::size_t seconds_needed, Time within) const {
  const auto counts = [&](Time synced_at) { return at - synced_at > report_gap_max && at - synced_at < within; };
  const Node& known = nodes_[node];
  const bool is_measured = static_cast<std::size_t>(std::ranges::count_if(known.synced_at, counts)) >= seconds_needed;
  if (!is_window_steady(at)) return {is_measured ? 1 : 0, unbounded};
  const Time injected = known.slowness.is(Slowness::Kind::Disk, at) ? known.slowness.delay : 0;
  // An append that is still waiting counts too, and it may wait for two syncs.
  return {is_measured ? std::max<Time>(1, injected / 2) : 0, 3 * (rule_.conditions().sync + rule_.conditions().stall)};
}

Measurements::Range Measurements::lags(Time at, std::uint32_t node) const {
  if (nodes_[node].heard.empty()) return {0, unbounded};  // A node without peers has few timers.
  if (!is_window_steady(at)) return {1, unbounded};
  // No higher minimum holds, because an idle node's timers may all fall due just before a stall ends.
  return {1, 2 * rule_.conditions().stall + rare_delay};
}

// The conditions omit the delays of a node that cannot serve, but such a node may still send Clock frames.
bool Measurements::knows_delays_of_peers(Time at, std::uint32_t node) const {
  const auto works = [this](const auto& heard) { return rule_.conditions().works[heard.first]; };
  return is_window_steady(at) && std::ranges::all_of(nodes_[node].heard, works);
}

Measurements::Range Measurements::round_trips(Time at, std::uint32_t node, bool is_measured) const {
  // The two clocks may drift apart by a tenth of the time for which the peer holds a frame.
  const Time longest = 4 * (rule_.conditions().hop + rule_.conditions().stall) + rare_delay;
  return {is_measured ? 1 : 0, knows_delays_of_peers(at, node) ? longest : unbounded};
}

// ------------------------------------------------------------------------------------------------------- the reports

void Measurements::compare(Time at, std::uint32_t node, std::string_view name, Time reported, Range expected) {
  check(reported >= expected.min && reported <= expected.max, at, [&] {
    return absl::StrCat("node ", node, " reports ", std::string(name), " of ", reported, " ns, although the injected ",
                        "delays put it between ", expected.min, " and ", expected.max, " ns");
  });
}

void Measurements::check_health(Time at, const ControlFrameSent& sent) {
  const peer::Health& health = sent.frame->clock().health();
  const ClusterShape& shape = rule_.shape();
  const auto in_time = [](std::uint32_t us) { return Time{us} * microsecond; };
  compare(at, sent.node, "a last sync", in_time(health.last_sync_us()), syncs(at, sent.node, 1, 4 * second));
  // An earlier stall of the disk may still count.
  compare(at, sent.node, "a sync time", in_time(health.sync_us()),
          {syncs(at, sent.node, 3, 15 * second).min, unbounded});
  compare(at, sent.node, "a lag", in_time(health.lag_us()), lags(at, sent.node));

  const auto is_comparable = [&](const auto& heard) {
    const bool is_in_region = shape.region_of.empty() || shape.region_of[heard.first] == shape.region_of[sent.node];
    return is_in_region && shape.process_of[heard.first] != shape.process_of[sent.node] &&
           hears(at, sent.node, heard.first);
  };
  const bool has_comparable_peer = std::ranges::any_of(nodes_[sent.node].heard, is_comparable);
  compare(at, sent.node, "a round trip", in_time(health.round_trip_us()),
          round_trips(at, sent.node, has_comparable_peer));
  check(health.has_echo_us() || !hears(at, sent.node, sent.to), at,
        [&] { return absl::StrCat("node ", sent.node, " does not echo the Clock frames of node ", sent.to); });
  if (!is_window_steady(at)) return;
  const Slowness& slowness = nodes_[sent.node].slowness;
  check(slowness.is(Slowness::Kind::Busy, at - (health.is_busy() ? window : 0)) == health.is_busy(), at, [&] {
    return absl::StrCat("node ", sent.node, " reports that it is ", health.is_busy() ? "" : "not ",
                        "busy, which is wrong");
  });
}

void Measurements::check_status(Time at, const NodeMeasured& measured) {
  const NodePerformance& performance = *measured.performance;
  const std::uint32_t node = measured.node;
  const std::vector<std::uint32_t>& process_of = rule_.shape().process_of;
  compare(at, node, "a median sync", performance.disk_sync.ns, syncs(at, node, 1, 15 * second));
  compare(at, node, "a median lag", performance.loop_lag.ns, lags(at, node));
  for (auto& [peer, reports] : nodes_[node].heard) {
    const bool is_missing = process_of[peer] != process_of[node] && hears(at, node, peer) &&
                            std::ranges::count(performance.links, NodeId(peer + 1), &NodePerformance::Link::peer) != 1;
    // A node forgets a removed peer before their Clock frames are missed.
    reports.missing_count = is_missing ? reports.missing_count + 1 : 0;
    check(reports.missing_count <= 3, at,
          [&] { return absl::StrCat("node ", node, " does not report its link to node ", peer); });
  }
  const bool may_be_slow = !knows_delays_of_peers(at, node) || rule_.conditions().is_slowed;
  for (const NodePerformance::Link& link : performance.links) {
    const auto peer = static_cast<std::uint32_t>(link.peer.value() - 1);
    compare(at, node, "a median round trip", link.round_trip.ns, round_trips(at, node, hears(at, node, peer)));
    check(process_of[peer] != process_of[node] && (!link.is_slow || may_be_slow), at, [&] {
      return absl::StrCat("node ", node, " reports a link to node ", peer, " that is no network link, or is not slow");
    });
  }
  const bool may_remember_stall = may_be_slow || !rule_.is_steady_since(at - stall_remembered_for);
  for (std::size_t resource = 0; resource < performance.conditions.size(); ++resource) {
    const bool is_slow = performance.conditions[resource].state == ResourceCondition::State::Slow;
    check(!is_slow || (may_remember_stall && nodes_[node].is_named[resource]), at, [&] {
      return absl::StrCat("node ", node, " reports a slow ", node_resource_names[resource],
                          ", although nothing is slow or it has not logged that");
    });
  }
}

}  // namespace chasqui::sim
