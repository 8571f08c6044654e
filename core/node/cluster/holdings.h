// Which replicas are at this node: one is made when the cluster map puts its shard here, and erased when the map says
// that the shard's Raft group has let it go. If the shard comes back, it is another replica (core/base/ids.h).
//
// Erasing survives a crash after any of its steps:
//   1. the replica stops, and what it led is answered;
//   2. its state gives way to one row that says so (erasing_row()), with which a start goes on here;
//   3. its log goes;
//   4. that row goes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "core/base/random.h"
#include "core/io.h"
#include "core/meta/placement.h"
#include "core/replica/replica.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class NodeStores;
class Proposals;
class Shards;
class StateTransfer;

class Holdings {
 public:
  struct Owner {
    std::function<void(Shard&, Now, Outputs&)> made;  // and is to be started
    std::function<void(Shard&, Outputs&)> goes;       // nothing of it may be written or due afterwards
  };
  Holdings(const NodeConfig& config, const meta::Placement& placement, const NodeStores& stores, Store& store,
           Random& random, Shards& shards, Proposals& proposals, StateTransfer& state_transfer, Owner owner);

  void open(std::vector<ReplicaImage> log);  // once, first: makes the replicas, and starts none
  void follow_map(Now now, Outputs& out);    // whenever another one is in force
  void move(Outputs& out);                   // often, while it is busy
  [[nodiscard]] bool is_busy() const { return !erased_.empty(); }
  // False: the stream is none of its own.
  [[nodiscard]] bool ingested(Now now, StreamId stream, Outputs& out);
  void check_invariants() const;

 private:
  enum class Step : std::uint8_t { Runs, Stopped, Waits, StateGoes, LogGoes, RowGoes };
  struct Erased {
    Step step = Step::Runs;
    StreamId stream;
    AppendId append;
  };
  [[nodiscard]] replica::Replica replica_of(ShardId id, ReplicaImage image, RaftIndex applied);
  Shard& make(ShardId id, ReplicaImage image);
  bool open_replica(ShardId id, ReplicaImage image);  // returns true if the replica is held now
  void make_anew(Now now, ShardId id, Outputs& out);
  void advance(Shard& shard, Erased& erased, bool has_turn, Outputs& out);
  void replace_state(ShardId id, std::vector<Row> rows, Erased& erased, Outputs& out);
  [[nodiscard]] bool is_of_lost_store(ShardId id) const;  // if it has no log
  [[nodiscard]] bool is_being_erased(ShardId id) const;   // as its rows say
  // Of the map's shard, which has been founded anew since: its log is that of another Raft group.
  [[nodiscard]] bool is_from_before_rescue(const ReplicaImage& image) const;
  [[nodiscard]] bool is_from_before_rescue(const Shard& shard) const;

  const NodeConfig& config_;
  const meta::Placement& placement_;
  const NodeStores& stores_;
  Store& store_;
  Random& random_;
  Shards& shards_;
  Proposals& proposals_;
  StateTransfer& state_transfer_;
  Owner owner_;
  std::map<ShardId, Erased> erased_;
  // The logs of cells that the saved map does not list, because it was lost. They wait until the map is back.
  std::map<ShardId, ReplicaImage> unlisted_;
};

}  // namespace chasqui
