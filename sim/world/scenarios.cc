#include "sim/world/scenarios.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/few.h"
#include "core/base/points_state.h"
#include "sim/spec/scenario.h"

namespace chasqui::sim {

void run_scenario(Course& course, const Item& item) {
  const WorldOptions& options = course.options();
  if (options.devices_judge || (!options.only.empty() && std::ranges::count(options.only, 70) == 0)) return;
  spec::Scenario scenario{item.object, item.size, item.subject == 1};
  if (course.tracing()) scenario.trace = [&course](const std::string& line) { course.trace(line); };

  const points::Muted without_faults;
  const std::uint64_t few = std::exchange(points::few, 0);
  const spec::Outcome outcome =
      item.kind == ItemKind::BackupScenario ? spec::archive::run(scenario) : spec::run(scenario);
  points::few = few;

  std::string record = absl::StrCat("scenario ", outcome.hash);
  course.hash(record);
  course.count_outside_events(outcome.node_steps);
  course.see(ScenarioEnded{0, outcome.requests, outcome.failure});
}

}  // namespace chasqui::sim
