// What the backup commands share: their arguments, their progress and their report.
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <chrono>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/now.h"
#include "runtime/backup/catalog.h"
#include "runtime/restore/commands.h"

namespace chasqui::restore {

struct Arguments {
  backup::Location location;
  std::string history;
  std::vector<std::string> data_dirs;
  std::vector<std::string> configs;
  std::uint64_t backup = 0;
  std::string at;
  std::uint64_t keep_days = 0;
  std::uint64_t bytes_per_s = 0;  // 0: unlimited
  std::uint64_t threads = 0;
  bool json = false;
  bool is_dry_run = false;
  bool skips_deletions = false;
  bool ignores_damage = false;
  bool ignores_backup = false;
  bool are_lost_nodes_stopped = false;
  LoadConfig load_config;
};

[[nodiscard]] std::string format_time(std::int64_t ms);

class Job {
 public:
  explicit Job(Arguments arguments) : args(std::move(arguments)) {}

  // The history in `args.location`. If there are several, `args.history` must name one.
  [[nodiscard]] absl::StatusOr<backup::Repository> open_history() const;
  // `args.backup`, or else the newest complete backup.
  [[nodiscard]] absl::StatusOr<backup::Backup> choose_backup(const std::vector<backup::Backup>& backups);
  // Runs `work` for each shard on a few threads, and stops at the first error. Progress goes to stderr.
  [[nodiscard]] absl::Status for_each_shard(const char* step, ShardCount shards,
                                            const std::function<absl::Status(ShardId)>& work);
  [[nodiscard]] backup::Progress progress();

  // These three are thread-safe.
  void print(const std::string& line);  // unless the output is JSON
  void warn(const std::string& warning);
  void report_gap(ShardId shard, const backup::SegmentName& gap);

  const Arguments args;
  boost::json::object result;  // printed for --json

 private:
  void show_progress();
  void clear_progress();
  void append(const char* list, boost::json::value value);

  std::mutex mutex_;
  std::set<std::pair<ShardId, std::uint64_t>> reported_gaps_;
  const char* step_ = "";
  std::uint32_t shards_ = 0;
  std::atomic<std::uint32_t> shards_done_{0};
  std::atomic<std::uint64_t> bytes_{0};
  std::chrono::steady_clock::time_point shown_at_ = std::chrono::steady_clock::now();
  bool is_progress_visible_ = false;
};

[[nodiscard]] absl::Status run_create(Job& job);
[[nodiscard]] absl::Status run_list(Job& job);
[[nodiscard]] absl::Status run_verify(Job& job);
[[nodiscard]] absl::Status run_prune(Job& job);
[[nodiscard]] absl::Status run_restore(Job& job);
[[nodiscard]] absl::Status run_recover(Job& job);
[[nodiscard]] absl::Status run_set_threads(Job& job);

}  // namespace chasqui::restore
