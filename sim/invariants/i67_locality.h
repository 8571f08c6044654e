// I67. Locality. A message in an existing direct conversation whose cell and members are in one region is accepted and
// delivered in time, and the nodes of a region with a cell stay ready, whatever happens between the regions.
//
// It judges only plans with the knob local_ms, whose faults must not be inside a region.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "sim/cluster_shape.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class Locality : public Invariant {
 public:
  explicit Locality(ClusterShape shape)
      : Invariant(67, "locality"),
        shape_(std::move(shape)),
        first_{static_cast<std::uint32_t>(shape_.replicas.size())} {}
  [[nodiscard]] bool needed() const override { return shape_.local_max != 0; }

  void see(Time at, const Fact& fact) override;

 private:
  [[nodiscard]] std::optional<std::uint32_t> region_of(ShardId shard) const;
  [[nodiscard]] bool is_local(std::uint32_t device, const ConversationId& conversation) const;
  void check_time(Time at, Time sent_at, std::uint32_t device, const char* what);

  ClusterShape shape_;
  ShardCount first_;
  std::map<CellId, std::uint32_t> regions_{{CellId(), 0}};
  std::map<std::uint32_t, Time> serving_since_;              // by region: when its first cell opened
  std::map<std::uint32_t, std::pair<UserId, Time>> joined_;  // by device
  std::set<ConversationId> existing_;
  std::map<std::tuple<std::uint32_t, ConversationId, OutboxSeq>, Time> unaccepted_;  // when each was sent
  std::map<std::pair<ConversationId, Seq>, Time> accepted_;                          // likewise
};

}  // namespace chasqui::sim
