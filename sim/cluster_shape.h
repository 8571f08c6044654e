// How a cluster is laid out, for those who judge it: which nodes share a process, and which hold which shard.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/node.h"
#include "sim/history.h"
#include "sim/plan/plan.h"

namespace chasqui::sim {

struct ClusterShape {
  std::vector<std::uint32_t> process_of;  // by node; empty: no cluster, each node is standalone
  std::vector<std::vector<std::uint32_t>>
      replicas;                // by shard: nodes that vote, as is committed; empty: an unused number
  bool rare_branches = false;  // of the core are made to happen: what is told may be refused, and then comes again
  std::vector<std::uint32_t> zone_of = {};  // by node
  struct Moved {                            // of a shard that the cluster map has placed
    std::vector<std::uint32_t> logged;      // who votes by the last entry that says so, committed or not
    std::vector<std::uint32_t> wanted;
  };
  std::map<std::uint32_t, Moved> moved = {};
  bool is_organization = false;                      // the nodes' accounts.trust
  std::vector<std::uint32_t> region_of = {};         // by node
  Time local_max = 0;                                // the knob local_ms
  std::vector<std::uint32_t> region_of_device = {};  // devices stay there only with `local_max`
  Time healed_max = 0;                               // the knob healed_ms

  [[nodiscard]] bool is_cluster() const { return !process_of.empty(); }
  void see(const Fact& fact);  // shards move
  // While who votes is being changed, only those are sure to who do both before and after, and either majority may be
  // needed.
  [[nodiscard]] std::vector<std::uint32_t> sure_voters(std::uint32_t shard) const;
  [[nodiscard]] std::size_t majority(std::uint32_t shard) const;
  [[nodiscard]] const std::vector<std::uint32_t>& logged(std::uint32_t shard) const;
  [[nodiscard]] const std::vector<std::uint32_t>& wanted(std::uint32_t shard) const;  // the first one shall lead
};

// The founders, as each of them is told of the others.
[[nodiscard]] std::vector<Member> members_of(const Plan& plan);
[[nodiscard]] std::string region_name(std::uint32_t region);
[[nodiscard]] ClusterShape shape_of(const Plan& plan);

}  // namespace chasqui::sim
