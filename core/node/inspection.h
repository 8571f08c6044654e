// Lets an operator's diagnostics read from the leader of any shard. They change nothing.
#pragma once

#include <vector>

#include "core/io.h"
#include "core/node/service.h"
#include "core/node_watch.h"
#include "proto/peer.pb.h"

namespace chasqui {

void inspect_shard(Service& node, Now now, const InspectCall& call, Outputs& out);

// The leader's response to peer.ApiQuery.leader_state.
[[nodiscard]] peer::ApiRows describe_leader(const ShardStanding& standing, const std::vector<NodeId>& gateways);

}  // namespace chasqui
