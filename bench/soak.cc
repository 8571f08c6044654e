// bench_soak: the realistic traffic for a long time on a large store, through compactions, a scrub, a backup and a
// purge.
//
// The run fails if a message is refused or lost, if a device loses its connection, if a job does not finish, or if the
// servers' memory keeps growing. The servers run on the store itself, because a copy would double the disk space. Each
// run adds users and chats of its own, so a run that was interrupted does not spoil the store.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/harness/figures.h"
#include "bench/harness/main.h"
#include "bench/harness/server_options.h"
#include "bench/realistic/setup.h"
#include "bench/realistic/store.h"
#include "bench/realistic/traffic.h"
#include "bench/soak/caretaker.h"
#include "bench/soak/history.h"
#include "bench/soak/timeline.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::soak {
namespace {

using realistic::Traffic;
using Clock = Traffic::Clock;

constexpr std::uint64_t mib = 1U << 20U;

// When the jobs begin, as a share of the run. A purge in the second half is not repeated before the end.
constexpr double scrub_share = 0.1;
constexpr double backup_share = 0.3;
constexpr double purge_share = 0.55;

struct Settings : realistic::Setup {
  Traffic::Options traffic{.visit_interval = std::chrono::minutes(5)};
  double minutes = 60;
  double gib = 10;
  std::size_t eviction_s = 60;
  std::size_t job_mib_per_s = 0;
  double growth_percent_max = 10;

  [[nodiscard]] std::uint64_t history_bytes() const { return static_cast<std::uint64_t>(gib * 1024 * mib); }
  [[nodiscard]] Clock::duration share_of_run(double share) const {
    return std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(share * minutes * 60));
  }
  // At the server's default rate, the jobs on 10 GiB would not fit into an hour.
  [[nodiscard]] std::uint64_t job_bytes_per_s() const {
    if (job_mib_per_s != 0) return job_mib_per_s * mib;
    return std::max(8 * mib, static_cast<std::uint64_t>(static_cast<double>(history_bytes()) / (minutes * 60 / 10)));
  }
};

absl::Status check_space(const std::string& folder, std::uint64_t bytes, const char* purpose, const char* option) {
  const std::uint64_t needed = bytes + bytes / 4;
  std::error_code error;
  const std::uint64_t available = std::filesystem::space(folder, error).available;
  if (error) return absl::InvalidArgumentError(absl::StrCat("cannot use ", folder, ": ", error.message()));
  if (available >= needed) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(purpose, " needs ", needed / mib, " MiB, but ", folder, " has ",
                                                   available / mib, " MiB free: lower --gib or pass another ", option));
}

absl::Status prepare_history(const Settings& settings, const std::string& store) {
  const Servers::Options& options = settings.servers;
  const std::string wanted = absl::StrCat("--nodes ", options.nodes, " --threads ", options.threads, " --shards ",
                                          options.shards, " --gib ", settings.gib, " (soak format 1)");
  return realistic::fill_once(store, wanted, [&]() -> absl::Status {
    CHASQUI_TRY(check_space(store, settings.history_bytes() * options.nodes, "the store", "--store"));
    Servers servers(store + "/servers", options);
    CHASQUI_TRY(servers.start());
    CHASQUI_TRY(write_history(servers, settings.history_bytes()));
    return servers.stop();
  });
}

// Adds this run's users and chats, and returns the time at which the last purge began. The servers stop afterwards, so
// that the memory of the fill cannot hide later growth.
absl::StatusOr<Clock::time_point> add_users(const Settings& settings, const std::string& store,
                                            const std::string& folder) {
  std::fprintf(stderr, "Adding %zu users and their chats\n", settings.population.users());
  Servers servers(store + "/servers", settings.servers);
  CHASQUI_TRY(servers.start());
  CHASQUI_TRY(add_population(servers, settings.population, absl::StrCat("soak", std::time(nullptr), "u"), folder));
  const std::int64_t age_ms = servers.stat_max("purge_age_ms");
  if (age_ms < 0) return absl::UnavailableError("the servers do not report purge_age_ms: pass a newer --server");
  const Clock::time_point purged_at = Clock::now() - std::chrono::milliseconds(age_ms);
  CHASQUI_TRY(servers.stop());
  return purged_at;
}

// Runs the traffic for the planned time, and then until the jobs have finished.
absl::Status run_traffic(const Settings& settings, Clock::time_point start, Devices& devices, Traffic& traffic,
                         const Caretaker& caretaker, Timeline& timeline) {
  const Clock::time_point end = start + settings.share_of_run(1);
  const Clock::time_point deadline = end + settings.share_of_run(1) + std::chrono::minutes(3);
  const Clock::duration line_interval = std::min<Clock::duration>(std::chrono::minutes(1), settings.share_of_run(1));
  for (Clock::time_point line_due = start + line_interval;;) {
    devices.io().run_until(std::min(line_due, Clock::now() + std::chrono::seconds(1)));
    const Caretaker::Status status = caretaker.status();
    const Clock::time_point time = Clock::now();
    absl::Status failure = status.failure;
    if (traffic.unaccepted() > 60 * settings.traffic.messages_per_s) {
      failure.Update(absl::AbortedError("the messages of a whole minute are waiting to be accepted: lower --rate"));
    }
    if (time >= deadline && !status.are_jobs_done()) {
      const char* job = !status.scrub_s ? "scrub" : !status.backup_s ? "backup" : "purge";
      failure.Update(absl::DeadlineExceededError(
          absl::StrCat("the ", job, " did not finish in twice the planned time: raise --minutes or --job-mib")));
    }
    const bool is_over = !failure.ok() || (time >= end && status.are_jobs_done());
    if (is_over || time >= line_due) {
      timeline.print_line(status);
      line_due += line_interval;
    }
    if (is_over) return failure;
  }
}

// The first third of the run is for filling the caches. Medians ignore the memory that a flush or a job uses briefly.
absl::Status check_memory(const Settings& settings, const std::vector<double>& rss_mib, Report& report) {
  const auto third = static_cast<std::ptrdiff_t>(rss_mib.size() / 3);
  if (third == 0) return absl::AbortedError("the run was too short to judge the memory: raise --minutes");
  std::vector<double> middle(rss_mib.end() - 2 * third, rss_mib.end() - third);
  std::vector<double> last(rss_mib.end() - third, rss_mib.end());
  const double middle_mib = percentile(middle, 500);
  const double last_mib = percentile(last, 500);
  const double growth_percent = 100 * (last_mib / middle_mib - 1);
  report.insert({{"server_rss_middle_third_mib", middle_mib},
                 {"server_rss_last_third_mib", last_mib},
                 {"server_rss_growth_percent", growth_percent},
                 {"server_rss_peak_mib", std::ranges::max(rss_mib)}});
  if (growth_percent <= settings.growth_percent_max) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("the servers' memory grew from ", whole(middle_mib), " to ",
                                                   whole(last_mib), " MiB, by more than --max-growth ",
                                                   settings.growth_percent_max, " %"));
}

absl::Status check_store(const Settings& settings, const Caretaker::Status& status, Report& report) {
  const auto time_of = [](const std::optional<double>& job) { return job ? boost::json::value(*job) : nullptr; };
  const std::uint64_t bytes = status.table_bytes / settings.servers.nodes;
  report.insert({{"store_mib_per_node", bytes / mib},
                 {"evictions", status.evictions},
                 {"tables_compacted", status.tables_compacted},
                 {"tables_compacted_before_the_purge", status.tables_compacted_before_purge},
                 {"scrub_s", time_of(status.scrub_s)},
                 {"backup_s", time_of(status.backup_s)},
                 {"purge_s", time_of(status.purge_s)}});
  if (status.tables_compacted == 0) return absl::InternalError("no compaction has replaced a table: raise --minutes");
  if (bytes >= settings.history_bytes()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the store has only ", bytes / mib, " MiB of tables, but was filled with ",
                                          settings.history_bytes() / mib, " MiB: fill another --store"));
}

absl::Status check_refusals(const FrameCounts& frames, Report& report) {
  report.insert({{"sends_refused", frames.refused_sends}, {"other_requests_refused", frames.other_errors}});
  if (frames.refused_sends == 0) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the servers refused ", frames.refused_sends, " sends, the first with: ", frames.first_refusal));
}

absl::Status verify_backup(const Caretaker::Plan& plan) {
  Child verification;
  CHASQUI_TRY(verification.start({plan.program, "backup", "verify", "--from", plan.backup_folder}));
  return verification.has_finished(true).status();
}

// Returns every check that failed.
absl::StatusOr<std::vector<absl::Status>> soak(const Settings& settings, const std::string& store,
                                               const std::string& folder, Report& report) {
  CHASQUI_ASSIGN(purged_at, add_users(settings, store, folder));
  // An operator schedules a purge through its interval. A server checks it at least every two minutes.
  const Clock::time_point purge_due =
      Clock::now() + std::chrono::seconds(settings.ramp_s) + Traffic::lead_time + settings.share_of_run(purge_share);
  Servers::Options options = settings.servers;
  options.limit_keys =
      absl::StrCat("scrub_bytes_per_s = ", settings.job_bytes_per_s(),
                   "\npurge_interval_ms = ", (purge_due - purged_at) / std::chrono::milliseconds(1), "\n");
  Servers servers(store + "/servers", options);
  CHASQUI_TRY(servers.start());
  Devices devices(settings.clients);
  CHASQUI_ASSIGN(groups, load_devices(folder, settings.population, servers, devices));
  CHASQUI_TRY(connect_devices(settings, devices));

  const Clock::time_point start = Clock::now() + Traffic::lead_time;
  const Caretaker::Plan plan{.program = options.program.empty() ? program_folder() + "/chasquid" : options.program,
                             .backup_folder = folder + "/backup",
                             .backup_bytes_per_s = settings.job_bytes_per_s(),
                             .eviction_interval = std::chrono::seconds(settings.eviction_s),
                             .traffic_start = start,
                             .scrub_at = start + settings.share_of_run(scrub_share),
                             .backup_at = start + settings.share_of_run(backup_share),
                             .purge_due = purge_due};
  Traffic traffic(settings.traffic, settings.population, groups, devices);
  traffic.start(start, Clock::time_point::max());
  devices.io().run_until(start);
  const Caretaker caretaker(servers, plan);
  Timeline timeline(settings.json ? stderr : stdout, servers, devices, traffic);
  std::vector<absl::Status> checks{run_traffic(settings, start, devices, traffic, caretaker, timeline)};
  const Caretaker::Status status = caretaker.status();
  timeline.add_summary(report);
  if (checks.front().ok()) checks.push_back(traffic.finish());
  report.insert({{"messages_accepted", traffic.counts().accepted},
                 {"deliveries_verified", traffic.counts().deliveries},
                 {"lost_connections", traffic.counts().lost_connections}});
  checks.push_back(check_refusals(devices.frames(), report));
  checks.push_back(check_memory(settings, status.rss_mib, report));
  checks.push_back(check_store(settings, status, report));
  if (status.backup_s) checks.push_back(verify_backup(plan));
  std::erase(checks, absl::OkStatus());
  return checks;
}

absl::Status run(const Settings& settings) {
  if (settings.servers.nodes > 3) {
    return absl::InvalidArgumentError(absl::StrCat("with --nodes ", settings.servers.nodes,
                                                   ", no node has all shards for the backup: use at most 3 nodes"));
  }
  Report report{{"bench", "soak"}};
  CHASQUI_TRY(check_setup(settings, report));
  report.insert({{"scheduled_per_s", settings.traffic.messages_per_s},
                 {"planned_minutes", settings.minutes},
                 {"job_mib_per_s", settings.job_bytes_per_s() / mib}});
  const TemporaryFolder folder(settings.folder);
  const std::string store = settings.store.empty() ? folder.path() + "/store" : settings.store;
  CHASQUI_TRY(prepare_history(settings, store));
  CHASQUI_TRY(check_space(folder.path(), settings.history_bytes(), "the backup", "--folder"));
  CHASQUI_ASSIGN(failures, soak(settings, store, folder.path(), report));
  report["valid"] = failures.empty();
  print_report(report, settings.json);
  if (failures.empty()) return absl::OkStatus();
  std::string all = "the run failed:";
  for (const absl::Status& failure : failures) absl::StrAppend(&all, "\n  ", failure.message());
  return absl::AbortedError(all);
}

}  // namespace
}  // namespace chasqui::bench::soak

int bench_soak(int argc, char** argv) {
  chasqui::bench::soak::Settings settings;
  settings.cold_page_cache = true;
  settings.ramp_s = 30;  // every 15 minutes, the devices ask for their receipts in the order in which they connected
  CLI::App app("Run the realistic load for a long time on a large store, through its maintenance jobs");
  using chasqui::bench::add_number;
  add_setup_options(app, settings);
  const auto add_fraction = [&app](const char* name, double& value, double min, double max, const char* help) {
    app.add_option(name, value, help)->check(CLI::Range(min, max))->capture_default_str();
  };
  add_number(app, "--rate", settings.traffic.messages_per_s, 10, 100'000, "Messages per second");
  add_fraction("--minutes", settings.minutes, 0.05, 1440, "Duration of the traffic, if the jobs have finished by then");
  add_fraction("--gib", settings.gib, 0.001, 10'000, "History in the store, in GiB per node");
  add_number(app, "--evict-seconds", settings.eviction_s, 1, 3600, "Time between evictions from the page cache");
  add_number(app, "--job-mib", settings.job_mib_per_s, 0, 10'000,
             "MiB/s for the scrub, the backup and the purge; 0 reads the history in a tenth of the run");
  add_fraction("--max-growth", settings.growth_percent_max, 0, 1000,
               "Percentage by which memory may grow from the middle third of the run to the last");
  CLI11_PARSE(app, argc, argv);
  const absl::Status status = chasqui::bench::soak::run(settings);
  if (!status.ok()) std::fprintf(stderr, "bench_soak: %s\n", std::string(status.message()).c_str());
  return status.ok() ? 0 : 1;
}
