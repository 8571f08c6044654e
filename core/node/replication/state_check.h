// Do the replicas of a shard hold the same state? (R4)
//
// The leader puts what its state hashes to into the log, each replica compares. Where it does not fit, replicas tell
// each other what they have: whoever stands against a majority of the voters serves no more; never the majority,
// whoever leads.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "absl/status/status.h"
#include "core/io.h"
#include "core/shard/apply.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class Service;
class Shards;

// What it keeps of a shard.
struct CheckedShard {
  MonoTime due = MonoTime::never();  // of the next check, if it is led here then
  std::uint64_t entries_unchecked = 0;
  RaftIndex disputed;                      // where hashes differ; 0: nowhere
  std::map<NodeId, std::uint64_t> hashes;  // what was told of it
  bool differs = false;                    // it stands against the others, and has stopped
};

class StateCheck {
 public:
  using Stop = std::function<void(Shard&, const absl::Status&, Outputs&)>;  // of a replica that must not serve
  StateCheck(const NodeConfig& config, Shards& shards, Service& node, Stop stop)
      : config_(config), shards_(shards), node_(node), stop_(std::move(stop)) {}

  void applied(Shard& shard, const shard::Applied& applied, Now now, Outputs& out);
  void propose(Now now);  // what is due, in each step
  void forget(Shard& shard);
  void told(NodeId from, const peer::ShardHash& told, Outputs& out);
  [[nodiscard]] MonoTime next_deadline() const { return due_.empty() ? MonoTime::never() : due_.begin()->first; }
  void check_invariants() const;

 private:
  void tell(Shard& shard, RaftIndex index, std::uint64_t hash, Outputs& out);
  void judge(Shard& shard, Outputs& out);

  const NodeConfig& config_;
  Shards& shards_;
  Service& node_;
  Stop stop_;
  std::set<std::pair<MonoTime, ShardId>> due_;
};

}  // namespace chasqui
