// Runs generated requests on a cluster of their own, one at a time, and requires the exact result of each (I70).
// docs/internals/specification.md explains the design.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace chasqui::sim::spec {

struct Scenario {
  std::uint64_t seed = 0;
  std::uint64_t requests = 0;  // those of a shorter scenario are a prefix of a longer one's
  bool is_cluster = false;
  std::function<void(const std::string& line)> trace = {};
};

struct Outcome {
  std::string failure;  // empty if every result was right
  std::uint64_t requests = 0;
  std::uint64_t node_steps = 0;
  std::uint64_t hash = 0;           // of the responses
  std::set<std::string> succeeded;  // the names of the operations
};

[[nodiscard]] Outcome run(const Scenario& scenario);

namespace archive {
// The same for the continuous backup (sim/spec/backup/). A request is a round, and a step is an operation.
[[nodiscard]] Outcome run(const Scenario& scenario);
}  // namespace archive

}  // namespace chasqui::sim::spec
