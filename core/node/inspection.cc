#include "core/node/inspection.h"

#include <utility>

#include "core/base/check.h"

namespace chasqui {

void inspect_shard(Service& node, Now now, const InspectCall& call, Outputs& out) {
  peer::ApiQuery query;
  const bool is_read = query.ParseFromString(call.query) && (query.has_get() || query.has_leader_state());
  CHASQUI_ASSERT(is_read, "an inspection only reads");
  const auto then = [id = call.call](Now, Outcome& outcome, Outputs& more) {
    const auto* rows = std::get_if<peer::ApiRows>(&outcome);
    more.emplace_back(InspectAnswer{id, rows != nullptr ? std::optional(rows->SerializeAsString()) : std::nullopt});
  };
  node.ask_shard(now, call.shard, now.mono + seconds(3), ShardAsk{std::move(query), then}, out);
}

peer::ApiRows describe_leader(const ShardStanding& standing, const std::vector<NodeId>& gateways) {
  peer::ApiRows rows;
  peer::ApiRows::LeaderState& state = *rows.mutable_leader_state();
  state.set_leader(standing.leader.value());
  for (const ShardStanding::Replica& replica : standing.replicas)
    (replica.has_everything ? state.mutable_complete() : state.mutable_behind())->Add(replica.node.value());
  for (const NodeId gateway : gateways) state.add_gateways(gateway.value());
  return rows;
}

}  // namespace chasqui
