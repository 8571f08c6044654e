// The output that `chasqui cluster status` and `chasqui admin health` share (cluster_command.cc).
#pragma once

#include <boost/json.hpp>

namespace chasqui::cli {

// `status` is the admin socket's response to `cluster`.
void print_cluster_status(boost::json::object status);

}  // namespace chasqui::cli
