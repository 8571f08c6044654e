#include "runtime/cluster/replica_risk.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "core/base/number_list.h"
#include "runtime/config/cluster_plan.h"

namespace chasqui {
namespace {

void warn_of_shards_with(std::size_t replicas, const char* subject, const char* risk, const meta::Placement& placement,
                         StatusWarnings& warnings) {
  constexpr std::size_t named_max = 20;
  std::vector<std::uint64_t> shards;
  std::set<std::uint64_t> holders;
  for (const ShardId shard : placement.cells().shards()) {
    std::set<std::uint64_t> complete;
    for (const meta::Holder& holder : placement.holders_of(shard)) {
      if (!holder.comes) complete.insert(process_of(holder.node).value());
    }
    if (complete.size() != replicas) continue;
    shards.push_back(shard.value());
    holders.merge(complete);
  }
  if (shards.empty()) return;
  const std::vector<std::uint64_t> nodes(holders.begin(), holders.end());
  warnings.push_back(
      {"shards_at_risk", subject, nodes,
       absl::StrCat("There ", risk, ": ", number_list("shard", shards, named_max), ". They need ",
                    number_list("node", nodes, named_max), " until `chasqui cluster status --wait` returns.")});
}

}  // namespace

void add_replica_warnings(const meta::Placement& placement, StatusWarnings& warnings) {
  if (placement.domains() < meta::replicas_wanted) return;
  warn_of_shards_with(1, "one_replica", "is only one replica of these shards, so a lost disk would lose them",
                      placement, warnings);
  warn_of_shards_with(2, "two_replicas", "are only two replicas of these shards, so they stop if either fails",
                      placement, warnings);
}

}  // namespace chasqui
