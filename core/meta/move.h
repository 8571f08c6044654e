// The input and the result of planning where a shard's replicas go (moves.h, map_shard.h).
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "core/base/ids.h"

namespace chasqui::meta {

enum class Life : std::uint8_t {
  Fit,
  Unfit,  // it is up, and wants no more: it stops, its disk is full or slow, its clock is wrong
  Away,
  Gone,  // away for so long that its shards shall lie elsewhere
};

using LifeOf = std::function<Life(NodeId)>;

struct Move {
  ShardId shard;
  std::vector<NodeId> replicas;  // as Placement::replicas_of() shall say
};

}  // namespace chasqui::meta
