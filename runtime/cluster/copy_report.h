// Passes the progress of shard copies from node reports to `cluster status` and its warnings.
#pragma once

#include "core/node_watch.h"
#include "proto/cluster_api.pb.h"
#include "proto/node_report.pb.h"
#include "runtime/cluster/status_warnings.h"

namespace chasqui {

[[nodiscard]] peer::NodeReport::Faults::Copy report_copy(const ShardCopy& copy);
void describe_copies(const NodeReports& reports, api::ClusterStatus& status);
void add_copy_warnings(const NodeReports& reports, StatusWarnings& warnings);

}  // namespace chasqui
