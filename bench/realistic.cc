// bench_realistic: what a message costs when many devices each send rarely, into chats all over a large store.
//
// realistic/population.h defines the users and chats, and realistic/traffic.h what they do. A cost per message is all
// the work of all nodes in the measured period, divided by the messages accepted in it. It therefore includes group
// deliveries, receipts, typing and keep-alives.
//
// --find-rate searches for the highest rate instead, and --count counts instructions. --against repeats any of these
// measurements with two servers.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cstdio>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/harness/main.h"
#include "bench/harness/server_options.h"
#include "bench/realistic/comparison.h"
#include "bench/realistic/measurement.h"
#include "bench/realistic/store.h"
#include "bench/realistic/traffic.h"
#include "net/testing/certificate.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::realistic {
namespace {

struct Settings : Load {
  std::string baseline;  // the chasquid to compare with; empty: no comparison
  std::size_t pairs = 3;
  bool finds_rate = false;
  bool ignores_pace = false;
  bool tls = false;
};

// Uses empty servers, because sessions on a filled store reuse the memory that its log replay has freed.
absl::StatusOr<double> measure_session_kib(const std::string& folder, const Servers::Options& options,
                                           std::size_t online) {
  const std::size_t sessions = std::min<std::size_t>(online, 5'000);
  const std::size_t warm_up = sessions / 2;
  Servers servers(folder, options);
  CHASQUI_TRY(servers.start());
  CHASQUI_ASSIGN(users, servers.provision(sessions, "user"));
  Devices devices;
  for (const client::Credentials& user : users) devices.add(servers, user);
  CHASQUI_TRY(devices.connect([warm_up](std::size_t device) { return device < warm_up; }));
  const std::int64_t before_kib = servers.rss_kib();
  CHASQUI_TRY(devices.connect([warm_up](std::size_t device) { return device >= warm_up; }));
  return static_cast<double>(servers.rss_kib() - before_kib) / static_cast<double>(sessions - warm_up);
}

// Starts servers on the data in `folders.servers`, and measures them with new devices.
absl::StatusOr<Measurement> measure(const Settings& settings, const RunFolders& folders) {
  Servers servers(folders.servers, settings.servers);
  CHASQUI_TRY(servers.start());
  Devices devices(settings.clients);
  CHASQUI_ASSIGN(groups, load_devices(folders.store, settings.population, servers, devices));
  CHASQUI_TRY(connect_devices(settings, devices));
  Traffic traffic(settings.traffic, settings.population, groups, devices);
  const auto at_one_rate = settings.servers.uses_callgrind ? count_work : measure_costs;
  const auto method = settings.finds_rate ? find_highest_rate : at_one_rate;
  CHASQUI_ASSIGN(measurement, method(settings, servers, devices, traffic));
  measurement.figures["deliveries_verified"] = traffic.counts().deliveries;
  return measurement;
}

// The servers cannot run side by side, because the generator would need twice the descriptors, and the keep-alives of
// one would disturb the other. Their order changes with each pair, which cancels a steady drift of the machine's speed.
absl::StatusOr<Measurement> compare(const Settings& settings, const RunFolders& folders) {
  const std::array programs{settings.baseline, settings.servers.program};
  const std::array names{"before", "after"};
  std::vector<RunPair> pairs(settings.pairs);
  std::array<boost::json::array, 2> runs;
  absl::Status pace;
  for (std::size_t pair = 0; pair < pairs.size(); ++pair) {
    for (const std::size_t side : {pair % 2, 1 - pair % 2}) {
      std::fprintf(stderr, "Run %zu of %zu, %s: %s\n", pair + 1, pairs.size(), names[side], programs[side].c_str());
      Settings own = settings;
      own.servers.program = programs[side];
      own.traffic.seed += pair;
      std::filesystem::remove_all(folders.servers);
      CHASQUI_TRY(copy_server_data(folders.store, folders.servers, settings.cold_page_cache).status());
      CHASQUI_ASSIGN(measurement, measure(own, folders));
      pace.Update(measurement.pace);
      pairs[pair][side] = measurement.figures;
      runs[side].emplace_back(measurement.figures);
    }
  }
  return Measurement{{{"comparison", compare_runs(pairs)}, {"before_runs", runs[0]}, {"after_runs", runs[1]}}, pace};
}

absl::Status run(Settings settings) {
  const bool compares = !settings.baseline.empty();
  Report report{{"bench", "realistic"}};
  const TemporaryFolder folder(settings.folder);
  Setup fill = settings;
  fill.servers.uses_callgrind = false;
  if (compares) fill.servers.program = settings.baseline;  // an older server cannot open the store of a newer one
  CHASQUI_ASSIGN(folders, prepare_run(fill, folder.path(), report));
  report.insert({{"tls", settings.tls},
                 {"group_message_percent", settings.traffic.group_percent},
                 {"scheduled_per_s", settings.traffic.messages_per_s},
                 {"seconds", settings.finds_rate ? settings.step_s : settings.seconds}});

  Servers::Options& options = settings.servers;
  if (options.program.empty()) options.program = program_folder() + "/chasquid";
  if (settings.tls) {
    options.tls_folder = std::filesystem::absolute(folder.path()).string();
    if (!testing::make_certificate(options.tls_folder)) {
      return absl::InternalError(absl::StrCat("cannot write a certificate to ", options.tls_folder));
    }
  }
  if (settings.finds_rate) report["p99_limit_ms"] = settings.p99_ms_max;
  if (compares) {
    report.insert({{"before", settings.baseline}, {"after", options.program}, {"runs", settings.pairs}});
  } else if (!settings.finds_rate && !options.uses_callgrind) {
    CHASQUI_ASSIGN(session_kib, measure_session_kib(folder.path() + "/empty", options, settings.population.online));
    report["memory_kib_per_session"] = session_kib;
  }

  CHASQUI_ASSIGN(result, compares ? compare(settings, folders) : measure(settings, folders));
  const bool prints_columns = compares && !settings.json;
  if (!prints_columns) report.insert(result.figures.begin(), result.figures.end());
  report["valid"] = result.pace.ok();
  print_report(report, settings.json);
  if (prints_columns) print_comparison(result.figures.at("comparison").get_object());
  return settings.ignores_pace ? absl::OkStatus() : result.pace;
}

}  // namespace
}  // namespace chasqui::bench::realistic

int bench_realistic(int argc, char** argv) {
  chasqui::bench::realistic::Settings settings;
  CLI::App app("Measure the cost and latency of messages under an open-loop load from many devices");
  using chasqui::bench::add_number;
  constexpr int rate_min = chasqui::bench::realistic::messages_per_s_min;
  add_setup_options(app, settings);
  add_number(app, "--rate", settings.traffic.messages_per_s, rate_min, 100'000, "Messages per second");
  add_number(app, "--group-percent", settings.traffic.group_percent, 0, 100, "Share of messages that go to groups");
  add_number(app, "--warm-up", settings.warm_up_s, 0, 3600, "Seconds of traffic before the measurement");
  add_number(app, "--seconds", settings.seconds, 1, 3600, "Measured time");
  add_number(app, "--max-lag", settings.lag_ms_max, 0, 60'000, "Fail if over 1 % of the sends are this many ms late");
  app.add_flag("--ignore-pace", settings.ignores_pace, "Succeed even if the generator or the server fell behind");
  app.add_flag("--tls", settings.tls, "Connect the devices with TLS");
  app.add_flag("--cold", settings.cold_page_cache, "Drop the store from the page cache before the servers start");
  app.add_option("--against", settings.baseline, "An older chasquid to compare with, which also fills the store")
      ->check(CLI::ExistingFile);
  add_number(app, "--runs", settings.pairs, 1, 1000, "Runs of each server with --against");
  add_count_options(app, settings.servers, settings.profile);
  app.add_flag("--find-rate", settings.finds_rate, "Search from --rate for the highest rate that meets --max-p99")
      ->excludes("--count");
  add_number(app, "--max-p99", settings.p99_ms_max, 1, 400, "Latency limit of --find-rate in ms");
  add_number(app, "--max-rate", settings.messages_per_s_max, rate_min, 100'000, "Highest rate that --find-rate tries");
  add_number(app, "--step-seconds", settings.step_s, 1, 3600, "Measured time per rate with --find-rate");
  CLI11_PARSE(app, argc, argv);
  if (settings.servers.uses_callgrind) {  // A server under Callgrind sustains only a tenth of the default load.
    if (app.count("--rate") == 0) settings.traffic.messages_per_s /= 10;
    if (app.count("--devices") == 0) settings.population.online /= 10;
    if (app.count("--conversations") == 0) settings.population.direct_chats /= 10;
  }
  const absl::Status status = chasqui::bench::realistic::run(settings);
  if (!status.ok()) std::fprintf(stderr, "bench_realistic: %s\n", std::string(status.message()).c_str());
  return status.ok() ? 0 : 1;
}
