#include "runtime/commands/recovery_swap.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/commands/takeover.h"
#include "runtime/operations/store_layout.h"
#include "storage/durable_file.h"

namespace chasqui::restore {
namespace {

constexpr const char* swap_file = "SWAP";  // in a complete work directory: the name of the folder for the old stores

// It has the number of survivors, so that a command which leaves one out does not recognize the swap as its own.
std::string swap_advice(const Job& job) {
  const std::size_t survivors = job.args.data_dirs.size();
  return absl::StrCat("a recovery was interrupted: to finish it, run the same `chasqui cluster recover` command again",
                      survivors > 1 ? absl::StrCat(", with all ", survivors, " data directories") : "");
}

bool is_being_swapped(const Job& job, const std::string& data_dir) {
  return check_not_incomplete(data_dir).message() == swap_advice(job);
}

absl::StatusOr<std::string> read_pending_swap(const std::string& data_dir) {
  return storage::read_file(recovery_work_dir(data_dir) + "/" + swap_file, 256);
}

// A name that the work directory still has is not swapped yet, so this continues from any step.
absl::Status swap_directory(Job& job, const std::string& data_dir) {
  namespace fs = std::filesystem;
  const absl::StatusOr<std::string> kept = read_pending_swap(data_dir);
  if (absl::IsNotFound(kept.status())) return absl::OkStatus();
  CHASQUI_TRY(kept.status());
  const std::string work = recovery_work_dir(data_dir);
  const std::string old = data_dir + "/" + *kept;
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
  CHASQUI_TRY(storage::sync_directory(data_dir));
  fs::remove_all(work);
  job.print(absl::StrCat("the old stores are in ", old, ": delete it once the cluster works"));
  return absl::OkStatus();
}

absl::Status unlock_directory(const Job& job, const std::string& data_dir) {
  if (!is_being_swapped(job, data_dir)) return absl::OkStatus();
  std::filesystem::remove(data_dir + "/" + incomplete_file);
  return storage::sync_directory(data_dir);
}

}  // namespace

std::string recovery_work_dir(const std::string& data_dir) {
  return data_dir + "/recovering";
}

absl::Status begin_swap(const Job& job, HistoryEpoch old_epoch) {
  const std::string kept = absl::StrCat("before-recovery-", old_epoch.value());
  for (const std::string& data_dir : job.args.data_dirs)
    CHASQUI_TRY(storage::write_file(recovery_work_dir(data_dir), swap_file, kept));
  for (const std::string& data_dir : job.args.data_dirs)
    CHASQUI_TRY(storage::write_file(data_dir, incomplete_file, swap_advice(job)));
  return absl::OkStatus();
}

absl::Status finish_swap(Job& job) {
  for (const std::string& data_dir : job.args.data_dirs) CHASQUI_TRY(swap_directory(job, data_dir));
  Takeover::forget_attempt(job.args.data_dirs);
  for (const std::string& data_dir : job.args.data_dirs) CHASQUI_TRY(unlock_directory(job, data_dir));
  job.print("recovered: start the survivors, then add nodes with `chasqui cluster invite`");
  return absl::OkStatus();
}

absl::StatusOr<bool> resume_swap(Job& job) {
  const std::vector<std::string>& data_dirs = job.args.data_dirs;
  if (std::ranges::none_of(data_dirs, std::bind_front(&is_being_swapped, std::cref(job)))) return false;
  const auto may_have_served = [&job](const std::string& one) {
    return !is_being_swapped(job, one) && read_pending_swap(one).ok();
  };
  if (std::ranges::any_of(data_dirs, may_have_served)) {  // Nothing is moved until all are locked, so start over.
    for (const std::string& data_dir : data_dirs) CHASQUI_TRY(unlock_directory(job, data_dir));
    return false;
  }
  job.result["resumed"] = true;
  job.print("resuming the interrupted recovery");
  CHASQUI_TRY(finish_swap(job));
  return true;
}

}  // namespace chasqui::restore
