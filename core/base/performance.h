// What a node reports about its own speed: the stages of a message, and the resources that can slow them down.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/latencies.h"

namespace chasqui {

// The stages follow each other. A shard's leader measures the first four, and the recipient's gateway the last.
enum class MessageStage : std::uint8_t { Queue, DiskSync, Replication, Apply, Delivery };
inline constexpr std::array message_stage_names{"queue", "disk_sync", "replication", "apply", "delivery"};

enum class NodeResource : std::uint8_t { Disk, Cpu, Network };
inline constexpr std::array node_resource_names{"disk", "cpu", "network"};

// An array that an enum can index too.
template <class Enum, class Value, std::size_t Size>
struct EnumArray : std::array<Value, Size> {
  [[nodiscard]] Value& of(Enum key) { return (*this)[static_cast<std::size_t>(key)]; }
  [[nodiscard]] const Value& of(Enum key) const { return (*this)[static_cast<std::size_t>(key)]; }
};
using StageTimes = EnumArray<MessageStage, Latencies, message_stage_names.size()>;
template <class Value>
using PerResource = EnumArray<NodeResource, Value, node_resource_names.size()>;

struct ResourceCondition {
  enum class State : std::uint8_t { Healthy, Recovering, Slow } state = State::Healthy;
  Duration own;  // this node's delay and that of its peers, when it became slow
  Duration peers;
};

// The durations are medians of the last 20 seconds, and zero if nothing was measured.
struct NodePerformance {
  struct Link {
    NodeId peer;
    Duration round_trip;
    bool is_slow = false;  // much slower than this node's other links, although neither end is degraded or busy
  };
  StageTimes stages;  // since the start
  Duration disk_sync;
  Duration loop_lag;
  std::vector<Link> links;  // to the neighbours in other processes
  PerResource<ResourceCondition> conditions;
};

}  // namespace chasqui
