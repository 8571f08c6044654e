// Handles TrimLogs: removes all applied entries from the logs on disk, so that deleted content does not stay there on a
// quiet shard. Recent entries stay in memory for followers until the next trim. Entries that another replica lacks
// stay on disk until the LogKeeper releases them.
#pragma once

#include <map>

#include "core/io.h"

namespace chasqui {

struct Shard;
class LogKeeper;
class Proposals;
class Rows;
class Shards;

class LogTrim {
 public:
  LogTrim(Shards& shards, Rows& rows, Proposals& proposals, LogKeeper& keeper)
      : shards_(shards), rows_(rows), proposals_(proposals), keeper_(keeper) {}

  void begin(Now now);
  void forget(ShardId shard) { targets_.erase(shard); }  // its replica is being erased
  void move(Now now, Outputs& out);                      // in each step
  [[nodiscard]] MonoTime next_deadline() const { return due_; }
  void check_invariants() const;

 private:
  struct Target {
    RaftIndex index;
    MonoTime retained_at = MonoTime::never();  // From then on, the entries count as retained for another replica.
  };
  [[nodiscard]] bool advance(Now now, Shard& shard, Target& target, Outputs& out);  // returns whether it is done

  Shards& shards_;
  Rows& rows_;
  Proposals& proposals_;
  LogKeeper& keeper_;
  std::map<ShardId, Target> targets_;  // the logs that remain to be trimmed
  bool has_retained_ = false;
  AppendId last_append_;  // that a trim has caused
  MonoTime due_ = MonoTime::never();
  MonoTime flush_at_;
  MonoTime timeout_at_;
};

}  // namespace chasqui
