// Starts the maintenance jobs of a soak run, and confirms from the servers' own reports that they have finished.
#include "bench/soak/caretaker.h"

#include <fcntl.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::soak {
namespace {

double seconds_since(Caretaker::Clock::time_point time) {
  return std::chrono::duration<double>(Caretaker::Clock::now() - time).count();
}

// The kernel keeps dirty pages, so a file that is being written loses only its older part.
absl::Status evict(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0 && errno == ENOENT) return absl::OkStatus();  // the server has just deleted it
  const int error = descriptor < 0 ? errno : ::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
  if (descriptor >= 0) ::close(descriptor);
  if (error == 0) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("cannot evict ", path, " from the page cache: ", std::strerror(error)));
}

// Returns the files of the servers' databases. Each core node has a directory named "db" in its store.
absl::StatusOr<std::vector<std::filesystem::path>> database_files(Servers& servers) {
  std::vector<std::filesystem::path> files;
  for (std::size_t node = 0; node < servers.size(); ++node) {
    const std::string& data = servers.at(node).data_dir();
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry(data, error), end; !error && entry != end;
         entry.increment(error)) {
      const std::filesystem::path& path = entry->path();
      if (path.parent_path().filename() == "db") files.push_back(path);
      const std::string name = path.filename().string();
      const bool leads_to_database = name == "db" || name.starts_with("store");
      if (!leads_to_database) entry.disable_recursion_pending();  // such as the checkpoint of a backup
    }
    if (error) return absl::InternalError(absl::StrCat("cannot list ", data, ": ", error.message()));
  }
  return files;
}

}  // namespace

Caretaker::Caretaker(Servers& servers, Plan plan)
    : servers_(servers), plan_(std::move(plan)), thread_([this](const std::stop_token& stop) { run(stop); }) {}

Caretaker::Status Caretaker::status() const {
  const std::lock_guard lock(mutex_);
  return published_;
}

void Caretaker::run(const std::stop_token& stop) {
  while (!stop.stop_requested() && status_.failure.ok()) {
    const auto next = Clock::now() + std::chrono::seconds(1);
    status_.failure = look();
    {
      const std::lock_guard lock(mutex_);
      published_ = status_;
    }
    std::this_thread::sleep_until(next);
  }
}

absl::Status Caretaker::look() {
  CHASQUI_TRY(watch_purge());
  status_.rss_mib.push_back(static_cast<double>(servers_.rss_kib()) / 1024);
  if (const std::int64_t bytes = servers_.stat("compaction_pending_bytes"); bytes >= 0) {
    status_.compaction_pending_bytes = static_cast<std::uint64_t>(bytes);
  }
  CHASQUI_TRY(look_at_files());
  return status_.scrub_s ? advance_backup() : advance_scrub();
}

absl::Status Caretaker::look_at_files() {
  CHASQUI_ASSIGN(files, database_files(servers_));
  std::set<std::string> tables;
  status_.table_bytes = 0;
  for (const std::filesystem::path& file : files) {
    if (file.extension() != ".sst") continue;
    std::error_code deleted;
    const std::uintmax_t bytes = std::filesystem::file_size(file, deleted);
    if (deleted) continue;
    status_.table_bytes += bytes;
    tables.insert(file.string());
  }
  for (const std::string& table : tables_) {
    if (!tables.contains(table)) ++status_.tables_compacted;
  }
  tables_ = std::move(tables);
  if (!is_purge_due_) status_.tables_compacted_before_purge = status_.tables_compacted;

  if (Clock::now() < eviction_due_) return absl::OkStatus();
  eviction_due_ = Clock::now() + plan_.eviction_interval;
  for (const std::filesystem::path& file : files) CHASQUI_TRY(evict(file.string()));
  ++status_.evictions;
  return absl::OkStatus();
}

// These are the requests of `chasqui cluster verify`.
absl::Status Caretaker::advance_scrub() {
  if (Clock::now() < plan_.scrub_at) return absl::OkStatus();
  const std::string response = servers_.at(0).admin(scrub_start_ ? "verify-status" : "verify");
  if (!scrub_start_) {
    scrub_start_ = Clock::now();
    status_.events.emplace_back("scrub started");
  }
  boost::system::error_code error;
  const boost::json::value progress = boost::json::parse(response, error);
  const boost::json::value* done = progress.find_pointer("/done", error);
  const boost::json::value* problems = progress.find_pointer("/problem_count", error);
  if (done == nullptr || problems == nullptr || *problems != 0) {
    return absl::InternalError(absl::StrCat("the scrub failed: ", response));
  }
  if (*done != true) return absl::OkStatus();
  status_.scrub_s = seconds_since(*scrub_start_);
  status_.events.emplace_back("scrub finished");
  return absl::OkStatus();
}

absl::Status Caretaker::advance_backup() {
  if (status_.backup_s || Clock::now() < plan_.backup_at) return absl::OkStatus();
  if (!backup_start_) {
    backup_start_ = Clock::now();
    status_.events.emplace_back("backup started");
    return backup_.start({plan_.program, "backup", "create", "--data-dir", servers_.at(0).data_dir(), "--to",
                          plan_.backup_folder, "--rate", absl::StrCat(plan_.backup_bytes_per_s)});
  }
  CHASQUI_ASSIGN(has_finished, backup_.has_finished());
  if (!has_finished) return absl::OkStatus();
  status_.backup_s = seconds_since(*backup_start_);
  status_.events.emplace_back("backup finished");
  return absl::OkStatus();
}

// purge_age_ms is the time since the start of the last purge that has finished.
absl::Status Caretaker::watch_purge() {
  const std::int64_t age_ms = servers_.stat_max("purge_age_ms");
  if (age_ms < 0) {
    return absl::UnavailableError(absl::StrCat(
        "a server does not report its statistics. The log of node 1 ends with:\n", servers_.at(0).log_tail()));
  }
  if (Clock::now() >= plan_.purge_due && !std::exchange(is_purge_due_, true)) status_.events.emplace_back("purge due");
  const double age_s = static_cast<double>(age_ms) / 1000;
  if (status_.purge_s || age_s >= seconds_since(plan_.traffic_start)) return absl::OkStatus();
  status_.purge_s = age_s;
  status_.events.emplace_back("purge finished");
  return absl::OkStatus();
}

}  // namespace chasqui::bench::soak
