#include "sim/scenario/answer.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/history_file/json_fields.h"
#include "sim/plan/item_text.h"
#include "sim/scenario/measures.h"
#include "sim/scenario/single_faults.h"
#include "sim/scenario/verbs.h"

namespace chasqui::sim::scenario {
namespace {

std::string counted(std::size_t count, const char* noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string thousandths_text(std::uint64_t value) {
  std::string fraction = absl::StrCat(1'000 + value % 1'000).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return absl::StrCat(value / 1'000, fraction.empty() ? "" : ".", fraction);
}

// The first trial in which the step did not go as expected, or else the one in which it took longest.
const StepResult& notable_result(const Scenario& scenario, const std::vector<Trial>& trials, std::size_t step) {
  const auto rank = [&](const Trial& trial) {
    return std::pair(trial.steps[step].state != scenario.steps[step].expected, trial.steps[step].took);
  };
  return std::ranges::max_element(trials, {}, rank)->steps[step];
}

std::string outage_text(const MajorityLoss& outage) {
  if (outage.shards == 0) {
    return absl::StrCat("At ", duration_text(outage.at),
                        ", the cluster map permanently lost its majority. Chat continues, but no replica can move "
                        "until you run `chasqui cluster rescue`.");
  }
  return absl::StrCat("At ", duration_text(outage.at), ", ", counted(outage.shards, "shard"),
                      " permanently lost the majority of their replicas. Chat stops there until you recover the "
                      "cluster or restore a backup.");
}

}  // namespace

std::int64_t columns_of(const std::string& cell) {
  return std::ranges::count_if(cell, [](char byte) { return (byte & 0xc0) != 0x80; });
}

std::string padded(const std::string& cell, std::int64_t columns) {
  const std::string spaces(static_cast<std::size_t>(std::max<std::int64_t>(std::abs(columns) - columns_of(cell), 0)),
                           ' ');
  return columns < 0 ? spaces + cell : cell + spaces;
}

Spread spread_of(const std::vector<Trial>& trials, Measure measure) {
  std::vector<std::int64_t> values;
  values.reserve(trials.size());
  for (const Trial& trial : trials) values.push_back(trial[measure]);
  std::ranges::sort(values);
  return {values[values.size() / 2], values.back()};
}

const Trial& worst_trial(const Scenario& scenario, const std::vector<Trial>& trials) {
  return *std::ranges::max_element(trials, {}, [&](const Trial& trial) {
    return std::tuple(!trial.violation.empty(), !misses_of(scenario, trial).empty(), trial[Measure::LongestWait]);
  });
}

std::string cluster_text(const Scenario& scenario) {
  const std::size_t zones = scenario.groups(&Server::zone).size();
  const std::size_t regions = scenario.groups(&Server::region).size();
  std::string places = regions > 1 && zones == 1 ? counted(regions, "region") : counted(zones, "zone");
  if (regions > 1 && zones > 1) absl::StrAppend(&places, " and ", regions, " regions");
  return absl::StrCat(counted(scenario.servers.size(), "server"), " in ", places, ", ",
                      counted(scenario.shards, "shard"), "; ", scenario.people, " people write ",
                      thousandths_text(scenario.messages_per_1000_s), " messages a second");
}

std::string step_text(const Scenario& scenario, const std::vector<Trial>& trials, std::size_t step) {
  const StepResult& result = notable_result(scenario, trials, step);
  std::string line = word(result.state);
  const auto alike =
      std::ranges::count_if(trials, [&](const Trial& trial) { return trial.steps[step].state == result.state; });
  if (alike != std::ssize(trials)) absl::StrAppend(&line, " in ", alike, " of ", trials.size(), " seeds");
  if (result.state != ItemOutcome::State::Done) {
    return absl::StrCat(line, result.state == scenario.steps[step].expected ? ", as expected: " : ": ", result.why);
  }
  const ItemKind kind = scenario.steps[step].verb->kind;
  if ((changes_the_map(kind) || kind == ItemKind::Wipe) && result.took >= second / 2)
    absl::StrAppend(&line, " within ", duration_text(result.took));
  return result.why.empty() ? line : absl::StrCat(line, ", but ", result.why);
}

std::vector<std::string> remarks(const Scenario& scenario, const std::vector<Trial>& trials) {
  std::vector<std::string> all;
  const Trial& stopped = *std::ranges::max_element(
      trials, {}, [](const Trial& trial) { return std::pair(trial.outage.at != 0, trial.outage.shards); });
  if (stopped.outage.at != 0) all.push_back(outage_text(stopped.outage));
  const auto awaits = [](const Trial& trial) { return trial.waits_for_step.has_value(); };
  if (const auto first = std::ranges::find_if(trials, awaits); first != trials.end()) {
    const auto count = std::ranges::count_if(trials, awaits);
    all.push_back(absl::StrCat(
        count == std::ssize(trials) ? "Some" : absl::StrCat("In ", count, " of ", trials.size(), " seeds, some"),
        " people wait until the fault ends: \"", scenario.steps[first->waits_for_step.value_or(0)].text, "\"."));
  }
  return all;
}

std::string measures_text(const Scenario& scenario, const std::vector<Trial>& trials) {
  const auto endless = std::ranges::count_if(trials, [&](const Trial& trial) { return is_endless(scenario, trial); });
  const std::string seeds =
      trials.size() == 1 ? absl::StrCat("seed ", trials.front().seed) : counted(trials.size(), "seed");
  std::string out =
      absl::StrCat("  ", padded(seeds, 28), padded("median", -9), padded("worst", -9), padded("expected", -10), "\n");
  for (const MeasureRow& row : measure_rows) {
    const Spread spread = spread_of(trials, row.measure);
    const auto cell = [&](std::int64_t value, bool has_no_end) {
      return padded(row.is_duration && has_no_end ? "no end" : value_text(row.measure, value), -9);
    };
    absl::StrAppend(&out, "  ", padded(std::string(row.label), 28),
                    cell(spread.median, 2 * endless >= std::ssize(trials)), cell(spread.worst, endless > 0));
    if (const auto bound = scenario.bounds.find(row.measure); bound != scenario.bounds.end()) {
      const std::string most = row.is_duration ? duration_text(bound->second) : absl::StrCat(bound->second);
      absl::StrAppend(&out, padded(bound->second == 0 ? most : "≤ " + most, -10),
                      spread.worst > bound->second || (row.is_duration && endless > 0) ? "  missed" : "");
    }
    out += '\n';
  }
  out += '\n';
  for (const std::string& remark : remarks(scenario, trials)) absl::StrAppend(&out, remark, "\n");
  return out;
}

std::string answer_text(const Scenario& scenario, const std::vector<Trial>& trials) {
  std::string out = scenario.title.empty() ? "" : scenario.title + "\n";
  absl::StrAppend(&out, cluster_text(scenario), " until ", duration_text(scenario.end()), "\n\n");
  std::int64_t width = 0;
  for (const Step& step : scenario.steps) width = std::max(width, columns_of(step.text));
  for (std::size_t i = 0; i < scenario.steps.size(); ++i)
    absl::StrAppend(&out, "  ", padded(scenario.steps[i].text, width + 3), step_text(scenario, trials, i), "\n");
  absl::StrAppend(&out, "\n", measures_text(scenario, trials));
  for (const std::string& remark : fatal_zones(scenario)) absl::StrAppend(&out, remark, "\n");
  const auto failed =
      std::ranges::count_if(trials, [&](const Trial& trial) { return !misses_of(scenario, trial).empty(); });
  if (failed == 0) return out + "verdict  ok\n";
  const Trial& worst = worst_trial(scenario, trials);
  absl::StrAppend(&out, "verdict  failed in ", failed, " of ", counted(trials.size(), "seed"), "\n");
  for (const Miss& miss : misses_of(scenario, worst))
    absl::StrAppend(&out, "  seed ", worst.seed, ": ", miss.text, "\n");
  return out;
}

std::string answer_json(const Scenario& scenario, const std::vector<Trial>& trials) {
  std::vector<std::string> steps, measures, failures;
  for (std::size_t i = 0; i < scenario.steps.size(); ++i) {
    const StepResult& result = notable_result(scenario, trials, i);
    steps.push_back(JsonLine()
                        .text("step", scenario.steps[i].text)
                        .text("outcome", word(result.state))
                        .text("reason", result.why)
                        .str());
  }
  for (const MeasureRow& row : measure_rows) {
    const Spread spread = spread_of(trials, row.measure);
    const auto scaled = [&](std::int64_t value) {
      return static_cast<std::uint64_t>(value / (row.is_duration ? millisecond : 1));
    };
    measures.push_back(
        absl::StrCat("\"", std::string(row.key), row.is_duration ? "_ms\":" : "\":",
                     JsonLine().number("median", scaled(spread.median)).number("worst", scaled(spread.worst)).str()));
  }
  for (const Trial& trial : trials) {
    for (const Miss& miss : misses_of(scenario, trial))
      failures.push_back(JsonLine().number("seed", trial.seed).text("what", miss.text).str());
  }
  JsonLine head;
  head.text("title", scenario.title).text("verdict", failures.empty() ? "ok" : "failed").number("seeds", trials.size());
  head.number("worst_seed", worst_trial(scenario, trials).seed);
  head.truth("until_fault_ends",
             std::ranges::any_of(trials, [](const Trial& trial) { return trial.waits_for_step.has_value(); }));
  head.truth("no_end", std::ranges::any_of(trials, [&](const Trial& trial) { return is_endless(scenario, trial); }));
  head.truth("permanent_outage", std::ranges::any_of(trials, [](const Trial& trial) { return trial.outage.at != 0; }));
  std::string out = head.str();
  out.pop_back();
  return absl::StrCat(out, ",", absl::StrJoin(measures, ","), ",\"steps\":[", absl::StrJoin(steps, ","),
                      "],\"failures\":[", absl::StrJoin(failures, ","), "]}\n");
}

}  // namespace chasqui::sim::scenario
