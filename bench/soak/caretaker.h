// Does an operator's work during a soak run, and watches the servers once a second.
//
// It starts a scrub and then a backup, waits for the purge that the servers' configuration schedules, and evicts the
// store from the page cache. It has a thread of its own, because these calls block and would delay the load generator.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "bench/harness/child.h"
#include "bench/harness/servers.h"

namespace chasqui::bench::soak {

class Caretaker {
 public:
  using Clock = std::chrono::steady_clock;

  struct Plan {
    std::string program;  // chasquid
    std::string backup_folder;
    std::uint64_t backup_bytes_per_s = 0;
    std::chrono::seconds eviction_interval{};
    Clock::time_point traffic_start;  // a purge that began earlier does not count
    Clock::time_point scrub_at;
    Clock::time_point backup_at;  // or when the scrub has finished
    Clock::time_point purge_due;
  };
  struct Status {
    std::vector<double> rss_mib;  // of all nodes, one value per second
    std::uint64_t table_bytes = 0;
    std::optional<std::uint64_t> compaction_pending_bytes;  // older servers do not report it
    std::uint64_t tables_compacted = 0;                     // only a compaction deletes a table file
    std::uint64_t tables_compacted_before_purge = 0;
    std::uint64_t evictions = 0;
    // How long each job took. A value means that the job has finished successfully.
    std::optional<double> scrub_s;
    std::optional<double> backup_s;
    std::optional<double> purge_s;
    std::vector<std::string> events;  // at most two for each job
    absl::Status failure;             // ends all work

    [[nodiscard]] bool are_jobs_done() const { return scrub_s && backup_s && purge_s; }
  };

  // `servers` must outlive it. The destructor stops the thread and a running backup.
  Caretaker(Servers& servers, Plan plan);

  [[nodiscard]] Status status() const;

 private:
  void run(const std::stop_token& stop);
  [[nodiscard]] absl::Status look();
  [[nodiscard]] absl::Status look_at_files();
  [[nodiscard]] absl::Status advance_scrub();
  [[nodiscard]] absl::Status advance_backup();
  [[nodiscard]] absl::Status watch_purge();

  Servers& servers_;
  const Plan plan_;
  mutable std::mutex mutex_;
  Status published_;  // guarded by mutex_; the following members belong to the thread
  Status status_;
  std::set<std::string> tables_;
  Clock::time_point eviction_due_;
  std::optional<Clock::time_point> scrub_start_;
  std::optional<Clock::time_point> backup_start_;
  bool is_purge_due_ = false;
  Child backup_;
  std::jthread thread_;
};

}  // namespace chasqui::bench::soak
