// Reads all rows of every replica of a shard and compares the replicas at the same log index (docs/decisions/0029).
//
//   1. The leader proposes a Scrub command: every scrub_interval_ms, or on request.
//   2. Each voter that applies the command takes a snapshot, scans it (shard_scans.h) and reports to the leader.
//   3. The leader proposes the verdict (core/shard/scrub_verdict.h), from which a replica learns that it is damaged.
//
// Every voter keeps its own scan until the verdict, so a new leader continues a scrub that its predecessor began.
#pragma once

#include <functional>
#include <map>

#include "core/io.h"
#include "core/node/integrity/shard_scans.h"
#include "core/node_watch.h"
#include "core/shard/apply.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class FeatureLevel;
class Leadership;
class PeerOutbox;
class Rows;
class Service;
class Shards;
class StateTransfer;

class Scrub {
 public:
  // Called if the local replica is damaged. `is_outvoted`: a verified majority exists without it.
  using Damaged = std::function<void(Shard&, bool is_outvoted, Outputs&)>;
  Scrub(const NodeConfig& config, const Leadership& leadership, const FeatureLevel& levels, Shards& shards, Rows& rows,
        StateTransfer& streams, PeerOutbox& peers, Service& node, Damaged damaged);

  // Returns true if the entry started a scan. No further entry may then be applied in this step, because the owner
  // takes the snapshot after the step.
  [[nodiscard]] bool applied(Shard& shard, const shard::Applied& applied, Now now, Outputs& out);
  // Call when this node begins to lead a shard, or the shard's feature level changes.
  void reschedule(Now now) { due_ = now.mono; }
  void forget(ShardId shard, Outputs& out);
  void frame(Now now, NodeId from, const peer::ScrubFrame& frame);
  // Returns false if the read does not belong to a scrub.
  [[nodiscard]] bool rows_read(Now now, const StreamRowsRead& read, Outputs& out);
  void move(Now now, Outputs& out);  // in each step
  [[nodiscard]] MonoTime next_deadline() const { return earlier(due_, scans_.next_deadline()); }

  // Starts an urgent scrub, if this node leads the shard.
  void copy_rejected(Now now, ShardId shard, NodeId receiver);
  // For a shard that is led here: fills in the result of a scrub that is new enough, or starts one.
  void serve(Now now, Shard& shard, const peer::VerifyRequest& request, peer::VerifyResponse& response);
  void report(Now now, NodeWatch& watch) const;
  void check_invariants() const;

 private:
  struct Voter {
    MonoTime progress_at;
    std::uint64_t bytes = 0;
    bool has_missed = false;
    std::optional<peer::ReplicaScan> scan;
  };
  struct State {
    std::map<NodeId, Voter> voters;  // of the running scrub, as far as this node has led it
    MonoTime query_at;
    bool is_proposed = false;  // a start or a verdict is on its way through the log
    bool is_requested = false;
    bool is_urgent = false;
    MonoTime ended_at;  // the last scrub, or when this node first saw the shard
    Duration pause;     // between that and the next background scrub; grows while scrubs are incomplete
    log::ScrubResult last;
  };

  State& state_of(Now now, ShardId shard);
  void ended(Shard& shard, const log::ScrubResult& result, Now now, Outputs& out);
  void request(Now now, ShardId shard, bool is_urgent);
  void schedule(Now now);
  [[nodiscard]] MonoTime background_due(Now now, const Shard& shard, const State& state) const;
  void collect(Now now, Shard& shard, const ShardScans::Scan& own);
  void propose(Now now, Shard& shard, log::Scrub scrub);
  void send_progress(NodeId to, const Shard& shard, RaftIndex index);
  peer::ScrubFrame& new_frame(NodeId to, ShardId shard, RaftIndex index);

  const NodeConfig& config_;
  const Leadership& leadership_;
  const FeatureLevel& levels_;
  Shards& shards_;
  Rows& rows_;
  StateTransfer& streams_;
  PeerOutbox& peers_;
  Service& node_;
  Damaged damaged_;
  ShardScans scans_;
  std::map<ShardId, State> states_;
  MonoTime due_ = MonoTime::never();  // of schedule()
};

}  // namespace chasqui
