#include "sim/cli/rehearse.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/shell_word.h"
#include "sim/cli/trials.h"
#include "sim/history_file/json_fields.h"
#include "sim/scenario/answer.h"
#include "sim/scenario/single_faults.h"

namespace chasqui::sim {
namespace {

using scenario::Measure;
using scenario::padded;
using scenario::Trial;

constexpr std::uint32_t table_seeds = 3;
constexpr std::size_t table_servers_max = 50;

struct TableRow {
  std::size_t number = 0;
  const scenario::Scenario& fault;
  const std::vector<Trial>& trials;

  [[nodiscard]] scenario::Spread operator[](Measure measure) const { return spread_of(trials, measure); }
  [[nodiscard]] const Trial& worst() const { return worst_trial(fault, trials); }
  [[nodiscard]] bool waits_until_the_end() const {
    return std::ranges::any_of(trials, [](const Trial& trial) { return trial.waits_for_step.has_value(); });
  }
  [[nodiscard]] bool is_permanent() const { return worst().outage.at != 0; }
  [[nodiscard]] bool has_happened() const {
    return fault.steps.empty() || worst().steps.front().state == ItemOutcome::State::Done;
  }
};

std::string json_row(const TableRow& row) {
  const auto in_seconds = [](std::int64_t ns) { return static_cast<double>(ns) / 1e9; };
  const auto quoted = [](const std::string& value) {
    const std::string object = JsonLine().text("", value).str();
    return object.substr(4, object.size() - 5);
  };
  return absl::StrFormat(
      "{\"fault\":%d,\"what\":%s,\"longest_pause_s\":%.3f,\"well_after_s\":%.3f,\"accepted\":%d,\"refused\":%d,"
      "\"lost\":%d,"
      "\"violation\":%s,\"median_pause_s\":%.3f,\"people_waiting\":%d,\"until_fault_ends\":%s,\"permanent_outage\":%s,"
      "\"happened\":%s}\n",
      row.number, quoted(row.fault.title), in_seconds(row[Measure::LongestWait].worst),
      in_seconds(row[Measure::NormalAfter].worst), row.worst().accepted, row[Measure::Refused].worst,
      row[Measure::Lost].worst, quoted(row.worst().violation), in_seconds(row[Measure::LongestWait].median),
      row[Measure::PeopleWaiting].worst, row.waits_until_the_end() ? "true" : "false",
      row.is_permanent() ? "true" : "false", row.has_happened() ? "true" : "false");
}

std::string text_row(const TableRow& row, std::int64_t width) {
  std::string out = absl::StrCat(padded(absl::StrCat(row.number), -3), " ", padded(row.fault.title, width));
  const auto add = [&](Measure measure, std::int64_t value, std::int64_t columns) {
    out += padded(value_text(measure, value), -columns);
  };
  add(Measure::LongestWait, row[Measure::LongestWait].worst, 11);
  add(Measure::NormalAfter, row[Measure::NormalAfter].worst, 11);
  add(Measure::Lost, row[Measure::Lost].worst, 6);
  add(Measure::LongestWait, row[Measure::LongestWait].median, 9);
  add(Measure::PeopleWaiting, row[Measure::PeopleWaiting].worst, 9);
  if (row[Measure::Refused].worst > 0) absl::StrAppend(&out, "  (", row[Measure::Refused].worst, " refused)");
  if (row.waits_until_the_end()) out += "  until the fault ends";
  if (row.is_permanent())
    out += row.worst().outage.shards > 0 ? "  chat stops permanently" : "  the cluster map needs a rescue";
  if (!row.has_happened()) absl::StrAppend(&out, "\n    this fault was ", step_text(row.fault, row.trials, 0));
  if (!row.worst().violation.empty())
    absl::StrAppend(&out, "\n    a fault of Chasqui itself, please report it: ", row.worst().violation);
  return out + "\n";
}

}  // namespace

int rehearse(const Options& options, const scenario::Scenario& cluster) {
  if (cluster.servers.size() > table_servers_max) {
    std::fprintf(stderr,
                 "chasqui-sim: the table of single faults takes at most %zu servers, but the file has %zu: add steps "
                 "to play one scenario\n",
                 table_servers_max, cluster.servers.size());
    return 2;
  }
  const std::vector<scenario::Scenario> faults = single_faults(cluster);
  const std::vector<std::uint64_t> seeds = seeds_of(options, cluster.seeds.value_or(table_seeds));
  std::int64_t width = 0;
  for (const scenario::Scenario& fault : faults) width = std::max(width, scenario::columns_of(fault.title));
  if (!options.json) {
    const std::string margin = padded("", width + 4);
    std::printf(
        "%s\n%s    longest   all well         median   people\n%s      pause      after  lost    pause  waiting\n",
        cluster_text(cluster).c_str(), margin.c_str(), margin.c_str());
  }
  bool is_well = true;
  std::string notable;  // It leaves out faults of all servers, whose result is obvious.
  std::int64_t notable_wait = -1;
  const bool has_run = play_all(options, faults, seeds, [&](std::size_t number, const std::vector<Trial>& trials) {
    const TableRow row{number, faults[number], trials};
    std::fputs((options.json ? json_row(row) : text_row(row, width)).c_str(), stdout);
    std::fflush(stdout);
    is_well = is_well && row.worst().violation.empty() && (row.is_permanent() || row[Measure::Lost].worst == 0);
    const bool hits_all = number > 0 && cluster.servers.size() > 1 &&
                          row.fault.steps.front().servers.size() == cluster.servers.size() &&
                          row.fault.steps.front().every == 0;
    if (hits_all || row.is_permanent() || row[Measure::LongestWait].worst <= notable_wait) return;
    notable_wait = row[Measure::LongestWait].worst;
    notable = absl::StrCat("--fault ", number, " --seed ", row.worst().seed);
  });
  if (!has_run) return 3;
  if (!options.json) {
    std::printf("\nThe columns give the worst of %zu seed%s, except for the median.\n", seeds.size(),
                seeds.size() == 1 ? "" : "s");
    for (const std::string& warning : fatal_zones(cluster)) std::puts(warning.c_str());
    std::printf("the worst to look at: chasqui-sim run --config %s %s --html fault.html\n",
                shell_word(options.config).c_str(), notable.c_str());
  }
  return is_well ? 0 : 1;
}

}  // namespace chasqui::sim
