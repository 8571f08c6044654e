// Catch-up by streams (consensus.md): whoever lags behind the log of its leader pulls the shard's state from a snapshot
// of the leader's store, puts it in the place of its own at once, and goes on from there.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "core/base/random.h"
#include "core/io.h"
#include "core/node/replication/copy_progress.h"
#include "core/replica/replica.h"
#include "core/replica/snapshot_sink.h"
#include "core/replica/snapshot_source.h"
#include "core/shard/state_verifier.h"
#include "core/store.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct Limits;
struct Shard;
class ArchiveGate;
class Proposals;
class Rows;
class Shards;

class StateTransfer {
 public:
  using Arrived = std::function<void(Shard&, Outputs&)>;  // another's state has taken the place of this replica's
  StateTransfer(const Limits& limits, const Pressure& pressure, Store& store, Random& random, Shards& shards,
                Rows& rows, Proposals& proposals, ArchiveGate& archive, Arrived arrived);

  void frame(Now now, NodeId from, peer::PeerFrame& frame, Outputs& out);
  void reachable(Now now, NodeId node, Outputs& out) { sink_.reachable(now, node, random_, last_stream_, out); }
  void unreachable(Now now, NodeId node, bool is_dead, Outputs& out) { sink_.unreachable(now, node, is_dead, out); }
  void move(Now now, Outputs& out);  // in each step
  [[nodiscard]] MonoTime next_deadline() const { return earlier(source_.next_deadline(), sink_.next_deadline()); }
  void check_invariants() const;

  // Of a replica here that lacks what its leader's log no longer holds.
  [[nodiscard]] bool may_begin(const Shard& shard) const;
  void begin(Now now, Shard& shard, const replica::Install& install, Outputs& out);
  void vote_wanted(Now now, ShardId shard, NodeId by, Outputs& out) { sink_.vote_wanted(now, shard, by, out); }
  void forget(ShardId shard, Outputs& out) { source_.lose(shard, out); }  // its replica here is to be erased
  [[nodiscard]] StreamId next_stream() { return last_stream_ = last_stream_.next(); }
  // Where the state that the store holds came from, if from another node.
  [[nodiscard]] std::optional<Ingested> origin_of(ShardId shard) const;

  // What the node's owner has done with the store for a stream.
  void rows_read(Now now, StreamRowsRead& in, Outputs& out) { source_.rows_read(now, in, out); }
  [[nodiscard]] std::optional<ShardId> shard_sent_by(StreamId stream) const { return source_.shard_of(stream); }
  void rows_written(Now now, StreamRowsWritten& in, Outputs& out) { sink_.rows_written(now, in, out); }
  void ingested(Now now, StreamIngested& in, Outputs& out);

  [[nodiscard]] std::vector<ShardCopy> copies(Now now) const;  // that are arriving
  void forget_finished_copies(Now now);                        // every few seconds

 private:
  [[nodiscard]] bool verify(const peer::SnapshotChunk& chunk);

  const Limits& limits_;
  const Pressure& pressure_;
  Store& store_;
  Random& random_;
  Shards& shards_;
  Rows& rows_;
  Proposals& proposals_;
  ArchiveGate& archive_;
  Arrived arrived_;
  StreamId last_stream_;
  replica::SnapshotSource source_;
  replica::SnapshotSink sink_;
  std::map<ShardId, shard::StateVerifier> verifiers_;  // of the copies that are arriving
  CopyProgress progress_;
};

}  // namespace chasqui
