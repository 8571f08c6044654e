#include "core/node/cluster/health_monitor.h"

#include <algorithm>
#include <vector>

#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/node.h"
#include "core/node/replication/proposals.h"

namespace chasqui {
namespace {

// A node compares its sixth slowest second with the third slowest of its peers. If all slow down together, it therefore
// hears of that before it could blame itself.
constexpr std::size_t sustained_seconds = 6;
constexpr std::size_t reported_seconds = 3;

constexpr Duration noticeable_delay = milliseconds(50);
constexpr Duration noticeable_round_trip = milliseconds(100);
// A lagging event loop inflates the other measurements by up to this multiple of its lag.
constexpr std::int64_t lag_allowance = 3;
constexpr Duration health_valid_for = seconds(5);

// A disk that stalls repeatedly is slow even if most of its seconds are fast. Stalls that are closer than
// `stall_gap_min` count as one.
constexpr Duration stall_min = seconds(1);
constexpr Duration stall_gap_min = seconds(5);
constexpr Duration stall_remembered_for = seconds(60);

std::uint32_t to_health_us(Duration delay) {
  return static_cast<std::uint32_t>(delay.ns / 1'000);
}

// Ignores the unknown values, which are zero.
std::int64_t lower_median_of_known(std::vector<std::int64_t> values) {
  std::erase(values, 0);
  std::ranges::sort(values);
  return values.empty() ? 0 : values[(values.size() - 1) / 2];
}

}  // namespace

void HealthMonitor::observe_timers(MonoTime now, MonoTime timer) {
  const MonoTime previous = std::exchange(last_step_, now).value_or(now);
  const MonoTime due = earlier(timer, lag_probe_);
  if (due > now || previous == now) return;
  const Duration lag = now - std::max(due, previous);
  lags_.add(lag);
  // Periodic timers can fall into step with a CPU quota's period. After a late one, probes follow at odd intervals.
  if (lag.ns > noticeable_delay.ns / 2 && !peers_.empty()) lag_probes_left_ = 30;
  if (lag_probes_left_ == 0) {
    lag_probe_ = MonoTime::never();
    return;
  }
  --lag_probes_left_;
  lag_probe_ = now + milliseconds(30 + (now.ms() + lag_probes_left_) * 53 % 131);
}

void HealthMonitor::observe(MonoTime now, const LogAppended& appended) {
  has_synced_ = true;
  if (appended.sync_time.ns > 0) syncs_.add(appended.sync_time);
  if (appended.sync_time < stall_min) return;
  if (now - last_stall_.at >= stall_gap_min) previous_stall_ = last_stall_;
  last_stall_ = {now, appended.sync_time};
}

// A busy thread gets the CPU and uses it. A starved one lags although it runs little, or much less than its peers.
bool HealthMonitor::was_second_busy() const {
  if (load_.cpu_percent < 20 || (!load_.is_saturated && lags_.last_second() < milliseconds(10))) return false;
  std::vector<std::int64_t> percents;
  for (const auto& [node, peer] : peers_) percents.push_back(peer.is_comparable ? peer.health.cpu_percent() : 0);
  return 2 * std::int64_t{load_.cpu_percent} >= lower_median_of_known(std::move(percents));
}

// This takes the upper median, so that fewer than half of the nodes can be much slower than it.
void HealthMonitor::add_peers(std::uint32_t (peer::Health::*field_us)() const, DelayComparison& delay) const {
  std::vector<std::int64_t> values;
  values.reserve(peers_.size());
  for (const auto& [node, peer] : peers_) {
    if (const std::uint32_t us = (peer.health.*field_us)(); peer.is_comparable && us > 0) values.push_back(us);
  }
  if (values.empty()) return;
  std::ranges::sort(values);
  delay.peers = DelayWindow::from_us(values[values.size() / 2]);
  delay.faster_peers = DelayWindow::from_us(values[(values.size() - 1) / 4]);
}

Duration HealthMonitor::network_delay(std::size_t count) const {
  std::vector<std::int64_t> values;
  values.reserve(peers_.size());
  for (const auto& [node, peer] : peers_)
    values.push_back(peer.is_comparable ? peer.round_trips.reached_in(count).ns : 0);
  return {lower_median_of_known(std::move(values))};
}

PerResource<DelayComparison> HealthMonitor::compare() const {
  Duration last_round_trip;
  for (const auto& [node, peer] : peers_) {
    if (peer.is_comparable) last_round_trip = std::max(last_round_trip, peer.round_trips.last_second());
  }
  const Duration lag = lags_.reached_in(reported_seconds);
  PerResource<DelayComparison> delays;
  DelayComparison& cpu = delays.of(NodeResource::Cpu);
  cpu = {lags_.reached_in(sustained_seconds), lags_.last_second(), noticeable_delay};
  add_peers(&peer::Health::lag_us, cpu);
  DelayComparison& disk = delays.of(NodeResource::Disk);
  disk = {std::max(syncs_.reached_in(sustained_seconds), previous_stall_.length),
          syncs_.last_second(),
          {noticeable_delay.ns + lag_allowance * lag.ns}};
  add_peers(&peer::Health::sync_us, disk);
  DelayComparison& network = delays.of(NodeResource::Network);
  network = {network_delay(sustained_seconds), last_round_trip, {noticeable_round_trip.ns + lag_allowance * lag.ns}};
  add_peers(&peer::Health::round_trip_us, network);
  // Frames wait in front of a thread that never catches up, so its round trips say nothing about the network.
  if (saturated_seconds_.count() >= reported_seconds) {
    DelayComparison backlog = std::exchange(network, {});
    backlog.margin = noticeable_round_trip;
    if (backlog.sustained.ns > lag_allowance * lag.ns) cpu = backlog;
  }
  return delays;
}

void HealthMonitor::skip_idle_seconds(MonoTime now) {
  if (proposals_.oldest_append()) return;  // It has waited for its disk.
  const std::int64_t passed =
      std::min<std::int64_t>((now - second_began_).ns / seconds(1).ns, DelayWindow::length_s + 1);
  for (std::int64_t skipped = 1; skipped < passed; ++skipped) {
    syncs_.end_second();
    lags_.end_second();
    saturated_seconds_ <<= 1;
    busy_seconds_ <<= 1;
    second_began_ = now + seconds(-1);
  }
}

void HealthMonitor::end_second(MonoTime now, Outputs& out) {
  // A sync that takes several seconds counts in each of them.
  if (const auto oldest = proposals_.oldest_append(); oldest && *oldest < second_began_ && !has_synced_)
    syncs_.add(now - *oldest);
  has_synced_ = false;
  second_began_ = now;
  syncs_.end_second();
  lags_.end_second();
  const bool was_paused = lags_.reached_in(1).ns >= stall_min.ns / 2;  // which also prolongs a sync
  if (was_paused || now - previous_stall_.at > stall_remembered_for) previous_stall_.length = {};
  if (now - last_stall_.at > stall_remembered_for) last_stall_.length = {};
  // The window itself remembers a disk that was slow throughout. As a stall, it would excuse slow peers for a minute.
  if (syncs_.reached_in(2 * sustained_seconds).ns >= last_stall_.length.ns / 4) {
    last_stall_.length = {};
    previous_stall_.length = {};
  }
  std::erase_if(peers_, [now](const auto& entry) { return now - entry.second.heard_at > health_valid_for; });
  for (auto& [node, peer] : peers_) peer.round_trips.end_second();
  (saturated_seconds_ <<= 1)[0] = load_.is_saturated;
  (busy_seconds_ <<= 1)[0] = was_second_busy();

  own_.set_is_busy(busy_seconds_.count() >= reported_seconds);
  degradation_.update(now, compare(), own_.is_busy(), out);

  own_.set_sync_us(to_health_us(std::max(syncs_.reached_in(reported_seconds), last_stall_.length)));
  own_.set_last_sync_us(to_health_us(syncs_.newest_within(sustained_seconds)));
  own_.set_lag_us(to_health_us(lags_.reached_in(reported_seconds)));
  own_.set_round_trip_us(to_health_us(network_delay(reported_seconds)));
  own_.set_cpu_percent(load_.cpu_percent);
  own_.set_is_slow(degradation_.is_slow());
  own_.set_withheld_percent(degradation_.withheld_percent());
  // The threads of a process share its machine, but one with little traffic measures too little to notice a fault.
  for (const auto& [node, peer] : peers_) {
    if (peer.is_remote) continue;
    own_.set_is_slow(own_.is_slow() || peer.health.is_slow());
    own_.set_withheld_percent(std::max(own_.withheld_percent(), peer.health.withheld_percent()));
  }
  // Without traffic, a slow disk would seem to have recovered.
  if (degradation_.conditions().of(NodeResource::Disk).state == ResourceCondition::State::Slow)
    proposals_.probe_disk(out);
}

void HealthMonitor::clock_received(MonoTime now, NodeId from, const peer::Clock& clock) {
  if (!clock.has_health() || config_.level < levels::degraded_nodes) return;
  const auto [entry, is_new] = peers_.try_emplace(from);
  Peer& peer = entry->second;
  if (is_new) {
    const auto self = std::ranges::find(config_.members, config_.node, &Member::node);
    const auto other = std::ranges::find(config_.members, from, &Member::node);
    const bool are_known = self != config_.members.end() && other != config_.members.end();
    peer.is_remote = !are_known || self->domain != other->domain;
    peer.is_comparable = are_known && peer.is_remote && self->region == other->region;
  }
  peer.heard_at = now;
  peer.health = clock.health();
  // The first echo may be of this node's previous run.
  if (!is_new && peer.health.has_echo_us()) {
    const auto round_trip_us = static_cast<std::int32_t>(to_health_us({now.ns}) - peer.health.echo_us());
    peer.round_trips.add(DelayWindow::from_us(round_trip_us));
  }
}

void HealthMonitor::add_to_clock(MonoTime now, NodeId to, peer::Clock& clock) const {
  if (config_.level < levels::degraded_nodes) return;
  peer::Health& health = *clock.mutable_health() = own_;
  health.set_sent_us(to_health_us({now.ns}));
  const auto peer = peers_.find(to);
  if (peer == peers_.end() || !peer->second.is_remote) {  // Two threads must not keep each other slow.
    health.set_is_slow(degradation_.is_slow());
    health.set_withheld_percent(degradation_.withheld_percent());
  }
  if (peer != peers_.end()) {
    health.set_echo_us(peer->second.health.sent_us() + to_health_us(now - peer->second.heard_at));
  } else if (own_.withheld_percent() > 0) {
    clock.set_unfit(true);  // An older version would hand the shards straight back.
  }
}

Willingness HealthMonitor::willingness(NodeId node, ShardId shard) const {
  const auto peer = peers_.find(node);
  if (peer == peers_.end() && node != config_.node) return Willingness::Willing;
  const peer::Health& health = node == config_.node ? own_ : peer->second.health;
  if (health.is_slow()) return Willingness::Slow;
  return shard.value() * 37 % 100 < health.withheld_percent() ? Willingness::Recovering : Willingness::Willing;
}

Duration HealthMonitor::sync_time(NodeId node) const {
  if (node == config_.node) return DelayWindow::from_us(own_.last_sync_us());
  const auto peer = peers_.find(node);
  return DelayWindow::from_us(peer == peers_.end() ? 0 : peer->second.health.last_sync_us());
}

Duration HealthMonitor::fastest_peer_sync() const {
  Duration fastest;
  for (const auto& [node, peer] : peers_) {
    const Duration sync = DelayWindow::from_us(peer.health.last_sync_us());
    if (peer.is_remote && sync.ns > 0 && (fastest.ns == 0 || sync < fastest)) fastest = sync;
  }
  return fastest;
}

// This takes longer than the degradation of a node whose links are all slow, which is reported instead.
bool HealthMonitor::is_slow_link(const Peer& peer, Duration usual) const {
  std::int64_t limit_ns = Degradation::slow_factor * usual.ns + noticeable_round_trip.ns;
  for (const peer::Health* end : {&own_, &peer.health}) {
    if (end->is_busy() || end->withheld_percent() == 100) return false;
    limit_ns += lag_allowance * DelayWindow::from_us(end->lag_us()).ns;
  }
  return peer.is_comparable && peer.round_trips.reached_in(2 * sustained_seconds).ns > limit_ns;
}

void HealthMonitor::report(NodePerformance& performance) const {
  performance.disk_sync = syncs_.median();
  performance.loop_lag = lags_.median();
  performance.conditions = degradation_.conditions();
  const Duration usual = network_delay(reported_seconds);
  for (const auto& [node, peer] : peers_) {
    if (peer.is_remote) performance.links.push_back({node, peer.round_trips.median(), is_slow_link(peer, usual)});
  }
}

void HealthMonitor::check_invariants() const {
  degradation_.check_invariants();
  CHASQUI_ASSERT(
      (own_.is_slow() || !degradation_.is_slow()) && own_.withheld_percent() >= degradation_.withheld_percent(),
      "the neighbours hear of the current decision");
  CHASQUI_ASSERT(!peers_.contains(config_.node), "a node is compared with other nodes");
  CHASQUI_ASSERT(!last_step_ || lag_probe_ > *last_step_, "a probe that is due has run");
}

}  // namespace chasqui
