// Tracks how far each arriving copy of a shard has come, and how often it has started over, for operators.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/node_watch.h"
#include "proto/peer.pb.h"

namespace chasqui {

class CopyProgress {
 public:
  // Call it once for each accepted chunk, in order.
  void add(MonoTime now, NodeId source, const peer::SnapshotChunk& chunk);
  // A later copy of a shard counts as a restart unless its replica has caught up in between.
  void forget_if(const std::function<bool(ShardId)>& has_caught_up);
  [[nodiscard]] ShardCopy of(MonoTime now, ShardId shard) const;

 private:
  struct Attempt {
    ShardCopy copy;
    MonoTime began;
    std::uint64_t first_remaining_bytes = 0;  // These two are the source's estimates of its disk space.
    std::uint64_t remaining_bytes = 0;
  };
  std::map<ShardId, Attempt> attempts_;
};

}  // namespace chasqui
