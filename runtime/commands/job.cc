#include "runtime/commands/job.h"

#include <unistd.h>
#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "net/clock.h"
#include "runtime/backup/object_operations.h"
#include "runtime/base/parallel.h"
#include "runtime/base/status_macros.h"

namespace chasqui::restore {
namespace {

// The latest history may be that of a rehearsal, or of a node that was started on an empty disk.
std::string summary_of(const std::string& name, const backup::Inventory& inventory) {
  const std::optional<std::int64_t> point_ms = backup::recovery_point(inventory, now().wall).time_ms;
  if (!point_ms || inventory.newest_complete() == nullptr) return "";
  const std::size_t nodes = inventory.members.size();
  return absl::StrCat(" (from ", format_time(inventory.backups.front().started_ms), " until ", format_time(*point_ms),
                      ", ", nodes == 0 ? "" : absl::StrCat(nodes, nodes == 1 ? " node, " : " nodes, "),
                      backup::leading_number(name) > 1 ? "began with a restore or a recovery)" : "began empty)");
}

}  // namespace

absl::StatusOr<backup::Repository> Job::open_root(backup::Location location) {
  location.patience.retry_budget = std::chrono::minutes(10);
  location.patience.on_retry = [this](std::string_view reason) {
    const auto time = std::chrono::steady_clock::now();
    const std::lock_guard lock(mutex_);
    if (time < next_retry_warning_) return;
    next_retry_warning_ = time + std::chrono::seconds(30);
    clear_progress();
    std::fprintf(stderr, "chasqui: %s; retrying\n", std::string(reason).c_str());
  };
  return backup::Repository::open(location);
}

absl::StatusOr<std::string> Job::choose_history(const backup::Repository& root) const {
  CHASQUI_ASSIGN(names, root.histories());
  if (names.empty())
    return absl::NotFoundError(
        absl::StrCat(args.location.url,
                     " contains no backup: its folder histories/ is missing or empty. If it has a history's folder, "
                     "restore with --history FOLDER --ignore-damage"));
  if (names.size() == 1 && args.history.empty()) return names.front();
  if (std::ranges::binary_search(names, args.history)) return args.history;
  // A history that cannot be read may be the right one.
  std::vector<std::string> usable;
  std::vector<std::string> described;
  for (const std::string& name : names) {
    const absl::StatusOr<backup::Repository> history = root.open_history(name);
    const absl::StatusOr<backup::Inventory> inventory =
        history.ok() ? backup::run_survey(*history, {}) : history.status();
    if (!inventory.ok() || inventory->newest_complete() != nullptr || !inventory->faults.empty())
      usable.push_back(name);
    described.push_back(inventory.ok() ? name + summary_of(name, *inventory) : name);
  }
  if (usable.size() == 1 && args.history.empty()) return usable.front();
  return absl::InvalidArgumentError(
      absl::StrCat("choose the backups of one cluster with --history: ", absl::StrJoin(described, ", "),
                   ". `chasqui backup list` describes them"));
}

absl::StatusOr<backup::Repository> Job::open_history() {
  CHASQUI_ASSIGN(root, open_root(args.location));
  CHASQUI_ASSIGN(name, choose_history(root));
  return root.open_history(name);
}

absl::StatusOr<backup::Backup> Job::choose_backup(const std::vector<backup::Backup>& backups) {
  for (auto backup = backups.rbegin(); backup != backups.rend(); ++backup) {
    if (args.backup != 0 && backup->id != args.backup) continue;
    if (backup->is_complete) return *backup;
    warn(absl::StrCat("backup ", backup->id, " of ", format_time(backup->started_ms), " is incomplete"));
  }
  return absl::NotFoundError(absl::StrCat("there is no complete backup",
                                          args.backup == 0 ? "" : absl::StrCat(" ", args.backup),
                                          ": see `chasqui backup list`"));
}

absl::Status Job::for_each_shard(const char* step, const std::vector<ShardId>& shards,
                                 const std::function<absl::Status(ShardId)>& work) {
  begin_step(step);
  shards_ = static_cast<std::uint32_t>(shards.size());
  // The number of threads bounds the memory.
  absl::Status first_error = for_each_in_parallel(shards.size(), args.bytes_per_s == 0 ? 4 : 1, [&](std::size_t i) {
    absl::Status status = work(shards[i]);
    ++shards_done_;
    show_progress();
    return status;
  });
  clear_progress();
  return first_error;
}

void Job::begin_step(const char* step) {
  const std::lock_guard lock(mutex_);
  clear_progress();
  step_ = step;
  shards_ = 0;
  shards_done_ = 0;
  bytes_ = 0;
}

backup::Progress Job::progress() {
  return [this](std::uint64_t bytes) {
    bytes_ += bytes;
    show_progress();
    if (args.bytes_per_s > 0)
      std::this_thread::sleep_for(std::chrono::microseconds(bytes * 1'000'000 / args.bytes_per_s));
    return absl::OkStatus();
  };
}

void Job::show_progress() {
  static const bool is_terminal = ::isatty(STDERR_FILENO) == 1;
  const std::lock_guard lock(mutex_);
  const auto time = std::chrono::steady_clock::now();
  if (time - shown_at_ < std::chrono::milliseconds(is_terminal ? 200 : 10'000)) return;
  shown_at_ = time;
  clear_progress();
  is_progress_visible_ = is_terminal;
  const std::string shards = shards_ == 0 ? "" : absl::StrCat(shards_done_.load(), " of ", shards_, " shards, ");
  std::fputs(absl::StrCat(step_, ": ", shards, bytes_ >> 20, " MiB", is_terminal ? "" : "\n").c_str(), stderr);
}

void Job::clear_progress() {
  if (std::exchange(is_progress_visible_, false)) std::fputs("\r\x1b[K", stderr);
}

void Job::notice(const std::string& line) {
  const std::lock_guard lock(mutex_);
  clear_progress();
  std::fprintf(stderr, "chasqui: %s\n", line.c_str());
}

void Job::print(const std::string& line) {
  const std::lock_guard lock(mutex_);
  clear_progress();
  if (!args.json) std::puts(line.c_str());
  std::fflush(stdout);
}

void Job::append(const char* list, boost::json::value value) {
  constexpr std::size_t listed_max = 10'000;
  const std::lock_guard lock(mutex_);
  clear_progress();
  boost::json::array& values = result.emplace(list, boost::json::array()).first->value().as_array();
  if (values.size() < listed_max) values.push_back(std::move(value));
}

void Job::warn(const std::string& warning) {
  if (const std::lock_guard lock(mutex_); !warnings_.insert(warning).second) return;
  append("warnings", boost::json::string(warning));
  std::fprintf(stderr, "chasqui: warning: %s\n", warning.c_str());
}

void Job::report_gap(ShardId shard, backup::IndexRange gap) {
  if (const std::lock_guard lock(mutex_); !reported_gaps_.emplace(shard, gap.last).second) return;
  append("gaps", boost::json::object{{"shard", shard.value()}, {"first", gap.first}, {"last", gap.last}});
  warn(absl::StrCat("the archive of shard ", shard.value(), " has a gap from entry ", gap.first, " to ", gap.last,
                    ": its later messages need a later snapshot"));
}

void Job::report_point(const backup::RecoveryPoint& point, const char* indent, boost::json::object& object) {
  backup::add_json(point, object);
  print(absl::StrCat(indent, "recovery point: ",
                     point.time_ms ? format_time(*point.time_ms) : "none; nothing can be restored completely"));
  for (const std::string& problem : backup::describe(point.holdbacks)) warn(problem);
}

}  // namespace chasqui::restore
