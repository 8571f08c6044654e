// What reports call the servers and devices of a run: the names of a scenario, or else the numbers of the plan.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/plan/plan.h"
#include "sim/scenario/scenario.h"

namespace chasqui::sim::scenario {

class Names {
 public:
  explicit Names(const Plan& plan);
  explicit Names(const Scenario& scenario);

  [[nodiscard]] const std::vector<Server>& servers() const { return servers_; }  // by process
  [[nodiscard]] std::string device(std::uint32_t number) const;

  // Replaces "node 3", "process 1" and "device 7" in a text of the simulator.
  [[nodiscard]] std::string rename(std::string_view line) const;
  // Replaces "node 3" in a text of a server, which calls its processes nodes and numbers them from 1.
  [[nodiscard]] std::string rename_from_server(std::string_view line) const;

 private:
  std::vector<Server> servers_;
  std::uint32_t threads_ = 1;
  bool has_own_names_ = false;
};

}  // namespace chasqui::sim::scenario
