// Rare branches of the core (core/base/points.h), during a step: which are reached, which are made to happen, and what
// the plan aims at them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/points_state.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class RareBranches : public Part, private points::Listener {
 public:
  using Part::Part;
  ~RareBranches() override;

  void begin();  // from now on the core's points ask here
  // Each item of the plan with this mark starts when the mark is reached for the so-manieth time.
  void aim(std::size_t item);
  // From 1 on: the node that steps; 0: none does.
  void set_stepping(std::uint32_t node) { stepping_ = node; }
  [[nodiscard]] std::map<std::string, std::uint64_t> reached() const { return {marks_.begin(), marks_.end()}; }

 private:
  void mark(std::string_view name) override;
  bool maybe(std::string_view name) override;

  std::uint32_t stepping_ = 0;
  std::map<std::string, std::vector<std::size_t>, std::less<>> aimed_;
  std::map<std::string, std::uint64_t, std::less<>> marks_;
  std::map<std::string, std::uint64_t, std::less<>> maybes_;
};

}  // namespace chasqui::sim
