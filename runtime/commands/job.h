// What the backup commands share: their arguments, their progress and their report.
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <chrono>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/now.h"
#include "runtime/backup/catalog.h"
#include "runtime/backup/holdback_text.h"
#include "runtime/commands/commands.h"

namespace chasqui::restore {

struct Arguments {
  backup::Location location;
  std::string history;
  std::vector<std::string> data_dirs;
  std::vector<std::string> configs;
  std::uint64_t backup = 0;
  std::string at;
  std::string parallel;                  // the location through which the nodes exchange data
  std::vector<std::uint64_t> survivors;  // of a recovery in which each runs its own command; ascending
  std::uint64_t nodes = 0;               // of a parallel restore; 0: those in cluster.peers
  std::string address;                   // these three: of a node that is restored without a list of peers
  std::string zone;
  std::string region;
  std::uint64_t keep_days = 0;
  std::uint64_t bytes_per_s = 0;  // 0: unlimited
  std::uint64_t threads = 0;
  bool json = false;
  bool is_dry_run = false;
  bool skips_deletions = false;
  bool ignores_damage = false;
  bool ignores_backup = false;
  bool starts_new_archive = false;
  bool are_lost_nodes_stopped = false;
  bool discards_running_nodes = false;
  bool allows_second_cluster = false;
  bool is_rehearsal = false;
  LoadConfig config_loader;

  [[nodiscard]] absl::StatusOr<Config> load_config(const std::string& file, const std::string& data_dir = "") const {
    return config_loader(file, data_dir);
  }
};

using backup::format_time;

class Job {
 public:
  explicit Job(Arguments arguments) : args(std::move(arguments)) {}

  // It retries the errors of an S3 store for minutes, and warns meanwhile.
  [[nodiscard]] absl::StatusOr<backup::Repository> open_root(backup::Location location);
  // The history in `root`. If several have a complete backup, `args.history` must name one.
  [[nodiscard]] absl::StatusOr<std::string> choose_history(const backup::Repository& root) const;
  [[nodiscard]] absl::StatusOr<backup::Repository> open_history();  // in `args.location`
  // `args.backup`, or else the newest complete backup.
  [[nodiscard]] absl::StatusOr<backup::Backup> choose_backup(const std::vector<backup::Backup>& backups);
  // Runs `work` for each shard on a few threads, and stops at the first error. Progress goes to stderr.
  [[nodiscard]] absl::Status for_each_shard(const char* step, const std::vector<ShardId>& shards,
                                            const std::function<absl::Status(ShardId)>& work);
  void begin_step(const char* step);  // for work that is not divided by shard
  [[nodiscard]] backup::Progress progress();

  // These four are thread-safe.
  void notice(const std::string& line);   // on stderr
  void print(const std::string& line);    // unless the output is JSON
  void warn(const std::string& warning);  // once for each text
  void report_gap(ShardId shard, backup::IndexRange gap);

  // Prints the recovery point, warns of its holdbacks, and adds both to `object`.
  void report_point(const backup::RecoveryPoint& point, const char* indent, boost::json::object& object);

  const Arguments args;
  boost::json::object result;  // printed for --json

 private:
  void show_progress();
  void clear_progress();
  void append(const char* list, boost::json::value value);

  std::mutex mutex_;
  std::set<std::pair<ShardId, std::uint64_t>> reported_gaps_;
  std::set<std::string> warnings_;
  const char* step_ = "";
  std::uint32_t shards_ = 0;
  std::atomic<std::uint32_t> shards_done_{0};
  std::atomic<std::uint64_t> bytes_{0};
  std::chrono::steady_clock::time_point shown_at_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point next_retry_warning_;
  bool is_progress_visible_ = false;
};

[[nodiscard]] absl::Status run_create(Job& job);
[[nodiscard]] absl::Status run_list(Job& job);
[[nodiscard]] absl::Status run_verify(Job& job);
[[nodiscard]] absl::Status run_prune(Job& job);
[[nodiscard]] absl::Status run_restore(Job& job);
[[nodiscard]] absl::Status run_recover(Job& job);
[[nodiscard]] absl::Status run_advise(Job& job);
[[nodiscard]] absl::Status run_set_threads(Job& job);

}  // namespace chasqui::restore
