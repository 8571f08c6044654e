// Schedules the reads of the log on disk for the followers that lag behind it (core/replica/lagging_followers.h).
//
// Only `streams_out_max` batches travel to each node at a time, however many shards it lacks. Catching up therefore
// adapts to the link and to the follower, and leaves room for live traffic.
#pragma once

#include <cstddef>
#include <set>

#include "core/io.h"

namespace chasqui {

struct Limits;
struct Shard;
class Proposals;
class Shards;

class BacklogReads {
 public:
  static constexpr std::size_t reads_max = 16;

  BacklogReads(const Limits& limits, Shards& shards, Proposals& proposals)
      : limits_(limits), shards_(shards), proposals_(proposals) {}

  void notice(const Shard& shard);   // in each turn of a shard
  void move(Now now, Outputs& out);  // in each step
  void done(Now now, const LogReadDone& in, Outputs& out);
  void check_invariants() const;

 private:
  const Limits& limits_;
  Shards& shards_;
  Proposals& proposals_;
  std::set<ShardId> lagging_;  // the shards that may have a lagging follower
  std::size_t reads_ = 0;
};

}  // namespace chasqui
