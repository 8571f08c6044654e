#include "sim/scenario/trial.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "sim/history_file/json_fields.h"
#include "sim/plan/item_text.h"
#include "sim/scenario/copies.h"
#include "sim/scenario/measures.h"
#include "sim/scenario/names.h"
#include "sim/scenario/verbs.h"
#include "sim/scenario/waits.h"

namespace chasqui::sim::scenario {
namespace {

using StepState = ItemOutcome::State;
using MessageState = Waits::Message::State;

// A step counts as done if it hit some of its servers and the others were down already.
StepResult result_of(const Step& step, const std::vector<std::size_t>& items, const Report& report,
                     const Names& names) {
  StepResult result{StepState::Impossible};
  for (const std::size_t item : items) {
    const ItemOutcome& outcome = report.items[item];
    const std::string why =
        outcome.state == StepState::Refused ? names.rename_from_server(outcome.why) : names.rename(outcome.why);
    if (outcome.state == StepState::Refused || outcome.state == StepState::Unfinished) return {outcome.state, 0, why};
    if (outcome.state == StepState::Done) {
      result.state = StepState::Done;
      result.took = std::max(result.took, outcome.done_at - step.at);
    } else if (step.servers.size() == 1 && !why.empty()) {
      return {outcome.state, 0, why};
    } else if (result.why.empty()) {
      result.why = why.empty() ? "the run ended first" : why;
    }
  }
  return result;
}

void measure_waits(const Scenario& scenario, const Waits& waits, Trial& trial) {
  std::set<std::uint32_t> waiting;
  Time normal_at = 0;
  const bool has_retention =
      std::ranges::any_of(scenario.steps, [](const Step& step) { return step.verb->kind == ItemKind::Retention; });
  for (const Waits::Message& message : waits.messages()) {
    const bool is_missing = message.state == MessageState::Accepted && !waits.delivered(message);
    const Time wait = waits.wait(message);
    const Time delivery = is_missing && has_retention ? 0 : waits.delivery(message);  // I1 knows what has expired.
    trial[Measure::LongestWait] = std::max(trial[Measure::LongestWait], wait);
    trial[Measure::LongestDelivery] = std::max(trial[Measure::LongestDelivery], delivery);
    if (wait > noticeable_wait) waiting.insert(message.device);
    if (std::max(wait, delivery) > noticeable_wait)
      normal_at = std::max(normal_at, message.sent + std::max(wait, delivery));
    trial[Measure::Refused] += message.state == MessageState::Refused ? 1 : 0;
    trial[Measure::Lost] += is_missing && !has_retention ? 1 : 0;
    trial.accepted += message.state == MessageState::Accepted ? 1 : 0;
  }
  trial.sent = waits.messages().size();
  trial[Measure::PeopleWaiting] = std::ssize(waiting);
  const Time first_step =
      scenario.steps.empty() ? scenario.load_begins() : std::ranges::min(scenario.steps, {}, &Step::at).at;
  trial[Measure::NormalAfter] = std::max<Time>(normal_at - first_step, 0);
}

// The invariants that bound time or work assume the default timeouts, and fast and honest disks. The measures show the
// waits anyway.
bool applies(int invariant, const Scenario& scenario) {
  if (invariant == 27) return false;  // A node cannot always detect that its disk has lost the last writes.
  constexpr std::array timed{22, 24, 25, 32, 33, 34, 39, 53, 71, 72, 75, 76};
  const Limits usual;
  const Limits& limits = scenario.limits;
  const bool is_slow = limits.election_timeout_ms != usual.election_timeout_ms ||
                       limits.heartbeat_ms != usual.heartbeat_ms || limits.deadline_ms_max != usual.deadline_ms_max ||
                       limits.drain_ms != usual.drain_ms ||
                       std::max({scenario.delay_us, scenario.zone_delay_us, scenario.sync_us}) > 50'000;
  const bool has_lying_disk =
      std::ranges::any_of(scenario.steps, [](const Step& step) { return step.verb->kind == ItemKind::LostSyncs; });
  return !(is_slow || has_lying_disk) || std::ranges::count(timed, invariant) == 0;
}

std::string violation_of(const Scenario& scenario, const Report& report, const Names& names) {
  for (const Violation& violation : report.verdict.violations) {
    if (report.majority_loss.at != 0 && violation.at >= report.majority_loss.at - second) break;
    if (!applies(violation.number, scenario)) continue;
    return absl::StrCat("I", violation.number, " at ", duration_text(violation.at), ": ", names.rename(violation.what));
  }
  return report.ending == Ending::Over || report.majority_loss.at != 0 ? "" : "stuck: the simulation did not end";
}

Trial play_once(const Scenario& scenario, std::uint64_t seed, WorldOptions options, Report& report, Waits& waits) {
  const Compiled compiled = compile(scenario, seed);
  Copies copies;
  options.stop_at_violation = false;
  options.on_fact = [&, observer = std::move(options.on_fact)](Time at, const Fact& fact) {
    if (observer) observer(at, fact);
    waits.see(at, fact);
    copies.see(fact);
  };
  report = World(compiled.plan, std::move(options)).run();
  waits.end(report.simulated);
  const Names names(scenario);
  Trial trial{.seed = seed, .outage = report.majority_loss, .violation = violation_of(scenario, report, names)};
  measure_waits(scenario, waits, trial);
  if (trial.outage.at != 0) trial[Measure::Lost] = static_cast<std::int64_t>(copies.lost_with(report.lost_nodes));
  for (std::size_t i = 0; i < scenario.steps.size(); ++i)
    trial.steps.push_back(result_of(scenario.steps[i], compiled.items_of_step[i], report, names));
  return trial;
}

// A wait may end soon after a fault by chance. It lasts until the fault ends only if it grows with a longer fault.
std::optional<std::size_t> awaited_step(const Scenario& scenario, const Trial& trial, const Waits& waits,
                                        const WorldOptions& options) {
  constexpr Time extension = 60 * second;
  if (trial[Measure::LongestWait] <= noticeable_wait || trial.outage.at != 0) return std::nullopt;
  const Waits::Message slowest =
      std::ranges::max(waits.messages(), {}, [&](const Waits::Message& message) { return waits.wait(message); });
  std::vector<std::size_t> candidates;
  for (std::size_t i = 0; i < scenario.steps.size(); ++i) {
    const Time end = scenario.end_of(scenario.steps[i]);
    const bool has_length = scenario.steps[i].verb->length != Verb::Length::None;
    if (has_length && end > slowest.sent + trial[Measure::LongestWait] / 4 &&
        end <= slowest.sent + trial[Measure::LongestWait])
      candidates.push_back(i);
  }
  if (candidates.empty()) return std::nullopt;
  // If two faults cause it together, the end of either one ends it. So all are extended, and the first to end is named.
  Scenario longer = scenario;
  longer.duration = scenario.end() + extension;
  for (const std::size_t i : candidates) {
    Step& step = longer.steps[i];
    if (step.length || step.verb->length == Verb::Length::Brief)
      step.length = step.length.value_or(brief_length) + extension;
  }
  Report report;
  Waits extended;
  (void)play_once(longer, trial.seed, {.lie = options.lie, .canary = options.canary}, report, extended);
  // A longer fault may also delay people who had waited only briefly, which says nothing about the longest wait.
  std::set<std::uint32_t> delayed;
  for (const Waits::Message& message : waits.messages()) {
    if (2 * waits.wait(message) >= trial[Measure::LongestWait]) delayed.insert(message.device);
  }
  const auto has_grown = [&](const Waits::Message& message) {
    return delayed.contains(message.device) && extended.wait(message) >= trial[Measure::LongestWait] + extension / 2;
  };
  if (std::ranges::none_of(extended.messages(), has_grown)) return std::nullopt;
  return std::ranges::min(candidates, {}, [&](std::size_t i) { return scenario.end_of(scenario.steps[i]); });
}

}  // namespace

const char* word(ItemOutcome::State state) {
  switch (state) {
    case StepState::Done: return "done";
    case StepState::Unfinished: return "unfinished";
    case StepState::Refused: return "refused";
    case StepState::Impossible: break;
  }
  return "impossible";
}

Trial play(const Scenario& scenario, std::uint64_t seed, const WorldOptions& options, Report* report) {
  Report own;
  Waits waits;
  Trial trial = play_once(scenario, seed, options, report == nullptr ? own : *report, waits);
  trial.waits_for_step = awaited_step(scenario, trial, waits, options);
  return trial;
}

std::string value_text(Measure measure, std::int64_t value) {
  if (!measure_rows.at(static_cast<std::size_t>(measure)).is_duration) return absl::StrCat(value);
  const Time tenths = (value + 50 * millisecond) / (100 * millisecond);
  return absl::StrCat(tenths / 10, ".", tenths % 10, " s");
}

bool is_endless(const Scenario& scenario, const Trial& trial) {
  return trial.outage.shards > 0 || (trial.waits_for_step && scenario.steps[*trial.waits_for_step].is_lasting());
}

std::vector<Miss> misses_of(const Scenario& scenario, const Trial& trial) {
  std::vector<Miss> misses;
  if (!trial.violation.empty())
    misses.push_back({trial.violation.substr(0, trial.violation.find_first_of(" :")),
                      "an invariant is violated: " + trial.violation});
  if (trial.violation.starts_with("crashed")) return misses;
  if (trial.outage.at != 0 && !scenario.expects_outage)
    misses.push_back({"outage", "the cluster lost a majority permanently"});
  if (trial.outage.at == 0 && scenario.expects_outage)
    misses.push_back({"no outage", "a permanent outage was expected, but the cluster survived"});
  for (std::size_t i = 0; i < trial.steps.size(); ++i) {
    const Step& step = scenario.steps[i];
    const StepResult& result = trial.steps[i];
    if (result.state == step.expected) continue;
    misses.push_back({"step " + step.text, absl::StrCat("the step \"", step.text, "\" was ", word(result.state),
                                                        result.why.empty() ? "" : ": ", result.why)});
  }
  for (const MeasureRow& row : measure_rows) {
    const auto bound = scenario.bounds.find(row.measure);
    const bool has_no_end = row.is_duration && is_endless(scenario, trial);
    if (bound == scenario.bounds.end() || (!has_no_end && trial[row.measure] <= bound->second)) continue;
    const auto exact = [&](std::int64_t value) { return row.is_duration ? duration_text(value) : absl::StrCat(value); };
    misses.push_back({std::string(row.key),
                      absl::StrCat(text(row.key), has_no_end ? " has no end" : " is " + exact(trial[row.measure]),
                                   ", but at most ", exact(bound->second), " is expected"),
                      row.measure});
  }
  if (trial.accepted == 0)
    misses.push_back({"silence", "no message was accepted, so the run shows nothing: raise messages_per_s"});
  return misses;
}

std::string encode(const Trial& trial) {
  JsonFields::Rows steps;
  for (const StepResult& step : trial.steps)
    steps.push_back({word(step.state), static_cast<std::uint64_t>(step.took), step.why});
  JsonLine line;
  line.number("seed", trial.seed).numbers("values", {trial.values.begin(), trial.values.end()});
  line.number("sent", trial.sent).number("accepted", trial.accepted).rows("steps", steps);
  line.number("awaited", trial.waits_for_step ? *trial.waits_for_step + 1 : 0).text("violation", trial.violation);
  return line.number("outage_at", static_cast<std::uint64_t>(trial.outage.at))
      .number("outage", trial.outage.shards)
      .str();
}

std::optional<Trial> decode_trial(const std::string& line) {
  JsonFields fields(line);
  Trial trial{.seed = fields.number("seed")};
  const JsonFields::Numbers values = fields.numbers("values");
  if (values.size() != trial.values.size()) return std::nullopt;
  std::ranges::transform(values, trial.values.begin(),
                         [](std::uint64_t value) { return static_cast<std::int64_t>(value); });
  trial.sent = fields.number("sent");
  trial.accepted = fields.number("accepted");
  for (const JsonFields::Row& row : fields.rows("steps")) {
    StepResult& step = trial.steps.emplace_back(StepResult{StepState::Done, static_cast<Time>(row.number), row.text});
    for (const StepState state : {StepState::Unfinished, StepState::Refused, StepState::Impossible}) {
      if (row.name == word(state)) step.state = state;
    }
  }
  if (const std::uint64_t awaited = fields.number("awaited"); awaited != 0) trial.waits_for_step = awaited - 1;
  trial.violation = fields.text("violation");
  trial.outage.at = static_cast<Time>(fields.number("outage_at"));
  trial.outage.shards = static_cast<std::uint32_t>(fields.number("outage"));
  return fields.error().empty() ? std::optional(trial) : std::nullopt;
}

}  // namespace chasqui::sim::scenario
