// bench_realistic: what a message costs when many devices each send rarely, into chats all over a large store.
//
// realistic/population.h defines the users and chats, and realistic/traffic.h what they do. A cost per message is all
// the work of all nodes in the measured period, divided by the messages accepted in it. It therefore includes group
// deliveries, receipts, typing and keep-alives.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/harness/figures.h"
#include "bench/harness/main.h"
#include "bench/harness/server_options.h"
#include "bench/realistic/kernel_counters.h"
#include "bench/realistic/setup.h"
#include "bench/realistic/store.h"
#include "bench/realistic/traffic.h"
#include "net/testing/certificate.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::realistic {
namespace {

struct Settings : Setup {
  Traffic::Options traffic;
  std::size_t warm_up_s = 5;
  std::size_t seconds = 30;  // one keep-alive interval
  std::size_t lag_ms_max = 20;
  bool ignores_pace = false;
  bool tls = false;
};

struct Counter {
  const char* name;
  std::optional<std::uint64_t> value;
};

std::vector<Counter> read_counters(Servers& servers, const Traffic::Counts& counts) {
  const auto stat = [&](const char* name) {
    const std::int64_t value = servers.stat(name);  // older builds lack these counters
    return value < 0 ? Counter{name, std::nullopt} : Counter{name, static_cast<std::uint64_t>(value)};
  };
  return {{"deliveries", counts.deliveries},
          {"receipts", counts.receipts},
          {"typing_notices", counts.typing},
          {"generator_cpu_us", own_cpu_us()},
          {"server_cpu_us", servers.cpu_us()},
          {"disk_bytes_written", io_counter(servers, "write_bytes:")},
          {"disk_bytes_read", io_counter(servers, "read_bytes:")},
          {"network_bytes", loopback_bytes()},
          stat("log_entries"),
          stat("rows_written"),
          stat("row_lookups")};
}

boost::json::value per_message(std::optional<std::uint64_t> total, std::size_t messages) {
  if (!total || messages == 0) return nullptr;
  return static_cast<double>(*total) / static_cast<double>(messages);
}

// Starts the traffic and runs it to the end of the measured period. Returns the number of messages accepted in it.
std::size_t measure_costs(const Settings& settings, Servers& servers, Devices& devices, Traffic& traffic,
                          Report& report) {
  const auto from = Traffic::Clock::now() + Traffic::lead_time + std::chrono::seconds(settings.warm_up_s);
  const auto until = from + std::chrono::seconds(settings.seconds);
  traffic.start(from, until);
  devices.io().run_until(from);
  const std::size_t accepted_before = traffic.counts().accepted;
  const std::vector<Counter> before = read_counters(servers, traffic.counts());
  devices.io().run_until(until);
  const std::vector<Counter> after = read_counters(servers, traffic.counts());
  const std::size_t messages = traffic.counts().accepted - accepted_before;

  report["server_rss_mib"] = servers.rss_kib() / 1024;
  report["accepted_per_s"] = messages / settings.seconds;
  for (std::size_t i = 0; i < before.size(); ++i) {
    boost::json::value& figure = report[absl::StrCat(before[i].name, "_per_message")];
    if (before[i].value && after[i].value) figure = per_message(*after[i].value - *before[i].value, messages);
  }
  return messages;
}

boost::json::value measure_system_calls(const Settings& settings, Servers& servers, Devices& devices,
                                        const Traffic& traffic) {
  const auto settle = [&] { devices.io().run_for(std::chrono::seconds(1)); };
  settle();  // the last measured messages are still in flight
  std::size_t messages = 0;
  const auto calls = count_system_calls(servers, settle, [&] {
    const std::size_t before = traffic.counts().accepted;
    devices.io().run_for(std::chrono::seconds(std::min<std::size_t>(settings.seconds, 5)));
    messages = traffic.counts().accepted - before;
  });
  if (!calls) std::fprintf(stderr, "To count system calls, run as root with tracefs mounted on /sys/kernel/tracing.\n");
  return per_message(calls, messages);
}

// Fails if the measured load was not the requested one.
absl::Status check_pace(const Settings& settings, Traffic::Latencies& latencies, std::size_t accepted) {
  const double lag_ms = percentile(latencies.sent, 990);
  if (lag_ms > static_cast<double>(settings.lag_ms_max)) {
    return absl::AbortedError(absl::StrCat("the generator fell behind by ", whole(lag_ms),
                                           " ms at p99, above --max-lag ", settings.lag_ms_max,
                                           ": lower --rate or use an idle machine"));
  }
  if (accepted == 0 || accepted < latencies.sent.size() * 95 / 100) {
    return absl::AbortedError(absl::StrCat("the server accepted only ", accepted, " of ", latencies.sent.size(),
                                           " messages in the measured period: lower --rate"));
  }
  return absl::OkStatus();
}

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

absl::Status measure_and_print(const Settings& settings, const std::string& store, Servers& servers, Report& report) {
  Devices devices;
  CHASQUI_ASSIGN(groups, load_devices(store, settings.population, servers, devices));

  CHASQUI_TRY(devices.connect(Population::is_online, std::chrono::seconds(settings.ramp_s)));

  Traffic traffic(settings.traffic, settings.population, groups, devices);
  const std::size_t accepted = measure_costs(settings, servers, devices, traffic, report);
  report["system_calls_per_message"] = measure_system_calls(settings, servers, devices, traffic);
  CHASQUI_TRY(traffic.finish());

  Traffic::Latencies& latencies = traffic.latencies();
  report["accepted_p50_ms"] = percentile(latencies.accepted, 500);
  report["accepted_p99_ms"] = percentile(latencies.accepted, 990);
  report["delivered_p50_ms"] = percentile(latencies.delivered, 500);
  report["delivered_p99_ms"] = percentile(latencies.delivered, 990);
  report["generator_lag_p99_ms"] = percentile(latencies.sent, 990);
  report["deliveries_verified"] = traffic.counts().deliveries;
  absl::Status pace = check_pace(settings, latencies, accepted);
  report["valid"] = pace.ok();
  print_report(report, settings.json);
  if (settings.ignores_pace) return absl::OkStatus();
  return pace;
}

absl::Status run(const Settings& settings) {
  Report report{{"bench", "realistic"}};
  const TemporaryFolder folder(settings.folder);
  CHASQUI_ASSIGN(folders, prepare_run(settings, folder.path(), report));
  report.insert({{"tls", settings.tls},
                 {"group_message_percent", settings.traffic.group_percent},
                 {"scheduled_per_s", settings.traffic.messages_per_s},
                 {"seconds", settings.seconds}});

  Servers::Options options = settings.servers;
  if (settings.tls) {
    options.tls_folder = std::filesystem::absolute(folder.path()).string();
    if (!testing::make_certificate(options.tls_folder)) {
      return absl::InternalError(absl::StrCat("cannot write a certificate to ", options.tls_folder));
    }
  }
  CHASQUI_ASSIGN(session_kib, measure_session_kib(folder.path() + "/empty", options, settings.population.online));
  report["memory_kib_per_session"] = session_kib;
  Servers servers(folders.servers, options);
  CHASQUI_TRY(servers.start());
  return measure_and_print(settings, folders.store, servers, report);
}

}  // namespace
}  // namespace chasqui::bench::realistic

int bench_realistic(int argc, char** argv) {
  chasqui::bench::realistic::Settings settings;
  CLI::App app("Measure the cost and latency of messages under an open-loop load from many devices");
  using chasqui::bench::add_number;
  add_setup_options(app, settings);
  add_number(app, "--rate", settings.traffic.messages_per_s, 10, 100'000, "Messages per second");
  add_number(app, "--group-percent", settings.traffic.group_percent, 0, 100, "Share of messages that go to groups");
  add_number(app, "--warm-up", settings.warm_up_s, 0, 3600, "Seconds of traffic before the measurement");
  add_number(app, "--seconds", settings.seconds, 1, 3600, "Measured time");
  add_number(app, "--max-lag", settings.lag_ms_max, 0, 60'000, "Fail if over 1 % of the sends are this many ms late");
  app.add_flag("--ignore-pace", settings.ignores_pace, "Succeed even if the generator or the server fell behind");
  app.add_flag("--tls", settings.tls, "Connect the devices with TLS");
  app.add_flag("--cold", settings.cold_page_cache, "Drop the store from the page cache before the servers start");
  CLI11_PARSE(app, argc, argv);
  const absl::Status status = chasqui::bench::realistic::run(settings);
  if (!status.ok()) std::fprintf(stderr, "bench_realistic: %s\n", std::string(status.message()).c_str());
  return status.ok() ? 0 : 1;
}
