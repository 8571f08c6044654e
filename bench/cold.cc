// bench_cold: how much messages into uncached conversations delay cached ones when the disk is slow.
//
// A few warm conversations receive a steady open-loop load. Each round measures them first alone and then beside
// messages into conversations of other users, chosen uniformly from the store of bench_realistic. The cold backlog
// drains before the next round, so it cannot inflate the baseline. Nobody types, because that could warm the caches.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/cold/slow_reads.h"
#include "bench/harness/figures.h"
#include "bench/harness/main.h"
#include "bench/harness/server_options.h"
#include "bench/realistic/setup.h"
#include "bench/realistic/store.h"
#include "bench/realistic/traffic.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::cold {
namespace {

using realistic::Population;
using realistic::Traffic;

struct Settings : realistic::Setup {
  std::size_t warm_chats = 50;
  std::size_t warm_per_s = 200;
  std::size_t cold_per_s = 500;
  double read_delay_ms = 2;
  std::size_t warm_up_s = 5;
  std::size_t seconds = 5;
  std::size_t rounds = 4;
};

// No user has both a warm and a cold chat.
struct Chats {
  std::vector<std::size_t> warm;
  std::vector<std::size_t> cold;
};

absl::StatusOr<Chats> divide_chats(const Settings& settings) {
  const Population& population = settings.population;
  Chats chats;
  std::vector<bool> is_warm(population.users());
  for (std::size_t chat = 0; chat < population.direct_chats && chats.warm.size() < settings.warm_chats; ++chat) {
    const Population::Members members = population.direct_members(chat);
    if (is_warm[members[0]] || is_warm[members[1]] || !Population::is_online(members[1])) continue;
    is_warm[members[0]] = is_warm[members[1]] = true;
    chats.warm.push_back(chat);
  }
  for (std::size_t chat = 0; chat < population.direct_chats; ++chat) {
    const Population::Members members = population.direct_members(chat);
    if (!is_warm[members[0]] && !is_warm[members[1]]) chats.cold.push_back(chat);
  }
  if (chats.warm.size() == settings.warm_chats && !chats.cold.empty()) return chats;
  return absl::InvalidArgumentError(absl::StrCat("the store is too small for ", settings.warm_chats,
                                                 " warm conversations: lower --warm-conversations or raise --devices"));
}

class Rounds {
 public:
  Rounds(const Settings& settings, const Chats& chats, SlowReads& reads, Devices& devices)
      : settings_(settings),
        chats_(chats),
        reads_(reads),
        devices_(devices),
        traffic_({.messages_per_s = settings.warm_per_s + settings.cold_per_s,
                  .has_typing = false,
                  .choose = [this](std::mt19937_64& random) { return choose(random); }},
                 settings.population, {}, devices) {}

  absl::Status run() {
    traffic_.start(Traffic::Clock::now(), Traffic::Clock::time_point::max());
    run_phase(unmeasured_, std::chrono::seconds(settings_.warm_up_s));
    reads_.delay_us = static_cast<std::uint32_t>(settings_.read_delay_ms * 1000);
    for (std::size_t round = 0; round < settings_.rounds; ++round) CHASQUI_TRY(run_round());
    reads_.delay_us = 0;
    return traffic_.finish();
  }

  void add_results(Report& report) {
    add_latency("accepted_p50", &Traffic::Latencies::accepted, 500, report);
    add_latency("accepted_p99", &Traffic::Latencies::accepted, 990, report);
    add_latency("delivered_p50", &Traffic::Latencies::delivered, 500, report);
    add_latency("delivered_p99", &Traffic::Latencies::delivered, 990, report);
    const auto messages = static_cast<double>(cold_.sent.size());
    report["cold_messages"] = cold_.sent.size();
    report["delayed_reads_per_cold_message"] = ratio(static_cast<double>(table_reads_), messages);
    report["main_thread_reads_per_cold_message"] = ratio(static_cast<double>(main_thread_reads_), messages);
    report["generator_lag_p99_ms"] = std::max(percentile(alone_.sent, 990), percentile(with_cold_.sent, 990));
    report["deliveries_verified"] = traffic_.counts().deliveries;
  }

 private:
  // Splitting a Poisson process at random gives two independent ones, so the warm load is the same in all phases.
  std::optional<Traffic::Choice> choose(std::mt19937_64& random) {
    if (random() % (settings_.warm_per_s + settings_.cold_per_s) < settings_.warm_per_s) {
      return Traffic::Choice{chats_.warm[random() % chats_.warm.size()], phase_};
    }
    if (phase_ != &with_cold_) return std::nullopt;
    return Traffic::Choice{chats_.cold[random() % chats_.cold.size()], &cold_};
  }

  // The messages that are planned in a phase are sent Traffic::lead_time later.
  void run_phase(Traffic::Latencies& phase, std::chrono::seconds time) {
    phase_ = &phase;
    devices_.io().run_for(time);
  }

  absl::Status run_round() {
    run_phase(alone_, std::chrono::seconds(settings_.seconds));
    reads_.table_reads = 0;
    reads_.main_thread_reads = 0;
    run_phase(with_cold_, std::chrono::seconds(settings_.seconds));
    run_phase(unmeasured_, Traffic::lead_time);
    CHASQUI_TRY(
        devices_.wait([this] { return cold_.sent.size() - cold_.accepted.size(); }, "cold messages were not accepted"));
    wait_until_reads_stop();
    table_reads_ += reads_.table_reads;
    main_thread_reads_ += reads_.main_thread_reads;
    return absl::OkStatus();
  }

  // Index updates and receipts follow the last message. The wait is bounded because compactions read tables too.
  void wait_until_reads_stop() {
    constexpr int wait_s_max = 30;
    for (int waited_s = 0; waited_s < wait_s_max; ++waited_s) {
      const std::uint64_t before = reads_.table_reads;
      devices_.io().run_for(std::chrono::seconds(1));
      if (reads_.table_reads == before) return;
    }
    std::fprintf(stderr, "The servers are still reading tables %d s after the last cold message.\n", wait_s_max);
  }

  static boost::json::value ratio(double value, double base) {
    if (base == 0) return nullptr;
    return value / base;
  }

  void add_latency(const char* name, std::vector<double> Traffic::Latencies::* kind, unsigned permille,
                   Report& report) {
    const double alone_ms = percentile(alone_.*kind, permille);
    const double with_cold_ms = percentile(with_cold_.*kind, permille);
    report[absl::StrCat("warm_", name, "_alone_ms")] = alone_ms;
    report[absl::StrCat("warm_", name, "_with_cold_ms")] = with_cold_ms;
    report[absl::StrCat("warm_", name, "_ratio")] = ratio(with_cold_ms, alone_ms);
    report[absl::StrCat("cold_", name, "_ms")] = percentile(cold_.*kind, permille);
  }

  const Settings& settings_;
  const Chats& chats_;
  SlowReads& reads_;
  Devices& devices_;
  Traffic traffic_;
  Traffic::Latencies unmeasured_;
  Traffic::Latencies alone_;
  Traffic::Latencies with_cold_;
  Traffic::Latencies cold_;
  Traffic::Latencies* phase_ = &unmeasured_;  // receives the latencies of the warm messages
  std::uint64_t table_reads_ = 0;
  std::uint64_t main_thread_reads_ = 0;
};

// Starts the servers with libslow_reads.so, which does not delay anything yet.
absl::StatusOr<SlowReads*> start_with_slow_reads(Servers& servers, const std::string& folder) {
  const std::string path = folder + "/slow_reads";
  SlowReads* reads = SlowReads::map(path.c_str());
  if (reads == nullptr) return absl::InternalError(absl::StrCat("cannot map ", path, ": pass another --folder"));
  const std::string library = program_folder() + "/libslow_reads.so";
  ::setenv(SlowReads::path_variable, path.c_str(), 1);
  ::setenv("LD_PRELOAD", library.c_str(), 1);
  CHASQUI_TRY(servers.start());
  if (reads->table_reads > 0) return reads;
  return absl::FailedPreconditionError(
      absl::StrCat(library, " saw no table reads: check that it exists and that the server reads with pread()"));
}

absl::Status run(const Settings& settings) {
  CHASQUI_ASSIGN(chats, divide_chats(settings));
  Report report{{"bench", "cold"}};
  const TemporaryFolder folder(settings.folder);
  CHASQUI_ASSIGN(folders, prepare_run(settings, folder.path(), report));
  report.insert({{"read_delay_ms", settings.read_delay_ms},
                 {"warm_conversations", settings.warm_chats},
                 {"warm_per_s", settings.warm_per_s},
                 {"cold_per_s", settings.cold_per_s},
                 {"rounds", settings.rounds},
                 {"seconds_per_phase", settings.seconds}});
  Servers servers(folders.servers, settings.servers);
  CHASQUI_ASSIGN(reads, start_with_slow_reads(servers, folder.path()));
  Devices devices(settings.clients);
  CHASQUI_TRY(load_devices(folders.store, settings.population, servers, devices).status());
  CHASQUI_TRY(connect_devices(settings, devices));

  Rounds rounds(settings, chats, *reads, devices);
  absl::Status status = rounds.run();
  rounds.add_results(report);
  report["valid"] = status.ok();
  print_report(report, settings.json);
  return status;
}

}  // namespace
}  // namespace chasqui::bench::cold

int bench_cold(int argc, char** argv) {
  chasqui::bench::cold::Settings settings;
  CLI::App app("Measure how messages into uncached conversations delay cached ones on a slow disk");
  using chasqui::bench::add_number;
  add_setup_options(app, settings);
  app.add_option("--read-delay", settings.read_delay_ms, "Milliseconds added to each read of a table")
      ->check(CLI::Range(0.0, 1000.0))
      ->capture_default_str();
  add_number(app, "--rate", settings.cold_per_s, 10, 100'000, "Messages per second into cold conversations");
  add_number(app, "--warm-rate", settings.warm_per_s, 10, 100'000, "Messages per second into warm conversations");
  add_number(app, "--warm-conversations", settings.warm_chats, 1, 10'000, "Number of warm conversations");
  add_number(app, "--warm-up", settings.warm_up_s, 0, 3600, "Seconds of warm traffic before the measurement");
  add_number(app, "--seconds", settings.seconds, 1, 3600, "Measured time per phase");
  add_number(app, "--rounds", settings.rounds, 1, 1000, "Pairs of phases without and with cold traffic");
  CLI11_PARSE(app, argc, argv);
  const absl::Status status = chasqui::bench::cold::run(settings);
  if (!status.ok()) std::fprintf(stderr, "bench_cold: %s\n", std::string(status.message()).c_str());
  return status.ok() ? 0 : 1;
}
