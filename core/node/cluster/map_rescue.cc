// The way back when the shard that keeps the cluster map has lost its majority: MapChanges, where no leader decides.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/meta/map_shard.h"
#include "core/meta/wishes.h"
#include "core/node.h"
#include "core/node/cluster/map_changes.h"
#include "core/node/cluster/neighbours.h"
#include "core/node/cluster/node_stores.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

constexpr char being_tried[] = "this node does not know yet which nodes are up: try again";

}  // namespace

// At one node alone, lest two operators make two maps of one version.
absl::Status MapChanges::check_lost(Now now) {
  const std::vector<NodeId> holders = placement_.nodes_of(placement_.shard_of_map());
  const auto is_missed = [this](NodeId node) { return neighbours_.is_missed(node); };
  const auto may_rescue = [&](const Member& member) { return member.region == 0 && !is_missed(member.node); };
  const auto first = std::ranges::find_if(placement_.described(), may_rescue);
  if (!placement_.is_member(config_.node))
    return absl::OutOfRangeError("this node was removed: run the command on another node");
  if (first == placement_.described().end())
    return absl::OutOfRangeError("the cluster map belongs in the region of cell 0, and no node of that region is up");
  if (!are_linked(holders) || !are_linked({first->node})) return absl::UnavailableError(being_tried);
  std::vector<NodeId> missed;
  std::vector<NodeId> gone;
  for (const NodeId node : holders) {
    if (is_missed(node)) missed.push_back(node);
    if (neighbours_.is_gone(now, node)) gone.push_back(node);
  }
  if (!meta::is_map_lost_with(missed, placement_)) {
    return absl::OutOfRangeError("a majority of the cluster map's replicas are up: it needs no rescue");
  }
  if (first->node != config_.node) {
    return absl::OutOfRangeError(
        absl::StrCat("run the command on node ", first->domain, ", the first node that is up"));
  }
  if (meta::is_map_lost_with(gone, placement_)) return absl::OkStatus();
  return absl::OutOfRangeError(absl::StrCat(
      "the nodes that hold the cluster map may come back: wait until they have been unreachable from this node for ",
      config_.limits.gone_after_ms / 1'000, " s"));
}

absl::Status MapChanges::rescue(Now now, bool is_trial, Outputs& out) {
  if (stores_.newest_version() != stores_.version())
    return absl::UnavailableError("a newer cluster map is being saved: try again");
  if (absl::Status status = check_lost(now); !status.ok()) return status;
  const auto has_level = [](const Shard* shard) { return shard->machine.level() >= levels::moves; };
  if (!placement_.is_mapped() && std::ranges::none_of(shards_.held(), has_level)) {
    return absl::OutOfRangeError(
        "the cluster map can be rescued only if all nodes have run this version at the same time");
  }
  state::ClusterMap map = stores_.map();
  map.set_version(map.version() + meta::rescue_leap);
  map = meta::next_version(std::move(map), placement_.described(), config_.region_names);
  if (!can_found(map) || map.version() > UINT32_MAX - meta::rescue_leap) {
    return absl::OutOfRangeError(
        "cannot rescue the cluster map: the cluster has too many shards or has been rescued too many times");
  }
  const std::vector<NodeId> founders = meta::map_founders(placement_, [&](NodeId node) { return life_of(now, node); });
  if (founders.size() < 2)
    return absl::OutOfRangeError("rescuing the cluster map requires two nodes that are up and healthy");
  if (!are_linked(founders)) return absl::UnavailableError(being_tried);
  if (is_trial) return absl::OkStatus();
  meta::found_map_shard(founders, config_.shards, map);
  stores_.learn(map, out);
  return absl::OkStatus();
}

}  // namespace chasqui
