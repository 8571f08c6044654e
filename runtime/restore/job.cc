#include "runtime/restore/job.h"

#include <unistd.h>
#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "runtime/base/status_macros.h"

namespace chasqui::restore {

std::string format_time(std::int64_t ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

absl::StatusOr<backup::Repository> Job::open_history() const {
  CHASQUI_ASSIGN(root, backup::Repository::open(args.location));
  CHASQUI_ASSIGN(names, root.histories());
  if (names.empty())
    return absl::NotFoundError(
        absl::StrCat(args.location.url, " contains no backup: its folder histories/ is missing or empty"));
  if (names.size() == 1 && args.history.empty()) return root.open_history(names.front());
  if (std::ranges::binary_search(names, args.history)) return root.open_history(args.history);
  return absl::InvalidArgumentError(absl::StrCat("choose the backups of one cluster with --history: ",
                                                 absl::StrJoin(names, ", "), ". `chasqui backup list` describes them"));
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

absl::Status Job::for_each_shard(const char* step, ShardCount shards,
                                 const std::function<absl::Status(ShardId)>& work) {
  step_ = step;
  shards_ = shards.value;
  shards_done_ = 0;
  bytes_ = 0;
  std::atomic<std::uint32_t> next{0};
  absl::Status first_error;
  const auto run = [&] {
    for (std::uint32_t shard = next++; shard < shards.value; shard = next++) {
      const absl::Status status = work(ShardId(shard));
      ++shards_done_;
      show_progress();
      if (status.ok()) continue;
      next = shards.value;
      const std::lock_guard lock(mutex_);
      first_error.Update(status);
    }
  };
  std::vector<std::thread> threads(args.bytes_per_s == 0 ? 4 : 1);  // the number bounds the memory
  for (std::thread& thread : threads) thread = std::thread(run);
  for (std::thread& thread : threads) thread.join();
  clear_progress();
  return first_error;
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
  std::fputs(absl::StrCat(step_, ": ", shards_done_.load(), " of ", shards_, " shards, ", bytes_ >> 20, " MiB",
                          is_terminal ? "" : "\n")
                 .c_str(),
             stderr);
}

void Job::clear_progress() {
  if (std::exchange(is_progress_visible_, false)) std::fputs("\r\x1b[K", stderr);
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
  append("warnings", boost::json::string(warning));
  std::fprintf(stderr, "chasqui: warning: %s\n", warning.c_str());
}

void Job::report_gap(ShardId shard, const backup::SegmentName& gap) {
  if (const std::lock_guard lock(mutex_); !reported_gaps_.emplace(shard, gap.last).second) return;
  append("gaps", boost::json::object{{"shard", shard.value()}, {"first", gap.first}, {"last", gap.last}});
  warn(absl::StrCat("the archive of shard ", shard.value(), " has a gap from entry ", gap.first, " to ", gap.last,
                    ": its later messages need a later snapshot"));
}

}  // namespace chasqui::restore
