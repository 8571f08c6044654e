// Reports the conditions under which the servers run, whenever they have changed.
#pragma once

#include <string_view>

#include "sim/conditions.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Survey : public Part {
 public:
  using Part::Part;

  // Called after each event. It looks four times a second, and ServerFaultBegan reports any shorter fault.
  void sample();

 private:
  [[nodiscard]] bool works(const VirtualNode& node) const;
  void add_delays(const VirtualNode& node, Conditions& conditions) const;
  void add_strangers(Conditions& conditions) const;
  [[nodiscard]] Time usual_hop() const;
  [[nodiscard]] Time step_cost(const VirtualNode& node) const;
  [[nodiscard]] std::string_view exception_at(const VirtualNode& node) const;

  Conditions conditions_;
  Time next_at_ = 0;
};

}  // namespace chasqui::sim
