// The content of `chasqui doctor --bundle`, which an operator may attach to a public bug report.
//
// It must contain no secret, digest of a secret, name, address, path or message text. Everything therefore passes an
// allowlist: a new status member, warning subject, textual setting or metric label stays out until it is listed.
#pragma once

#include <prometheus/metric_family.h>

#include <boost/json.hpp>
#include <vector>

#include "runtime/config/config.h"

namespace chasqui {

// `status` is the JSON of the route get_cluster.
[[nodiscard]] boost::json::object diagnostic_bundle(const boost::json::value& status, const Config& config,
                                                    std::vector<prometheus::MetricFamily> metrics);

}  // namespace chasqui
