// Tells an operator which shards would not survive the loss of one more node, as after a recovery.
#pragma once

#include "core/meta/placement.h"
#include "runtime/cluster/status_warnings.h"

namespace chasqui {

// Appends shards_at_risk for the shards with one complete replica, and again for those with two. It appends nothing if
// the cluster is too small for three.
void add_replica_warnings(const meta::Placement& placement, StatusWarnings& warnings);

}  // namespace chasqui
