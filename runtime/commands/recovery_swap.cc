#include "runtime/commands/recovery_swap.h"

#include <filesystem>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/commands/takeover.h"
#include "runtime/operations/store_layout.h"
#include "storage/durable_file.h"

namespace chasqui::restore {
namespace {

namespace fs = std::filesystem;

constexpr const char* prepared_file = "PREPARED";
constexpr const char* swap_file = "SWAP";  // an exchange::Summary, whose highest_epoch is the old epoch
constexpr std::uint64_t swap_bytes_max = 16 << 20;
constexpr const char* advice_begin =
    "a recovery has not finished: to finish it, run the same `chasqui cluster recover` command again";

// It has the number of data directories, so that a command which leaves one out does not take the swap for its own.
std::string lock_advice(const Job& job) {
  const std::size_t directories = job.args.data_dirs.size();
  return absl::StrCat(advice_begin,
                      directories > 1 ? absl::StrCat(", with all ", directories, " data directories") : "");
}

bool is_swapping(const std::string& data_dir) {
  return is_locked_for_recovery(data_dir) && fs::exists(recovery_work_dir(data_dir) + "/" + swap_file);
}

// A name that the run's directory still has is not swapped yet, so this continues from any step.
absl::Status swap_directory(Job& job, const std::string& data_dir, const exchange::Summary& result) {
  const std::string work = run_directory(data_dir, result.run());
  const std::string old = absl::StrCat(data_dir, "/before-recovery-", result.highest_epoch());
  CHASQUI_TRY(storage::make_directory(old));
  if (fs::exists(data_dir + "/GENERATIONS")) fs::rename(data_dir + "/GENERATIONS", old + "/GENERATIONS");
  std::vector<std::string> names{"/CLUSTER", "/IDENTITY"};
  for (std::size_t place = 0; place < nodes_per_process_max; ++place) names.push_back(store_directory_in("", place));
  for (const std::string& name : names) {
    if (!fs::exists(work + name)) continue;
    if (fs::exists(data_dir + name)) fs::rename(data_dir + name, old + name);
    fs::rename(work + name, data_dir + name);
  }
  CHASQUI_TRY(storage::sync_directory(old));
  CHASQUI_TRY(storage::sync_directory(work));
  CHASQUI_TRY(storage::sync_directory(data_dir));
  job.print(absl::StrCat("the old stores are in ", old, ": delete that folder once the cluster works"));
  return absl::OkStatus();
}

}  // namespace

std::string recovery_work_dir(const std::string& data_dir) {
  return data_dir + "/recovering";
}

std::string run_directory(const std::string& data_dir, std::uint64_t run) {
  return absl::StrCat(recovery_work_dir(data_dir), "/", run);
}

bool is_locked_for_recovery(const std::string& data_dir) {
  return std::string(check_not_incomplete(data_dir).message()).starts_with(advice_begin);
}

absl::Status check_can_recover(const std::string& data_dir) {
  return is_locked_for_recovery(data_dir) && !is_swapping(data_dir) ? absl::OkStatus() : check_not_incomplete(data_dir);
}

// Without the lock, a server may have changed the old stores since they were prepared.
void remove_unprepared_runs(const std::string& data_dir) {
  const bool is_locked = is_locked_for_recovery(data_dir);
  std::error_code missing;
  for (const fs::directory_entry& entry : fs::directory_iterator(recovery_work_dir(data_dir), missing)) {
    if (entry.path().filename() != local_exchange_name && !(is_locked && fs::exists(entry.path() / prepared_file)))
      fs::remove_all(entry.path());
  }
}

absl::Status mark_prepared(const Job& job, const std::string& data_dir, std::uint64_t run) {
  CHASQUI_TRY(storage::sync_directory(recovery_work_dir(data_dir)));
  CHASQUI_TRY(storage::write_file(data_dir, incomplete_file, lock_advice(job)));
  return storage::write_file(run_directory(data_dir, run), prepared_file, "");
}

bool is_prepared(const std::string& data_dir, std::uint64_t run) {
  return is_locked_for_recovery(data_dir) && fs::exists(run_directory(data_dir, run) + "/" + prepared_file);
}

absl::StatusOr<std::optional<exchange::Summary>> find_swap(const Job& job) {
  for (const std::string& data_dir : job.args.data_dirs) {
    if (!is_swapping(data_dir)) continue;
    if (absl::Status lock = check_not_incomplete(data_dir); lock.message() != lock_advice(job)) return lock;
    const std::string path = recovery_work_dir(data_dir) + "/" + swap_file;
    CHASQUI_ASSIGN(bytes, storage::read_file(path, swap_bytes_max));
    exchange::Summary result;
    if (!result.ParseFromString(bytes)) return absl::DataLossError(path + " is damaged");
    return result;
  }
  return std::nullopt;
}

absl::Status swap_stores(Job& job, const exchange::Summary& result) {
  for (const std::string& data_dir : job.args.data_dirs) {  // One without the lock is complete, and may be serving.
    if (!is_locked_for_recovery(data_dir)) continue;
    CHASQUI_TRY(storage::write_file(recovery_work_dir(data_dir), swap_file, result.SerializeAsString()));
  }
  for (const std::string& data_dir : job.args.data_dirs) {
    if (is_locked_for_recovery(data_dir)) CHASQUI_TRY(swap_directory(job, data_dir, result));
  }
  return absl::OkStatus();
}

absl::Status end_swap(const Job& job) {
  Takeover::forget_attempt(job.args.data_dirs);
  for (const std::string& data_dir : job.args.data_dirs) {
    if (is_locked_for_recovery(data_dir)) fs::remove(data_dir + "/" + incomplete_file);
    CHASQUI_TRY(storage::sync_directory(data_dir));
    fs::remove_all(recovery_work_dir(data_dir));
  }
  return absl::OkStatus();
}

}  // namespace chasqui::restore
