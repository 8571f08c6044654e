// Measures this node's disk, event loop and links, and exchanges the results with its neighbours in Clock frames.
// Degradation makes the decision from them, and Leadership acts on it.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>

#include "core/base/performance.h"
#include "core/io.h"
#include "core/node/cluster/degradation.h"
#include "core/node/cluster/delay_window.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
class Proposals;

// How willing a node is to lead a shard. A leader gives way only to a node that is more willing.
enum class Willingness : std::uint8_t { Slow, Recovering, Willing };

class HealthMonitor {
 public:
  // Both arguments must outlive this object.
  HealthMonitor(const NodeConfig& config, Proposals& proposals) : config_(config), proposals_(proposals) {}

  // Must be called in each step before its timers run. `timer` is the earliest of them.
  void observe_timers(MonoTime now, MonoTime timer);
  void observe(const Tick& tick) { load_ = tick; }
  void observe(MonoTime now, const LogAppended& appended);
  [[nodiscard]] bool has_second_passed(MonoTime now) const { return now - second_began_ >= seconds(1); }
  void end_second(MonoTime now, Outputs& out);
  // A node without peers has no regular timer. This ages its measurements by the seconds in which it had no step.
  void skip_idle_seconds(MonoTime now);
  [[nodiscard]] MonoTime next_deadline() const { return lag_probe_; }

  void clock_received(MonoTime now, NodeId from, const peer::Clock& clock);
  void add_to_clock(MonoTime now, NodeId to, peer::Clock& clock) const;
  void forget(NodeId node) { peers_.erase(node); }

  // `node` is this node or a neighbour.
  [[nodiscard]] Willingness willingness(NodeId node, ShardId shard) const;
  [[nodiscard]] Duration sync_time(NodeId node) const;  // lately; zero if it is unknown
  [[nodiscard]] Duration fastest_peer_sync() const;     // likewise
  [[nodiscard]] bool is_slow() const { return own_.is_slow(); }
  // False from the end of a probation on, while the node takes its shards back.
  [[nodiscard]] bool withholds_all_shards() const { return own_.withheld_percent() == 100; }
  void report(NodePerformance& performance) const;
  void check_invariants() const;

 private:
  struct Peer {
    bool is_remote = false;      // it is in another process
    bool is_comparable = false;  // it is also in this region
    MonoTime heard_at;
    peer::Health health;
    DelayWindow round_trips;
  };
  struct Stall {
    MonoTime at;
    Duration length;  // zero once it is forgotten
  };

  void add_peers(std::uint32_t (peer::Health::*field_us)() const, DelayComparison& delay) const;
  // The delay within which this node reaches half of the comparable peers, by DelayWindow::reached_in(count).
  [[nodiscard]] Duration network_delay(std::size_t count) const;
  [[nodiscard]] bool was_second_busy() const;
  [[nodiscard]] PerResource<DelayComparison> compare() const;
  [[nodiscard]] bool is_slow_link(const Peer& peer, Duration usual) const;

  const NodeConfig& config_;
  Proposals& proposals_;
  DelayWindow syncs_;
  Stall last_stall_;  // of the disk
  Stall previous_stall_;
  DelayWindow lags_;
  bool has_synced_ = false;  // in the current second
  std::bitset<DelayWindow::length_s> busy_seconds_;
  std::bitset<DelayWindow::length_s> saturated_seconds_;
  Tick load_;  // the last one
  std::optional<MonoTime> last_step_;
  MonoTime second_began_;
  MonoTime lag_probe_ = MonoTime::never();
  std::uint32_t lag_probes_left_ = 0;
  std::map<NodeId, Peer> peers_;  // the neighbours that have reported their health lately
  peer::Health own_;              // as of the last second, with the decision for the whole process
  Degradation degradation_;
};

}  // namespace chasqui
