// Which of its shards a node should rather not lead, and how it hands them over: to the home leader when it stands, to
// who reaches more nodes amid a cut (docs/decisions/0009), and to anybody who is fit when it is not: since it stops,
// its clock is wrong, or its disk is full or slow. Neighbours tell each other each second how they are.
// A node that is only much slower than its peers (degradation.h) gives way too, but still leads if nobody else can.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "core/io.h"
#include "core/meta/placement.h"
#include "core/node/integrity/clock_guard.h"
#include "core/node/shard.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
class FeatureLevel;
class HealthMonitor;
class LeaderNews;
class Liveness;
class Neighbours;
class NodeStores;
class PeerOutbox;
class Proposals;
class Replay;
class Shards;

class Leadership {
 public:
  Leadership(const NodeConfig& config, const meta::Placement& placement, Neighbours& neighbours, const LeaderNews& news,
             const Pressure& pressure, const ClockGuard& clock, const Replay& replay, const FeatureLevel& feature_level,
             const NodeStores& stores, Liveness& liveness, HealthMonitor& health, Shards& shards, Proposals& proposals,
             PeerOutbox& peers)
      : config_(config),
        placement_(placement),
        neighbours_(neighbours),
        news_(news),
        pressure_(pressure),
        clock_(clock),
        replay_(replay),
        feature_level_(feature_level),
        stores_(stores),
        liveness_(liveness),
        health_(health),
        shards_(shards),
        proposals_(proposals),
        peers_(peers) {}
  // `stood_still`: this process did, and not what it waited for.
  void step_begins(MonoTime now, bool stood_still);

  // Other nodes.
  void reachable(Now now, NodeId node) { reachable_[node] = now.mono; }
  void unreachable(Now now, NodeId node);
  void told(Now now, NodeId from, const peer::Clock& clock, Outputs& out);
  void tell_clock(Now now, NodeId only = {});  // to all neighbours, or only to that one
  // Each second, where there is no link: a replica says nothing there, so nobody might ever dial again.
  void knock(Now now);
  void is_missed_by(Now now, NodeId node, NodeId by);  // as that one says
  [[nodiscard]] bool is_reachable(NodeId node) const { return reachable_.contains(node); }
  [[nodiscard]] bool is_unfit(NodeId node) const;  // this one, or as that one has said
  [[nodiscard]] bool has_reached(Now now, NodeId node, Duration at_least) const;
  [[nodiscard]] std::size_t reached() const;  // nodes, itself too; with few links all that it does not miss
  // If `has_path` is given, it decides which peers count as reached, instead of their links.
  using HasPath = std::function<bool(NodeId)>;
  [[nodiscard]] bool reaches_majority(const HasPath& has_path = nullptr) const;

  // This one.
  void drains();
  void store_is_damaged() { is_store_damaged_ = true; }
  void set_data_in_doubt(bool is_in_doubt) { is_data_in_doubt_ = is_in_doubt; }  // It then takes over no shard.
  [[nodiscard]] bool is_draining() const { return draining_; }
  [[nodiscard]] MonoTime disk_due() const;  // when it is to be looked at, unless a beat does so anyway
  void judge_disk(Now now, Outputs& out);

  // A shard that it leads.
  void leads(Now now, Shard& shard);  // from now on
  [[nodiscard]] bool may_propose(const Shard& shard) const {
    return is_clock_usable() && !shard.leading->handing_to && now_ >= shard.leading->successor_due;
  }
  void hand_over(Now now, Shard& shard, Outputs& out);  // if it is to be
  void balance(Now now, Outputs& out);                  // all of them
  [[nodiscard]] bool handed_over() const;               // none is led that could be given away
  void check_invariants() const;

 private:
  struct Reach {              // of a peer
    std::size_t nodes = 0;    // 0: it has few links
    std::size_t cut_off = 0;  // nodes that reach it, and miss this one
  };
  [[nodiscard]] bool is_alone() const;
  [[nodiscard]] bool is_clock_usable() const { return clock_agrees_ && !clock_.is_ahead_of_peers(); }
  [[nodiscard]] bool cannot_lead() const {
    return draining_ || is_store_damaged_ || !is_clock_usable() || pressure_.disk == Pressure::Disk::NoWrites;
  }
  [[nodiscard]] bool is_unfit() const { return cannot_lead() || now_ < disk_slow_until_; }
  [[nodiscard]] Duration own_sync_time() const;
  [[nodiscard]] bool declines_shards() const;
  [[nodiscard]] bool is_worth_an_election(const Shard& shard, NodeId successor) const;
  void try_distant_nodes(Now now);
  void judge_clock();
  void forget_what_is_stale(Now now);
  [[nodiscard]] bool reaches_own_shards(const std::function<bool(NodeId)>& is_reached) const;
  [[nodiscard]] std::size_t missed_by(NodeId node) const;  // how many
  // How many nodes more than this one that one reaches, as far as is known.
  [[nodiscard]] std::int64_t reaches_more(NodeId node) const;
  void pass_on_elections(Now now, Outputs& out);
  [[nodiscard]] MonoTime append_overdue() const;  // when the oldest one has waited for too long
  [[nodiscard]] NodeId heir(const Shard& shard, const std::vector<NodeId>& among) const;
  [[nodiscard]] bool can_take_over(Now now, const Shard& shard, NodeId node) const;
  [[nodiscard]] NodeId faster_leader(Now now, const Shard& shard, std::vector<NodeId> replicas) const;
  [[nodiscard]] NodeId better_leader(Now now, const Shard& shard) const;

  const NodeConfig& config_;
  const meta::Placement& placement_;
  Neighbours& neighbours_;
  const LeaderNews& news_;
  const Pressure& pressure_;
  const ClockGuard& clock_;
  const Replay& replay_;
  const FeatureLevel& feature_level_;
  const NodeStores& stores_;
  Liveness& liveness_;
  HealthMonitor& health_;
  Shards& shards_;
  Proposals& proposals_;
  PeerOutbox& peers_;
  MonoTime now_;                 // of the last step
  MonoTime watched_since_;       // since when steps have come as they should
  std::uint64_t handovers_ = 0;  // begun since the start
  bool draining_ = false;
  bool is_store_damaged_ = false;
  bool is_data_in_doubt_ = false;
  MonoTime disk_slow_until_;                                // it kept an append waiting for too long not long ago
  bool clock_agrees_ = true;                                // with the median of the peers' (R7)
  std::map<NodeId, MonoTime> reachable_;                    // since when
  MonoTime peer_lost_at_;                                   // the last one
  std::map<NodeId, Reach> reaches_;                         // as last heard
  std::map<NodeId, std::int64_t> clock_ahead_ms_;           // of a peer's wall clock before ours, likewise
  std::map<NodeId, std::map<NodeId, MonoTime>> missed_by_;  // a neighbour, by whom, and when that was said
  std::set<NodeId> unfit_;                                  // peers that must not be given a leadership
};

}  // namespace chasqui
