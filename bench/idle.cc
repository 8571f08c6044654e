// bench_idle: the CPU that servers take while nobody says anything: a cluster's heartbeats for each shard, and sessions
// that only stand. Measured by the processes' own CPU clocks, for each number of shards with servers of its own.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <boost/json.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <random>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "bench/harness/devices.h"
#include "bench/harness/figures.h"
#include "bench/harness/main.h"
#include "bench/harness/server_options.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::idle {
namespace {

struct Settings {
  Servers::Options servers{.nodes = 3};
  std::vector<std::uint64_t> shards{64, 1024};
  std::uint64_t sessions = 0;
  std::uint64_t settle_s = 10;
  std::uint64_t seconds = 20;
  std::string folder;
  bool failover = false;
  std::string signal = "KILL";
  bool json = false;
};

using Clock = std::chrono::steady_clock;

// Signals the last node, and returns the milliseconds until the other nodes lead all shards.
absl::StatusOr<std::int64_t> measure_failover(const Settings& settings, Servers& servers, Devices& devices) {
  const std::size_t survivors = servers.size() - 1;
  const auto leaderless = [&] {
    devices.io().run_for(std::chrono::milliseconds(15));  // faster polling would slow the servers down
    auto shards = static_cast<std::int64_t>(servers.shards());
    for (std::size_t node = 0; node < survivors; ++node) shards -= servers.shards_led(node);
    return static_cast<std::size_t>(std::max<std::int64_t>(shards, 0));
  };
  if (leaderless() == 0) return absl::FailedPreconditionError("the last node leads no shard: raise --shards");
  // The result depends on the time since the last heartbeat, which would otherwise be the same in each run.
  std::random_device random;
  devices.io().run_for(std::chrono::milliseconds(random() % 1'000));
  const auto since = Clock::now();
  ::kill(servers.at(survivors).pid(), settings.signal == "STOP" ? SIGSTOP : SIGKILL);
  CHASQUI_TRY(devices.wait(leaderless, "shards did not get a new leader"));
  return std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - since).count();
}

absl::StatusOr<boost::json::object> measure(const Settings& settings, std::uint64_t shards) {
  const TemporaryFolder folder(settings.folder);
  Servers::Options options = settings.servers;
  options.shards = shards;
  Servers servers(folder.path(), options);
  CHASQUI_TRY(servers.start());
  Devices devices;
  if (settings.sessions > 0) {
    CHASQUI_ASSIGN(users, servers.provision(settings.sessions, "idle"));
    for (const client::Credentials& user : users) devices.add(servers, user);
    devices.io().run_for(std::chrono::seconds(2));  // lets the new accounts reach the store
  }
  const std::int64_t before_kib = servers.rss_kib();
  CHASQUI_TRY(devices.connect());
  std::size_t lost = 0;
  devices.set_listener([&lost](std::size_t, const client::Happening& happening) {
    if (std::holds_alternative<client::Disconnected>(happening)) ++lost;
  });
  devices.io().run_for(std::chrono::seconds(settings.settle_s));

  const std::uint64_t before_us = servers.cpu_us();
  const auto since = Clock::now();
  devices.io().run_for(std::chrono::seconds(settings.seconds));
  const double seconds = std::chrono::duration<double>(Clock::now() - since).count();
  devices.set_listener({});
  if (lost > 0) return absl::UnavailableError(absl::StrCat(lost, " idle sessions were disconnected: lower --sessions"));
  boost::json::object row{{"shards", servers.shards()},
                          {"percent_of_a_core", static_cast<double>(servers.cpu_us() - before_us) / 1e4 / seconds}};
  if (settings.sessions > 0) {
    row["memory_kib_per_session"] =
        static_cast<double>(servers.rss_kib() - before_kib) / static_cast<double>(settings.sessions);
  }
  if (settings.failover) {
    CHASQUI_ASSIGN(failover_ms, measure_failover(settings, servers, devices));
    row["failover_signal"] = settings.signal;
    row["failover_ms"] = failover_ms;
  }
  return row;
}

void print_row(const Settings& settings, const boost::json::object& row) {
  const auto number = [&row](const char* name) { return row.at(name).to_number<double>(); };
  std::printf("%6.0f shards              %.2f %% of a core, all servers together\n", number("shards"),
              number("percent_of_a_core"));
  if (settings.sessions > 0)
    std::printf("       memory              %.1f KiB per session\n", number("memory_kib_per_session"));
  if (settings.failover) {
    std::printf("       failover            %.0f ms after SIG%s\n", number("failover_ms"), settings.signal.c_str());
  }
  std::fflush(stdout);
}

absl::Status run(const Settings& settings) {
  if (settings.failover && settings.servers.nodes < 3) {
    return absl::InvalidArgumentError(
        absl::StrCat("--nodes ", settings.servers.nodes, " cannot fail over: pass --nodes 3 or more"));
  }
  CHASQUI_TRY(reserve_descriptors(settings.sessions));
  boost::json::array rows;
  if (!settings.json) {
    std::printf("machine                    %s, load average %s\n", machine().c_str(), load_average().c_str());
    std::printf("load                       none; %llu nodes, %llu sessions that only stand, %llu s\n",
                static_cast<unsigned long long>(settings.servers.nodes),
                static_cast<unsigned long long>(settings.sessions), static_cast<unsigned long long>(settings.seconds));
    std::printf("threads per node           %llu\n", static_cast<unsigned long long>(settings.servers.threads));
    std::printf("descriptor limit           %zu per process\n", descriptor_limit());
  }
  for (const std::uint64_t shards : settings.shards) {
    CHASQUI_ASSIGN(row, measure(settings, shards));
    rows.push_back(row);
    if (!settings.json) print_row(settings, row);
  }
  if (settings.json) {
    const boost::json::object object{{"bench", "idle"},
                                     {"machine", machine()},
                                     {"load_average", load_average()},
                                     {"limits", "bench"},
                                     {"nodes", settings.servers.nodes},
                                     {"threads", settings.servers.threads},
                                     {"descriptor_limit", descriptor_limit()},
                                     {"sessions", settings.sessions},
                                     {"seconds", settings.seconds},
                                     {"idle", rows}};
    std::printf("%s\n", boost::json::serialize(object).c_str());
  }
  return absl::OkStatus();
}

}  // namespace
}  // namespace chasqui::bench::idle

int bench_idle(int argc, char** argv) {
  chasqui::bench::idle::Settings settings;
  CLI::App app("CPU of servers while nobody says anything");
  chasqui::bench::add_server_options(app, settings.servers);
  app.add_option("--shards", settings.shards, "one run for each number (64 1024)");
  app.add_option("--sessions", settings.sessions, "logged in, and silent (0)");
  app.add_option("--settle", settings.settle_s, "seconds before it is measured (10)");
  app.add_option("--seconds", settings.seconds, "measured (20)");
  app.add_option("--folder", settings.folder, "where the servers' data are put, for the disk that it is on");
  auto* failover = app.add_flag("--failover", settings.failover, "Then fail one node and time the change of leaders");
  app.add_option("--signal", settings.signal, "The signal that fails the node (KILL)")
      ->check(CLI::IsMember({"KILL", "STOP"}))
      ->needs(failover);
  app.add_flag("--json", settings.json, "one JSON object");
  CLI11_PARSE(app, argc, argv);
  const absl::Status status = chasqui::bench::idle::run(settings);
  if (!status.ok()) std::fprintf(stderr, "bench_idle: %s\n", std::string(status.message()).c_str());
  return status.ok() ? 0 : 1;
}
