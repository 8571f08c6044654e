// `chasqui cluster status --scenario`: the cluster's topology as a file for the simulator.
#pragma once

#include <boost/json/object.hpp>
#include <string>

namespace chasqui::cli {

// It has the nodes' numbers, zones and regions, and no address or secret.
[[nodiscard]] std::string scenario_of(const boost::json::object& status);

}  // namespace chasqui::cli
