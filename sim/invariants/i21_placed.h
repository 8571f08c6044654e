// I21. Shards move without harm. A Raft group that has had three voters keeps three, unless a store was lost; a replica
// is erased only when it votes no more; no shard is put into a process twice, nor into a zone twice where there are
// three. That moves come to an end is part of settling (I23).
#pragma once

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/meta/placement.h"
#include "sim/cluster_shape.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class Placed : public Invariant {
 public:
  explicit Placed(ClusterShape shape) : Invariant(21, "shards move without harm"), shape_(std::move(shape)) {}
  void see(Time at, const Fact& fact) override {
    if (const auto* lost = std::get_if<ReplicaLost>(&fact)) with_lost_store_.insert(lost->shard);
    if (const auto* group = std::get_if<GroupChanged>(&fact)) changed(at, *group);
    if (const auto* place = std::get_if<ShardPlaced>(&fact)) {
      shape_.replicas.resize(std::max<std::size_t>(shape_.replicas.size(), place->shard.value() + 1));
      placed(at, *place);
    }
    if (const auto* erased = std::get_if<ReplicaErased>(&fact)) {
      check(std::ranges::count(shape_.replicas[erased->shard.value()], erased->node) == 0, at, [&] {
        return absl::StrCat("node ", erased->node, " erases shard ", erased->shard.value(), ", in which it votes");
      });
    }
    shape_.see(fact);
  }
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  void changed(Time at, const GroupChanged& fact) {
    if (!fact.is_committed || with_lost_store_.contains(fact.shard)) return;
    const std::size_t before = shape_.replicas[fact.shard.value()].size();
    check(fact.voters.size() >= std::min(before, meta::replicas_wanted), at, [&] {
      return absl::StrCat("shard ", fact.shard.value(), " had ", before, " voters, and has ", fact.voters.size());
    });
  }
  void placed(Time at, const ShardPlaced& fact) {
    for (const std::uint32_t newcomer : fact.newcomers) {
      for (const std::uint32_t other : fact.leaving) {
        const bool votes = std::ranges::count(shape_.replicas[fact.shard.value()], other) > 0;
        check(!votes || shape_.process_of[newcomer] != shape_.process_of[other], at,
              [&] { return absl::StrCat("shard ", fact.shard.value(), " moves within the process of node ", other); });
      }
      for (const std::uint32_t other : fact.wanted) {
        const bool shares = shape_.process_of[newcomer] == shape_.process_of[other] ||
                            (fact.has_three_zones && shape_.zone_of[newcomer] == shape_.zone_of[other]);
        check(other == newcomer || !shares, at, [&] {
          return absl::StrCat("shard ", fact.shard.value(), " moves to node ", newcomer,
                              ", which may be lost with node ", other);
        });
      }
    }
  }

  ClusterShape shape_;
  std::set<ShardId> with_lost_store_;
};

}  // namespace chasqui::sim
