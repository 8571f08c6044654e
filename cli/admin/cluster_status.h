// The output that `chasqui cluster status`, `chasqui admin health` and `chasqui doctor` share (cluster_command.cc).
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

namespace chasqui::cli {

// `status` is the admin socket's response to `cluster`.
void print_cluster_status(boost::json::object status);
[[nodiscard]] std::vector<std::string> status_warning_texts(const boost::json::object& status);

}  // namespace chasqui::cli
