// The part of I75 that applies once nothing changes any more: where leaders settle, and which frames are still sent.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "core/meta/neighbours.h"
#include "sim/invariants/i75_control_traffic.h"

namespace chasqui::sim {
namespace {

constexpr Time clock_gap_min = 900 * millisecond;  // A second, with the drift of a clock.
constexpr Time clock_gap_max = 1'500 * millisecond;
constexpr Time announcement_gap_min = 4 * second;
constexpr Time quick_round = 100 * millisecond;  // With slower commits, a leader may keep its shard (decision 0069).
constexpr Time balance_wait_min = 2 * second;    // It may double each time that the shard returns.
constexpr Time balance_wait_max = 64 * second;
constexpr Time cut_remembered_for = 20 * second;  // in a large cluster (decision 0027)
constexpr std::size_t extra_neighbours_max = 8;   // besides those that share a shard (core/meta/neighbours.h)

}  // namespace

bool ControlTraffic::is_steady(Time at) const {
  return at >= links_changed_at_ + rest_after && rule_.is_steady_since(at);
}

bool ControlTraffic::is_at_rest(Time at) {
  const Conditions& conditions = rule_.conditions();
  if (at < leaders_changed_at_ + rest_after || !is_steady(at) || rule_.has_cuts() || conditions.is_slowed ||
      conditions.has_absent_member || conditions.has_old_program || !copying_.empty()) {
    return false;
  }
  if (at >= rest_judged_at_ + second) {  // This visits all shards.
    rest_judged_at_ = at;
    all_shards_work_ = rule_.applies(at, std::nullopt, {});
  }
  return all_shards_work_;
}

// ------------------------------------------------------------------------------------------------------------ frames

void ControlTraffic::check_frame_at_rest(Time at, const ControlFrameSent& sent) {
  const peer::PeerFrame& frame = *sent.frame;
  const std::vector<bool>& works = rule_.conditions().works;
  if (!works[sent.node] || !works[sent.to]) return;  // It has been removed, or is about to join.
  if (frame.has_clock()) return check_clock_at_rest(at, sent);
  if (frame.has_asks()) {
    const auto is_unprompted = [](const peer::Ask& ask) {
      return ask.map_wish().has_look() || ask.map_wish().has_settle();
    };
    return require(std::ranges::none_of(frame.asks().asks(), is_unprompted), at, sent, "a needless change of the map");
  }
  require(!frame.leads().shards().empty(), at, sent, "a control frame, although nothing has changed");
  if (!frame.has_leads()) return;
  const Peer& peer = nodes_[sent.node].peers[sent.to];
  // A leader also announces itself on a new path, such as the link after a tunnel has closed.
  require(at - peer.announced_at >= announcement_gap_min || peer.announced_at == peer.tunnel_changed_at, at, sent,
          "too many announcements, although nothing has changed");
}

void ControlTraffic::check_clock_at_rest(Time at, const ControlFrameSent& sent) {
  const peer::Clock& clock = sent.frame->clock();
  const Peer& peer = nodes_[sent.node].peers[sent.to];
  require(at - peer.clock_at >= clock_gap_min, at, sent, "too many Clock frames");
  require(at - nodes_[sent.to].peers[sent.node].clock_at <= clock_gap_max, at, sent,
          "Clock frames, but gets none back");
  require(clock.resigned().empty() && clock.lost().empty() && !clock.older_met(), at, sent, "outdated news");
  require(clock.store_level() == sent.level && clock.level_agreed() == sent.level, at, sent, "an outdated level");
  require(clock.map_version() >= newest_map_version_, at, sent, "an outdated version of the map");
  require(clock.news_number() == peer.news_number || clock.reaches() > 0, at, sent, "the number of news it never sent");
}

void ControlTraffic::check_node_at_rest(Time at, std::uint32_t node) {
  const ClusterShape& shape = rule_.shape();
  std::set<std::uint32_t> processes;
  std::set<std::uint32_t> required;  // neighbours
  for (const std::vector<std::uint32_t>& replicas : shape.replicas) {
    if (std::ranges::count(replicas, node) > 0) required.insert(replicas.begin(), replicas.end());
  }
  const std::vector<bool>& works = rule_.conditions().works;
  for (std::uint32_t other = 0; other < works.size() && !meta::is_large(processes.size()); ++other) {
    if (works[other]) processes.insert(shape.process_of[other]);
  }
  const bool is_large = meta::is_large(processes.size());
  for (std::uint32_t other = 0; other < works.size() && !is_large; ++other) {
    if (works[other]) required.insert(other);
  }
  required.erase(node);

  std::map<std::uint32_t, Peer>& peers = nodes_[node].peers;
  for (const std::uint32_t other : required) {
    check(at - peers[other].clock_at <= clock_gap_max, at,
          [&] { return absl::StrCat("node ", node, " sends no Clock frames to its neighbour, node ", other); });
  }
  std::size_t neighbours = 0;
  for (const auto& [other, peer] : peers) {
    neighbours += at - peer.clock_at <= clock_gap_max ? 1 : 0;
    check(!peer.has_tunnel, at, [&] { return absl::StrCat("node ", node, " keeps a tunnel in a healthy cluster"); });
  }
  if (neighbours == 0) return;
  check(neighbours <= required.size() + extra_neighbours_max && (nodes_[node].reaches == 0) == is_large, at, [&] {
    return absl::StrCat("node ", node, " has ", neighbours, " neighbours, and counts ", nodes_[node].reaches,
                        " nodes as reached, which does not fit the size of the cluster");
  });
}

// This applies to a small cluster with its first members. A large one dials fewer nodes, and none dials a removed node.
void ControlTraffic::check_missing_links(Time at, std::uint32_t node) {
  const std::map<std::uint32_t, Peer>& peers = nodes_[node].peers;
  const Conditions& conditions = rule_.conditions();
  if (nodes_[node].reaches == 0 || conditions.has_old_program || newest_map_version_ > 0) return;
  const bool has_relay = std::ranges::any_of(peers, [at](const auto& one) { return !needs_tunnel(at, one.second); });
  for (const auto& [other, peer] : peers) {
    if (peer.is_linked || peer.clock_at == long_ago) continue;  // The latter may not have joined yet.
    const Time gap_max = clock_gap_max + 2 * conditions.stall;
    check(at - peer.dialled_at <= gap_max, at,
          [&] { return absl::StrCat("node ", node, " no longer tries to reach node ", other); });
    check(!has_relay || at - std::max(peer.wanted_at, peer.tunnel_changed_at) <= gap_max || peer.has_tunnel, at,
          [&] { return absl::StrCat("node ", node, " does not look for a path to node ", other); });
  }
}

// ----------------------------------------------------------------------------------------------------------- leaders

bool ControlTraffic::is_willing(Time at, std::uint32_t node) const {
  return at >= nodes_[node].unwilling_at + rest_after && at - nodes_[node].clock_at <= clock_gap_max;
}

// The nodes of a large cluster do not count their links, so there this applies only without a partition.
bool ControlTraffic::is_preferable(std::uint32_t candidate, std::uint32_t leader, ShardId shard) const {
  const std::uint32_t home = rule_.shape().wanted(static_cast<std::uint32_t>(shard.value())).front();
  if (nodes_[leader].reaches == 0) return candidate == home;  // A restarted candidate may still count its links.
  return nodes_[candidate].reaches + (candidate == home ? 1 : 0) > nodes_[leader].reaches;
}

void ControlTraffic::check_handover(Time at, const HandoverBegan& handover) {
  Node& node = nodes_[handover.node];
  const Replica& replica = node.replicas[handover.shard];
  if (!is_steady(at) || rule_.has_old_program() || rule_.conditions().is_slowed) return;
  if (!rule_.conditions().works[handover.node]) return;  // Its disk has hung until a moment ago.
  const auto describe = [&](std::string_view reason) {
    return absl::StrCat("node ", handover.node, " hands shard ", handover.shard.value(), " to node ", handover.to, ", ",
                        std::string(reason));
  };
  check(node.peers[handover.to].is_linked, at, [&] { return describe("to which it has no link"); });
  const std::vector<std::uint32_t>& wanted = rule_.shape().wanted(static_cast<std::uint32_t>(handover.shard.value()));
  if (!is_willing(at, handover.node) || node.is_draining || std::ranges::count(wanted, handover.node) == 0) return;
  const bool may_seem_cut =
      rule_.has_cuts() || rule_.conditions().has_absent_member || at < links_changed_at_ + cut_remembered_for;
  if (node.reaches == 0 && may_seem_cut) return;
  check(is_preferable(handover.to, handover.node, handover.shard), at,
        [&] { return describe("which is neither its home nor better connected"); });
  check(at - replica.changed_at >= balance_wait_min * 9 / 10, at, [&] { return describe("just after its election"); });
}

void ControlTraffic::check_leader(Time at, std::uint32_t node, ShardId shard) {
  const Replica& replica = nodes_[node].replicas.at(shard);
  const Time wait = std::min(balance_wait_max, (balance_wait_min << std::min(replica.elections, 6U)) / 2);
  if (!replica.leads || at < replica.changed_at + wait + rest_after || rule_.has_old_program()) return;
  if (rule_.bound(1) - ProgressRule::slack > quick_round || !rule_.applies(at, node, {shard})) return;
  if (nodes_[node].reaches == 0 && (rule_.has_cuts() || at < links_changed_at_ + cut_remembered_for)) return;
  const auto number = static_cast<std::uint32_t>(shard.value());
  const std::vector<std::uint32_t> voters = rule_.shape().sure_voters(number);
  for (const std::uint32_t other : rule_.shape().wanted(number)) {
    if (std::ranges::count(voters, other) == 0) continue;
    if (other == node || !nodes_[node].peers[other].is_linked || !rule_.conditions().works[other]) continue;
    if (!is_willing(at, other) || copying_.contains({other, shard})) continue;
    check(!is_preferable(other, node, shard), at, [&] {
      return absl::StrCat("node ", node, " has led shard ", shard.value(), " for ", (at - replica.changed_at) / second,
                          " s, although node ", other, " is its home or better connected");
    });
  }
}

}  // namespace chasqui::sim
