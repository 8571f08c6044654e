#include "sim/cli/recorded_run.h"

#include <cstdio>
#include <fstream>

#include "sim/explain/why.h"

namespace chasqui::sim {

bool write_output(const std::string& path, const std::string& content) {
  std::ofstream file(path, std::ios::binary);
  file << content;
  if (file.flush()) return true;
  std::fprintf(stderr, "chasqui-sim: cannot write %s: check that its directory exists and is writable\n", path.c_str());
  return false;
}

bool RecordedRun::begin(const std::string& replay, WorldOptions& world) {
  replay_ = replay;
  if (options_.trace) {
    world.trace = [this](Time at, const std::string& line) {
      std::fprintf(stderr, "%12.6f  %s\n", static_cast<double>(at) / 1e9, names_.rename(line).c_str());
    };
  }
  if (!options_.history.empty() && !history_.open(options_.history, settle_bound_of(plan_), replay)) return false;
  history_.watch(world);
  if (!options_.html.empty()) film_.emplace(plan_, names_).watch(world);
  return true;
}

bool RecordedRun::end(const Report& report, Caption caption, bool is_violated) {
  if (!history_.close(report)) return false;
  if (!film_) return true;
  film_->finish(report);
  caption.replay = replay_;
  if (is_violated) caption.explanation = names_.rename(explain(plan_, options_.world_options()));
  return write_output(options_.html, film_->page(caption));
}

}  // namespace chasqui::sim
