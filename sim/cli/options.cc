#include "sim/cli/options.h"

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "sim/canaries/canaries.h"
#include "sim/plan/region_scenarios.h"

namespace chasqui::sim {
namespace {

// Released versions accept these combinations, so they are not errors.
void warn_of_ignored_options(const PlanOverrides& given) {
  const bool grows = given.scenario == Scenario::Growth;
  if (given.scenario == Scenario::Drawn) return;
  const char* flag = grows ? "--growth" : given.scenario == Scenario::SlowNodes ? "--slow-nodes" : "--isolated-regions";
  const auto warn_if = [flag](bool is_given, const char* what) {
    if (is_given) std::fprintf(stderr, "warning: %s ignores %s\n", flag, what);
  };
  warn_if(given.shards.has_value(), "--shards");
  warn_if(given.devices.has_value(), "--devices");
  warn_if(given.seconds.has_value(), "--seconds");
  warn_if(given.plan_class.has_value(), "--class");
  warn_if(given.unconnected, "--unconnected");
  warn_if(given.changing, "--changing and --cells");
  warn_if(!grows && given.nodes, "--nodes");
  warn_if(grows && given.nodes_most, "the upper bound of --nodes");
  warn_if(grows && given.nodes && *given.nodes < growth_nodes_min,
          absl::StrCat("--nodes below ", growth_nodes_min).c_str());
}

constexpr const char* lies_help =
#define CHASQUI_SIM_LIE(name, word, meaning) "\n  " word ": " meaning
    "Test the checkers by making the simulated environment violate its contract. One of:" CHASQUI_SIM_LIES(
        CHASQUI_SIM_LIE);
#undef CHASQUI_SIM_LIE

constexpr const char* points_off_help =
    "Disable forced rare branches and faults at coverage points, so that the run matches an uninstrumented core";

bool parse_seeds(const std::string& range, Options& options) {
  const std::size_t dots = range.find("..");
  if (dots == std::string::npos) return false;
  return absl::SimpleAtoi(range.substr(0, dots), &options.first_seed) &&
         absl::SimpleAtoi(range.substr(dots + 2), &options.last_seed) && options.first_seed <= options.last_seed;
}

bool parse_nodes(const std::string& range, PlanOverrides& overrides) {
  const std::size_t dots = range.find("..");
  std::uint32_t least = 0, most = 0;
  if (!absl::SimpleAtoi(range.substr(0, dots), &least)) return false;
  if (dots == std::string::npos) most = least;
  if (dots != std::string::npos && !absl::SimpleAtoi(range.substr(dots + 2), &most)) return false;
  overrides.nodes = least;
  if (dots != std::string::npos) overrides.nodes_most = most;
  return least >= 1 && least <= most && most <= 4'000;
}

// Up to a thousand million: nobody wants to type more.
std::uint64_t seed_of(const std::string& text) {
  return xxh3_64(text) % 1'000'000'000;
}

}  // namespace

std::string Options::replay_command(std::uint64_t seed) const {
  const char* mutant = std::getenv("CHASQUI_MUTANT");  // see ci/mutation/runtime.cc
  const std::string program = mutant == nullptr || *mutant == 0
                                  ? "chasqui-sim"
                                  : absl::StrCat("CHASQUI_MUTANT=", mutant, " ", program_invocation_name);
  return absl::StrCat(program, " run ", plan_words(seed), how());
}

std::string Options::plan_words(std::uint64_t seed) const {
  std::string line = absl::StrCat("--seed ", seed);
  if (overrides.nodes) absl::StrAppend(&line, " --nodes ", *overrides.nodes);
  if (overrides.nodes_most) absl::StrAppend(&line, "..", *overrides.nodes_most);
  if (overrides.unconnected) absl::StrAppend(&line, " --unconnected");
  if (overrides.scenario == Scenario::IsolatedRegions) absl::StrAppend(&line, " --isolated-regions");
  if (overrides.scenario == Scenario::SlowNodes) absl::StrAppend(&line, " --slow-nodes");
  if (overrides.scenario == Scenario::Growth) absl::StrAppend(&line, " --growth");
  if (overrides.changing) absl::StrAppend(&line, overrides.cells ? " --cells" : " --changing");
  if (overrides.shards) absl::StrAppend(&line, " --shards ", *overrides.shards);
  if (overrides.devices) absl::StrAppend(&line, " --devices ", *overrides.devices);
  if (overrides.seconds) absl::StrAppend(&line, " --seconds ", *overrides.seconds);
  if (overrides.points_off) absl::StrAppend(&line, " --points-off");
  if (overrides.plan_class) absl::StrAppend(&line, " --class ", word(*overrides.plan_class));
  return line;
}

std::string Options::how() const {
  std::string words;
#define CHASQUI_SIM_LIE(name, lie_word, meaning) \
  if (lie == Lie::name) absl::StrAppend(&words, " --lie ", lie_word);
  CHASQUI_SIM_LIES(CHASQUI_SIM_LIE)
#undef CHASQUI_SIM_LIE
  if (!canary.empty()) absl::StrAppend(&words, " --canary ", canary);
  if (devices_judge) absl::StrAppend(&words, " --devices-judge");
  return words;
}

WorldOptions Options::world_options() const {
  WorldOptions options;
  options.lie = lie;
  options.canary = canary;
  options.devices_judge = devices_judge;
  return options;
}

std::optional<Options> parse_options(int argc, char** argv, int& exit_code) {
  Options options;
  std::string seeds, plan_class, lie, nodes;
  std::uint32_t shards = 0, devices = 0, seconds = 0, count = 300, shrink_jobs = 0;
  CLI::App app(
      "Deterministic simulator that tests the Chasqui core under injected faults.\nTo replay a failing seed, run "
      "`chasqui-sim run --seed N` with the options of the failed run.");
  app.require_subcommand(1);
  const auto drawn = [&](CLI::App* sub, const char* seed = "--seed") {
    sub->add_option(seed, options.first_seed, "Seed from which the run is generated (default: 0)");
    sub->add_option("--nodes", nodes,
                    "Number of nodes: N, or a range A..B from which each seed picks (default: random)");
    sub->add_flag("--unconnected", options.overrides.unconnected, "Run each node as a standalone server");
    sub->add_flag(
        "--changing", options.overrides.changing,
        "Simulate membership changes: nodes join, are drained, are removed or fail permanently, and shards move");
    sub->add_flag_callback(
        "--cells", [&options] { options.overrides.cells = options.overrides.changing = true; },
        "As --changing, and also add and close cells in up to three regions, while people sign up");
    sub->add_flag_callback(
        "--isolated-regions", [&options] { options.overrides.scenario = Scenario::IsolatedRegions; },
        "Run the scenario in which each of three regions is cut off in turn");
    sub->add_flag_callback(
        "--slow-nodes", [&options] { options.overrides.scenario = Scenario::SlowNodes; },
        "Run the scenario in which the disk, CPU or links of one node or of all nodes are slow");
    sub->add_flag_callback(
        "--growth", [&options] { options.overrides.scenario = Scenario::Growth; },
        "Run the scenario in which one node grows to --nodes (at least 9; default: 1000) in three regions, without "
        "faults");
    sub->add_option("--shards", shards,
                    "Number of shards (default: random from 1 to 16, or one per node in a large cluster)")
        ->check(CLI::Range(1, 65'536));
    sub->add_option("--devices", devices, "Number of devices (default: random from 2 to 100)")
        ->check(CLI::Range(2, 100'000));
    sub->add_option("--seconds", seconds, "Simulated seconds of workload and faults (default: random from 60 to 200)")
        ->check(CLI::Range(1, 86'400));
    sub->add_flag("--points-off", options.overrides.points_off, points_off_help);
    sub->add_option("--class", plan_class,
                    "Fault class: calm (no faults), single (one fault family), swarm (many families), hostile "
                    "(malicious clients) or beyond (disks lose synced data). Default: random, but never beyond")
        ->check(CLI::IsMember({"calm", "single", "swarm", "hostile", "beyond"}));
  };
  const auto lying = [&](CLI::App* sub) {
    sub->add_option("--lie", lie, lies_help);
    sub->add_option("--canary", options.canary,
                    "Enable the injected bug with this name (`chasqui-sim canaries` tests and lists them all)");
  };
  const auto running = [&](CLI::App* sub) {
    sub->add_flag("--json", options.json, "Print one JSON object per seed");
    sub->add_flag("--trace", options.trace, "Print every step, frame and fault to stderr");
    sub->add_flag("--print-hash", options.print_hash,
                  "Print only the trace hash, or one SEED HASH line per seed if there are several");
    lying(sub);
  };
  CLI::App* run = app.add_subcommand(
      "run", "Play a scenario file, or generate a plan (topology, workload and faults) from a seed and run it");
  drawn(run);
  running(run);
  run->add_option("--seeds", seeds, "Run the inclusive range of seeds A..B, each in its own process");
  run->add_option("--from-text", options.from_text,
                  "Derive the first seed from this text, such as a commit hash, and run --count seeds");
  run->add_option("--count", count, "Number of seeds to run with --from-text (default: 300)")
      ->check(CLI::Range(1, 1'000'000));
  run->add_flag("--keep-going", options.keep_going, "Continue with the remaining seeds after a seed fails");
  run->add_option("-j,--jobs", options.jobs,
                  "Number of parallel processes for --seeds, --from-text or --config (default: 1, or one per CPU core "
                  "for a file)")
      ->check(CLI::Range(1, 1'024));
  run->add_option("--wall-seconds", options.wall_seconds, "Start no new seed after this many seconds of real time");
  CLI::App* plan = app.add_subcommand("plan", "Print the plan of a seed or a scenario as editable text");
  drawn(plan);
  std::size_t fault = 0;
  for (CLI::App* sub : {run, plan}) {
    sub->add_option("file,--config", options.config,
                    "Scenario in TOML. If it has no steps, each single fault is played in turn (see "
                    "docs/operating/scenarios.md)")
        ->type_name("FILE");
    sub->add_option("--fault", fault, "Select one fault by its number in the output of `run --config`");
  }
  CLI::App* steps = app.add_subcommand("steps", "List the faults and operator actions that a scenario can have");
  CLI::App* replay = app.add_subcommand("replay", "Run a plan file written by `plan` or `shrink`");
  replay->add_option("file", options.file, "Plan file or regression file")->required()->check(CLI::ExistingFile);
  running(replay);
  CLI::App* hunt =
      app.add_subcommand("canaries", "Enable injected bugs one at a time, and run seeds until a checker detects each");
  hunt->add_option("names", options.names, "Names of the injected bugs to test (default: all)");
  hunt->add_option("--seed", options.first_seed, "First seed to try (default: 1)");
  hunt->add_option("--seeds-max", options.seeds_max,
                   "Number of seeds to try before a bug is reported as not found (default: 1000)");
  hunt->add_option("--some", options.some, "Test only this many bugs, selected by --from-text");
  hunt->add_option("--from-text", options.from_text,
                   "Text, such as a commit hash, that seeds the selection for --some");
  hunt->add_option("-j,--jobs", options.jobs, "Number of parallel processes (default: 1)")->check(CLI::Range(1, 1'024));
  CLI::App* marks = app.add_subcommand("marks", "Report which coverage points of the core the seeds reach");
  drawn(marks);
  CLI::App* answers = app.add_subcommand("answers", "Report which responses the seeds produce for each request type");
  drawn(answers);
  for (CLI::App* sub : {marks, answers}) {
    sub->add_option("--seeds", seeds, "Run the inclusive range of seeds A..B");
    sub->add_option("-j,--jobs", options.jobs, "Number of parallel processes (default: 1)")
        ->check(CLI::Range(1, 1'024));
  }
  // A plan from a file, or a seed's.
  const auto explaining = [&](CLI::App* sub) {
    sub->add_option("file", options.file, "Plan file or scenario (default: the plan generated from --seed)")
        ->check(CLI::ExistingFile);
    drawn(sub);
    lying(sub);
  };
  CLI::App* shrink =
      app.add_subcommand("shrink", "Minimize a failing plan or scenario so that it still fails in the same way");
  explaining(shrink);
  shrink->add_option("-o,--out", options.out, "Write the minimized plan to this file (default: stdout)");
  shrink->add_option("-j,--jobs", shrink_jobs, "Number of parallel processes (default: one per CPU core)")
      ->check(CLI::Range(1, 1'024));
  shrink->add_option("--wall-seconds", options.wall_seconds,
                     "Start no new run after this many seconds of real time (default: 60)");
  CLI::App* why =
      app.add_subcommand("why", "Print the events that led to an invariant violation, or to a scenario's longest wait");
  explaining(why);
  for (CLI::App* sub : {shrink, why})
    sub->add_option("--seeds", seeds, "For a scenario: choose the worst of the seeds A..B");
  CLI::App* diverge = app.add_subcommand("diverge", "Run a seed twice and print the first event that differs");
  drawn(diverge, "--seed,seed");
  diverge->add_option("--against", options.against, "Use this chasqui-sim executable for the second run")
      ->check(CLI::ExistingFile);
  diverge->add_option("--perturb", options.perturb,
                      "Change one byte of the trace record with this number in the second run, to test `diverge`");
  lying(diverge);
  CLI::App* records =
      app.add_subcommand("records", "Print the trace hash checkpoints or trace records that `diverge` compares");
  explaining(records);
  records->add_option("--from", options.from_record,
                      "First record to print, counted from 1 (default: print only checkpoints)");
  records->add_option("--to", options.to_record,
                      "Last record to print. If it equals --from, the record's bytes are printed too");
  records->add_option("--perturb", options.perturb, "Change one byte of the trace record with this number");
  CLI::App* regressions =
      app.add_subcommand("regressions", "Check that regression plans pass and reach their coverage points");
  regressions->add_option("files", options.files, "Regression files, such as tests/regressions/*.txt")
      ->required()
      ->check(CLI::ExistingFile);
  CLI::App* hashes = app.add_subcommand("hashes", "Run seeds sequentially in one process and print SEED HASH for each");
  hashes->add_option("seeds", options.seeds, "Seeds to run, in this order")->required();
  hashes->add_option("--seconds", seconds, "Simulated seconds of workload and faults (default: random from 60 to 200)")
      ->check(CLI::Range(1, 86'400));
  hashes->add_option("--devices", devices, "Number of devices (default: random from 2 to 100)")
      ->check(CLI::Range(2, 100'000));
  hashes->add_flag("--points-off", options.overrides.points_off, points_off_help);
  lying(hashes);
  CLI::App* judge =
      app.add_subcommand("judge", "Check history files from simulated or real runs (see docs/internals/history.md)");
  judge->add_option("files", options.files, "History files in JSON Lines format")->required()->check(CLI::ExistingFile);
  for (CLI::App* sub : {run, replay}) {
    sub->add_option("--history", options.history,
                    "Write the history of the run to this file, for `judge` (see docs/internals/history.md)");
    sub->add_option("--html", options.html, "Write a page that shows the waits, faults, servers and message paths")
        ->type_name("FILE");
    sub->add_flag("--devices-judge", options.devices_judge,
                  "Check only the events that devices observe, as `judge` does, and ignore node internals");
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    exit_code = app.exit(error) == 0 ? 0 : 2;
    return std::nullopt;
  }
  const auto refuse = [&](const std::string& reason) {
    exit_code = app.exit(CLI::ValidationError(reason)) == 0 ? 0 : 2;
    return std::nullopt;
  };
  const std::pair<const CLI::App*, Options::Command> commands[] = {
      {run, Options::Command::Run},         {plan, Options::Command::Plan},
      {replay, Options::Command::Replay},   {hunt, Options::Command::Canaries},
      {marks, Options::Command::Marks},     {answers, Options::Command::Answers},
      {shrink, Options::Command::Shrink},   {why, Options::Command::Why},
      {diverge, Options::Command::Diverge}, {records, Options::Command::Records},
      {hashes, Options::Command::Hashes},   {regressions, Options::Command::Regressions},
      {judge, Options::Command::Judge},     {steps, Options::Command::Steps}};
  for (const auto& [sub, command] : commands) {
    if (*sub) options.command = command;
  }
  if (*hunt && options.first_seed == 0) options.first_seed = 1;
  if (!options.canary.empty() && canary_named(options.canary) == nullptr) {
    return refuse("--canary: unknown injected bug '" + options.canary +
                  "'. Run `chasqui-sim canaries` to test and list them all");
  }
  if (!nodes.empty() && !parse_nodes(nodes, options.overrides))
    return refuse("--nodes: invalid value '" + nodes + "'. Pass N, or A..B with A <= B, from 1 to 4000");
  if (shards > 0) options.overrides.shards = shards;
  if (devices > 0) options.overrides.devices = devices;
  if (seconds > 0) options.overrides.seconds = seconds;
  if (plan_class == "calm") options.overrides.plan_class = PlanClass::Calm;
  if (plan_class == "single") options.overrides.plan_class = PlanClass::Single;
  if (plan_class == "swarm") options.overrides.plan_class = PlanClass::Swarm;
  if (plan_class == "hostile") options.overrides.plan_class = PlanClass::Hostile;
  if (plan_class == "beyond") options.overrides.plan_class = PlanClass::Beyond;
  warn_of_ignored_options(options.overrides);
  const CLI::App* given = app.get_subcommands().front();
  const auto is_passed = [given](const char* name) {
    const CLI::Option* option = given->get_option_no_throw(name);
    return option != nullptr && option->count() > 0;
  };
  if (is_passed("--fault")) options.fault = fault;
  options.has_seeds = is_passed("--seed") || is_passed("--seeds") || is_passed("--from-text");
  options.has_jobs = is_passed("--jobs");
  for (const char* name : {"--nodes", "--shards", "--devices", "--seconds", "--class", "--changing", "--cells",
                           "--isolated-regions", "--slow-nodes", "--growth"}) {
    if (is_passed(name)) options.generator_option = name;
  }
  if ((*shrink || *why) && !seeds.empty() && options.file.empty())
    return refuse("--seeds requires a scenario here: pass --seed N");
  if (options.fault && options.config.empty()) return refuse("--fault requires --config FILE");
  options.last_seed = options.first_seed;
  if (options.command == Options::Command::Shrink) options.jobs = shrink_jobs;
  options.many = *run && options.config.empty() && (!seeds.empty() || !options.from_text.empty());
  if (*run && !options.from_text.empty()) {
    options.first_seed = seed_of(options.from_text);
    options.last_seed = options.first_seed + count - 1;
  }
  if (!seeds.empty() && !parse_seeds(seeds, options))
    return refuse("--seeds: invalid range '" + seeds + "'. Pass A..B with A <= B, such as 1..100");
  if (options.many && !options.history.empty())
    return refuse("--history records a single run: pass --seed instead of --seeds or --from-text");
  if (options.many && !options.html.empty())
    return refuse("--html records a single run: pass --seed instead of --seeds or --from-text");
  options.lie = lie_named(lie);
  if (!lie.empty() && options.lie == Lie::None)
    return refuse("--lie: unknown contract violation '" + lie + "'. Run `chasqui-sim run --help` to list them");
  return options;
}

}  // namespace chasqui::sim
