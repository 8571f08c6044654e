#include "sim/cli/scenario_commands.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/shell_word.h"
#include "sim/cli/recorded_run.h"
#include "sim/cli/scenario_file.h"
#include "sim/cli/stopwatch.h"
#include "sim/cli/trials.h"
#include "sim/explain/why.h"
#include "sim/plan/plan_text.h"
#include "sim/scenario/answer.h"
#include "sim/scenario/single_faults.h"
#include "sim/scenario/smaller.h"
#include "sim/scenario/verbs.h"

namespace chasqui::sim {
namespace {

constexpr std::uint32_t scenario_seeds = 5;

std::string command_for(const char* command, const Options& options, const std::string& path, std::uint64_t seed) {
  return absl::StrCat("chasqui-sim ", command, " ", shell_word(path), " --seed ", seed, options.how());
}

// Plays one seed in this process, and writes the files that the options request. Returns nothing if that has failed.
std::optional<scenario::Trial> record(const Options& options, const scenario::Scenario& played, const std::string& path,
                                      std::uint64_t seed) {
  RecordedRun recorded(options, compile(played, seed).plan, scenario::Names(played));
  WorldOptions world = options.world_options();
  if (!recorded.begin(command_for("run", options, path, seed), world)) return std::nullopt;
  Report report;
  scenario::Trial trial = play(played, seed, world, &report);
  if (options.print_hash) std::puts(report.hash.hex().c_str());
  if (!recorded.end(report, caption_of(played, trial), trial.violation.starts_with('I'))) return std::nullopt;
  return trial;
}

int print_answer(const Options& options, const scenario::Scenario& played, const std::string& path,
                 const std::vector<scenario::Trial>& trials) {
  const scenario::Trial& worst = worst_trial(played, trials);
  const bool is_ok = misses_of(played, worst).empty();
  if (!options.print_hash)
    std::fputs((options.json ? answer_json(played, trials) : answer_text(played, trials)).c_str(), stdout);
  if (!options.json && !options.print_hash) {
    if (!is_ok) std::printf("explain  %s\n", command_for("why", options, path, worst.seed).c_str());
    const std::string look = command_for("run", options, path, worst.seed) + " --html run.html";
    std::printf("look     %s\n", (options.html.empty() ? look : options.html).c_str());
  }
  return is_ok ? 0 : 1;
}

std::optional<std::size_t> message_to_explain(const Film& film, const std::vector<scenario::Miss>& misses) {
  using scenario::Measure;
  const auto measured =
      std::ranges::find_if(misses, [](const scenario::Miss& miss) { return miss.measure.has_value(); });
  const Measure measure =
      measured == misses.end() ? Measure::LongestWait : measured->measure.value_or(Measure::LongestWait);
  if (measure == Measure::Refused) return film.first_refused();
  return measure == Measure::NormalAfter ? film.last_slow() : film.slowest(measure == Measure::LongestDelivery);
}

// Without a failure, it explains the longest wait.
int explain_trial(const Options& options, const scenario::Scenario& played, const scenario::Trial& trial) {
  const std::vector<scenario::Miss> misses = misses_of(played, trial);
  const scenario::Names names(played);
  const Plan plan = compile(played, trial.seed).plan;
  std::string out = absl::StrCat("Seed ", trial.seed, misses.empty() ? " meets all expectations.\n" : " fails:\n");
  for (const scenario::Miss& miss : misses) absl::StrAppend(&out, "  ", miss.text, "\n");
  out += "The steps:\n";
  for (std::size_t i = 0; i < played.steps.size(); ++i)
    absl::StrAppend(&out, "  ", played.steps[i].text, ": ", step_text(played, {trial}, i), "\n");
  for (const std::string& remark : remarks(played, {trial})) absl::StrAppend(&out, remark, "\n");
  std::printf("%s\n", out.c_str());
  std::fflush(stdout);
  if (!trial.violation.empty())
    return std::fputs(names.rename(explain(plan, options.world_options())).c_str(), stdout), 0;
  Film film(plan, names);
  WorldOptions world = options.world_options();
  world.stop_at_violation = false;
  film.watch(world);
  film.finish(World(plan, world).run());
  if (const std::optional<std::size_t> message = message_to_explain(film, misses))
    std::fputs(film.story(*message).c_str(), stdout);
  return 0;
}

int shrink_scenario(const Options& options, scenario::Scenario played, const scenario::Trial& trial) {
  const std::vector<scenario::Miss> misses = misses_of(played, trial);
  if (misses.empty()) return std::fprintf(stderr, "the scenario does not fail: there is nothing to shrink\n"), 1;
  scenario::Miss miss = misses.front();
  const scenario::Scenario before = played;
  const Stopwatch stopwatch;
  const std::uint64_t wall_ns_max = std::uint64_t{options.wall_seconds > 0 ? options.wall_seconds : 60} * 1'000'000'000;
  bool has_run = true;
  const auto still_fails = [&](const scenario::Scenario& candidate) {
    bool fails = false;
    if (!has_run || stopwatch.elapsed().wall_ns > wall_ns_max) return fails;
    has_run =
        play_all(options, {candidate}, {trial.seed}, [&](std::size_t, const std::vector<scenario::Trial>& trials) {
          // Without one step, another may become impossible. That would be a different failure.
          const std::vector<scenario::Miss> now = misses_of(candidate, trials.front());
          fails = !now.empty() && now.front().key == miss.key;
          if (fails) miss = now.front();
        });
    return fails;
  };
  played = shrink(std::move(played), still_fails);
  if (!has_run) return 3;
  std::fprintf(stderr, "%zu steps -> %zu, %u people -> %u, %u shards -> %u\n  %s\n", before.steps.size(),
               played.steps.size(), before.people, played.people, before.shards, played.shards, miss.text.c_str());
  const std::string content =
      absl::StrCat("# It fails with --seed ", trial.seed, options.how(), ".\n", print_scenario(played));
  if (options.out.empty()) return std::fputs(content.c_str(), stdout), 0;
  if (!write_output(options.out, content)) return 3;
  std::fprintf(stderr, "replay: %s\n", command_for("run", options, options.out, trial.seed).c_str());
  return 0;
}

}  // namespace

Caption caption_of(const scenario::Scenario& played, const scenario::Trial& trial) {
  const std::vector<scenario::Miss> misses = misses_of(played, trial);
  Caption caption{played.title.empty() ? "Scenario" : played.title,
                  absl::StrCat(cluster_text(played), "; seed ", trial.seed), misses.empty(),
                  misses.empty() ? "ok" : "failed"};
  using enum scenario::Measure;
  caption.remarks.push_back(absl::StrCat(
      trial[Lost], " of ", trial.accepted, " accepted messages were lost. ", trial[PeopleWaiting], " of ",
      played.people, " people waited over 1 s for ✓, and the longest wait ",
      is_endless(played, trial) ? "had no end" : "was " + value_text(LongestWait, trial[LongestWait]), "."));
  for (const scenario::Miss& miss : misses) caption.remarks.push_back(absl::StrCat("Failed: ", miss.text, "."));
  for (const std::string& remark : remarks(played, {trial})) caption.remarks.push_back(remark);
  for (const std::string& remark : fatal_zones(played)) caption.remarks.push_back(remark);
  for (std::size_t i = 0; i < played.steps.size(); ++i) {
    const scenario::Step& step = played.steps[i];
    const Time end = step.verb->kind == ItemKind::Destroy
                         ? played.end()
                         : std::max(played.end_of(step), step.at + trial.steps[i].took);
    caption.faults.push_back({step.text, step.at, end, step_text(played, {trial}, i)});
  }
  return caption;
}

int run_scenario_command(const Options& options, const scenario::Scenario& played, const std::string& path) {
  const std::vector<std::uint64_t> seeds = seeds_of(options, played.seeds.value_or(scenario_seeds));
  if (options.command == Options::Command::Plan)
    return std::fputs(print_plan(compile(played, seeds.front()).plan).c_str(), stdout), 0;
  const bool records = RecordedRun::is_requested(options) || options.print_hash;
  if (records && seeds.size() == 1) {
    const std::optional<scenario::Trial> trial = record(options, played, path, seeds.front());
    return trial ? print_answer(options, played, path, {*trial}) : 3;
  }
  std::vector<scenario::Trial> trials;
  if (!play_all(options, {played}, seeds, [&](std::size_t, const std::vector<scenario::Trial>& all) { trials = all; }))
    return 3;
  if (options.command == Options::Command::Why) return explain_trial(options, played, worst_trial(played, trials));
  if (options.command == Options::Command::Shrink) return shrink_scenario(options, played, worst_trial(played, trials));
  if (records && !record(options, played, path, worst_trial(played, trials).seed)) return 3;
  return print_answer(options, played, path, trials);
}

int print_steps() {
  std::puts(
      "A step is TIME ACTION, such as \"20s crash lima-1 for 30s\". Durations have the units ms, s, m, h or d.\n"
      "SERVERS is a name, `zone NAME`, `region NAME` or `all`, or several of these with commas. Add `every 10s` to "
      "take them in turn.\n"
      "Without `for`, a fault lasts until the end of the run, and one that is marked as brief for 2 s.\n"
      "Add `expect refused`, `expect impossible` or `expect unfinished` if the step should not succeed.\n");
  for (const scenario::Verb& verb : scenario::verbs())
    std::printf("%s%s\n    %s\n", usage(verb).c_str(), verb.length == scenario::Verb::Length::Brief ? " (brief)" : "",
                std::string(verb.help).c_str());
  return 0;
}

}  // namespace chasqui::sim
