// The outputs that one run can write beside its report: a trace, a history file and a page.
#pragma once

#include <optional>
#include <string>

#include "sim/cli/histories.h"
#include "sim/cli/options.h"
#include "sim/film/film.h"

namespace chasqui::sim {

// A function that returns false has reported the reason on stderr.
class RecordedRun {
 public:
  RecordedRun(const Options& options, Plan plan, scenario::Names names)
      : options_(options), plan_(std::move(plan)), names_(std::move(names)) {}

  [[nodiscard]] static bool is_requested(const Options& options) {
    return options.trace || !options.history.empty() || !options.html.empty();
  }

  // Sets up `world` for the run. `replay` is the command that repeats it.
  [[nodiscard]] bool begin(const std::string& replay, WorldOptions& world);
  // `is_violated`: the page is to explain the report's first violation.
  [[nodiscard]] bool end(const Report& report, Caption caption, bool is_violated);

 private:
  const Options& options_;
  const Plan plan_;
  const scenario::Names names_;
  std::string replay_;
  HistoryFile history_;
  std::optional<Film> film_;
};

[[nodiscard]] bool write_output(const std::string& path, const std::string& content);

}  // namespace chasqui::sim
