// Describes what the nodes report about the attachments' bucket, for `cluster status` and `cluster verify`.
#pragma once

#include "proto/cluster_api.pb.h"
#include "runtime/cluster/status_warnings.h"

namespace chasqui {

// Nodes with the same problem share one warning.
void add_bucket_warnings(const NodeReports& reports, StatusWarnings& warnings);

// Explains the problems that concern the bucket, and adds the numbers of objects once the verification is done. The
// verdict does not depend on `reports`, which can lack some of the cluster's `processes`.
void explain_bucket_findings(const NodeReports& reports, std::size_t processes, api::ClusterVerification& verification);

}  // namespace chasqui
