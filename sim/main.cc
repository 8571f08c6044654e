// chasqui-sim: runs the production core in a simulated world. docs/internals/simulator.md.
//
// Exit codes: 0 every run was ok; 1 one was not; 2 usage; 3 it could not be run.
#include <google/protobuf/stubs/logging.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "runtime/config/config_text.h"
#include "sim/cli/canaries.h"
#include "sim/cli/diverging.h"
#include "sim/cli/histories.h"
#include "sim/cli/marks.h"
#include "sim/cli/options.h"
#include "sim/cli/recorded_run.h"
#include "sim/cli/rehearse.h"
#include "sim/cli/scenario_commands.h"
#include "sim/cli/scenario_file.h"
#include "sim/cli/seeds.h"
#include "sim/cli/shrinking.h"
#include "sim/cli/stopwatch.h"
#include "sim/cli/trials.h"
#include "sim/explain/why.h"
#include "sim/plan/item_text.h"
#include "sim/plan/plan_text.h"
#include "sim/report/regression.h"
#include "sim/report/report.h"
#include "sim/scenario/answer.h"
#include "sim/scenario/single_faults.h"

// jemalloc reads this before main(). Nodes take turns, each on other pages of memory, so huge pages save TLB misses.
extern "C" {
const char* malloc_conf = "thp:always,metadata_thp:auto";
}

namespace chasqui::sim {
namespace {

void print_warnings(const std::vector<std::string>& warnings) {
  constexpr std::size_t printed_max = 10;
  for (std::size_t i = 0; i < std::min(warnings.size(), printed_max); ++i)
    std::fprintf(stderr, "warning: %s\n", warnings[i].c_str());
  if (warnings.size() > printed_max)
    std::fprintf(stderr, "warning: %zu more items were skipped or reinterpreted\n", warnings.size() - printed_max);
}

// `fault`: the scenario from which the plan was compiled, if any.
int run_plan(const Options& options, const Plan& plan, const std::string& replay,
             const scenario::Scenario* fault = nullptr) {
  RecordedRun recorded(options, plan, fault == nullptr ? scenario::Names(plan) : scenario::Names(*fault));
  WorldOptions world_options = options.world_options();
  if (!recorded.begin(replay, world_options)) return 3;
  const Stopwatch stopwatch;
  Report report;
  std::optional<scenario::Trial> trial;
  if (fault == nullptr) {
    report = World(plan, world_options).run();
  } else {
    trial = scenario::play(*fault, plan.seed, world_options, &report);
  }
  const Elapsed elapsed = stopwatch.elapsed();
  const bool is_violated = trial ? trial->violation.starts_with('I') : !report.verdict.violations.empty();
  if (!recorded.end(report, trial ? caption_of(*fault, *trial) : caption_of(plan, report), is_violated)) return 3;
  if (!options.file.empty() && report.ending == Ending::Over) print_warnings(item_warnings(plan, report.items));
  if (options.print_hash) {
    std::printf("%s\n", report.hash.hex().c_str());
  } else {
    const std::string text =
        options.json ? report_json(plan, report, elapsed, replay) : report_text(plan, report, elapsed, replay);
    std::fputs(text.c_str(), stdout);
    if (trial && !options.json)
      std::printf("\n%s\n%s", fault->title.c_str(), scenario::measures_text(*fault, {*trial}).c_str());
  }
  return report.verdict.outcome == Outcome::Ok ? 0 : 1;
}

// Of the file, or of the seed if there is no file.
std::optional<Plan> plan_of(const Options& options) {
  if (options.file.empty()) return draw_plan(options.first_seed, options.overrides);
  std::ifstream file(options.file);
  std::ostringstream text;
  text << file.rdbuf();
  const absl::StatusOr<std::string> clean = clean_config_text(text.str(), options.file);
  auto plan = parse_any_plan(clean.ok() ? *clean : text.str());
  if (plan.ok()) return *std::move(plan);
  std::fprintf(stderr, "%s: %s\n", options.file.c_str(), std::string(plan.status().message()).c_str());
  return std::nullopt;
}

int refuse(const std::string& why) {
  std::fprintf(stderr, "chasqui-sim: %s\n", why.c_str());
  return 2;
}

// A file without steps gives the table of single faults, or one of them as any other plan.
int run_scenario_file(const Options& options, const std::string& path) {
  if (!options.generator_option.empty())
    return refuse(options.generator_option +
                  " cannot be combined with --config or a scenario, which defines the whole run");
  std::error_code ignored;
  if (std::filesystem::equivalent(path, options.html, ignored) ||
      std::filesystem::equivalent(path, options.history, ignored))
    return refuse("the output would replace " + path + ": choose another name for it");
  const absl::StatusOr<scenario::Scenario> cluster = read_scenario_file(path);
  if (!cluster.ok()) return refuse(std::string(cluster.status().message()));
  if (!cluster->steps.empty() && options.fault)
    return refuse(path + " has steps of its own: remove them, or omit --fault");
  if (!cluster->steps.empty()) return run_scenario_command(options, *cluster, path);
  if (!options.fault && options.command == Options::Command::Run) {
    if (RecordedRun::is_requested(options))
      std::fputs("warning: --html, --history and --trace are ignored without --fault N\n", stderr);
    return rehearse(options, *cluster);
  }
  if (!options.fault)
    return refuse(
        path +
        " has no steps. Add some, or pass --fault N to `run` or `plan`; `chasqui-sim run FILE` lists the faults");
  const std::vector<scenario::Scenario> faults = single_faults(*cluster);
  if (*options.fault >= faults.size())
    return refuse(
        absl::StrCat("--fault ", *options.fault, " is out of range: pass a number from 0 to ", faults.size() - 1));
  const Plan plan = compile(faults[*options.fault], seeds_of(options, 1).front()).plan;
  if (options.command == Options::Command::Plan) {
    std::fputs(print_plan(plan).c_str(), stdout);
    return 0;
  }
  return run_plan(options, plan,
                  absl::StrCat("chasqui-sim run --config ", path, " --fault ", *options.fault,
                               options.has_seeds ? absl::StrCat(" --seed ", plan.seed) : ""),
                  &faults[*options.fault]);
}

int print_hashes(const Options& options) {
  for (const std::uint64_t seed : options.seeds) {
    const Report report = World(draw_plan(seed, options.overrides), options.world_options()).run();
    std::printf("%llu %s\n", static_cast<unsigned long long>(seed), report.hash.hex().c_str());
  }
  return 0;
}

// Replays them all. 0: every one passes and reaches what it must.
int run_regressions(const Options& options) {
  int failed = 0;
  for (const std::string& path : options.files) {
    std::ifstream file(path);
    std::ostringstream text;
    text << file.rdbuf();
    const auto regression = parse_regression(text.str());
    // Said first: a plan that ends the process is known as well.
    std::printf("%s: ", path.c_str());
    std::fflush(stdout);
    const std::string why = regression.ok()
                                ? failing(*regression, World(regression->plan, options.world_options()).run())
                                : std::string(regression.status().message());
    std::printf("%s\n", why.empty() ? "ok" : why.c_str());
    if (why.empty()) continue;
    ++failed;
    if (regression.ok())
      std::printf("  %s\n  replay: chasqui-sim replay %s\n", regression->story.c_str(), path.c_str());
  }
  std::printf("%zu regressions, %d failed\n", options.files.size(), failed);
  return failed == 0 ? 0 : 1;
}

int run(int argc, char** argv) {
  google::protobuf::SetLogHandler(nullptr);  // as in chasquid: what a client sends wrong is answered, not printed
  int exit_code = 0;
  const auto options = parse_options(argc, argv, exit_code);
  if (!options) return exit_code;
  if (options->command == Options::Command::Canaries) return run_canaries(*options);
  if (options->command == Options::Command::Marks) return run_marks(*options);
  if (options->command == Options::Command::Answers) return run_answers(*options);
  if (options->command == Options::Command::Judge) return run_judge(*options);
  if (options->command == Options::Command::Steps) return print_steps();
  if (!options->config.empty()) return run_scenario_file(*options, options->config);
  if (!options->file.empty() && options->command != Options::Command::Records && is_scenario_file(options->file))
    return run_scenario_file(*options, options->file);
  if (options->many) return run_seeds(*options);
  if (options->command == Options::Command::Regressions) return run_regressions(*options);
  if (options->command == Options::Command::Hashes) return print_hashes(*options);
  if (options->command == Options::Command::Diverge) return run_diverge(*options);
  const std::optional<Plan> plan = plan_of(*options);
  if (!plan) return 2;
  switch (options->command) {
    case Options::Command::Plan: std::fputs(print_plan(*plan).c_str(), stdout); return 0;
    case Options::Command::Replay:
      return run_plan(*options, *plan, "chasqui-sim replay " + options->file + options->how());
    case Options::Command::Run: return run_plan(*options, *plan, options->replay_command(options->first_seed));
    case Options::Command::Shrink: return run_shrink(*options, *plan);
    case Options::Command::Records: return run_records(*options, *plan);
    case Options::Command::Canaries:
    case Options::Command::Marks:
    case Options::Command::Answers:
    case Options::Command::Hashes:
    case Options::Command::Diverge:
    case Options::Command::Judge:
    case Options::Command::Steps:
    case Options::Command::Regressions: break;
    case Options::Command::Why: std::fputs(explain(*plan, options->world_options()).c_str(), stdout); return 0;
  }
  return 3;
}

}  // namespace
}  // namespace chasqui::sim

int main(int argc, char** argv) {
  return chasqui::sim::run(argc, argv);
}
