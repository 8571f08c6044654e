#include "runtime/commands/restore_directories.h"

#include <fcntl.h>
#include <sys/file.h>
#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "runtime/backup/binding.h"
#include "runtime/base/status_macros.h"
#include "runtime/commands/new_store.h"
#include "runtime/operations/store_layout.h"

namespace chasqui::restore {
namespace {

namespace fs = std::filesystem;

// Other commands write INCOMPLETE too, into directories whose contents must never be removed.
constexpr const char* unfinished_restore = "the restore into this data directory has not finished";
constexpr absl::string_view history_label = " of history ";

// A mount point is empty even though it has lost+found. So is a directory whose restore was killed while it wrote
// INCOMPLETE. The node's key is never removed, because the other nodes of a restore may already know it.
std::vector<fs::path> contents_of(const std::string& directory) {
  std::vector<fs::path> paths;
  if (!fs::exists(directory)) return paths;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory)) {
    const std::string name = entry.path().filename();
    const bool is_key = name.starts_with("peer.key") || name.starts_with("peer.pem");
    if (name != "lost+found" && !is_key && name != absl::StrCat(incomplete_file, ".new")) paths.push_back(entry.path());
  }
  return paths;
}

std::string advice_in(const std::string& directory) {
  return std::string(check_not_incomplete(directory).message());
}

// INCOMPLETE stays, so that an interruption leaves the directory marked.
void clear(const std::string& directory, bool keeps_progress) {
  for (const fs::path& path : contents_of(directory)) {
    const bool is_progress = path.filename() == "files" || path.filename() == "downloads";
    if (path.filename() != incomplete_file && !(keeps_progress && is_progress)) fs::remove_all(path);
  }
}

}  // namespace

absl::Status RestoreDirectories::check(const std::string& directory) {
  if (contents_of(directory).empty() || advice_in(directory).starts_with(unfinished_restore)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(directory, " is not empty: restore into a new directory"));
}

std::string RestoreDirectories::unfinished_history(const std::string& directory) {
  const std::string advice = advice_in(directory);
  const std::size_t label = advice.find(history_label.data());
  if (!advice.starts_with(unfinished_restore) || label == std::string::npos) return "";
  const std::size_t name = label + history_label.size();
  return advice.substr(name, advice.find(')', name) - name);
}

RestoreDirectories::RestoreDirectories(std::vector<std::string> directories, const std::string& history,
                                       const std::string& request)
    : directories_(std::move(directories)),
      advice_(absl::StrCat(unfinished_restore, ": run the same command again to resume it (restore ",
                           absl::Hex(xxh3_64(request)), history_label, history, ")")) {}

bool RestoreDirectories::resumes() const {
  return std::ranges::any_of(directories_, [this](const std::string& path) { return advice_in(path) == advice_; });
}

absl::Status RestoreDirectories::begin() {
  for (const std::string& directory : directories_) {
    CHASQUI_TRY(storage::make_directory(directory));
    const storage::Fd& lock = locks_.emplace_back(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
      return absl::FailedPreconditionError(absl::StrCat("another restore is writing to ", directory, ": wait for it"));
    CHASQUI_TRY(check(directory));
    clear(directory, advice_in(directory) == advice_);
    CHASQUI_TRY(storage::write_file(directory, incomplete_file, advice_));
  }
  return absl::OkStatus();
}

absl::Status RestoreDirectories::end(const absl::Status& status) {
  const bool can_resume = absl::IsUnavailable(status) || absl::IsPermissionDenied(status);
  if (can_resume) {
    for (const std::string& directory : directories_) clear(directory, true);
    return {status.code(), absl::StrCat(status.message(), ". Run the same command again to resume the restore")};
  }
  fs::remove_all(downloads());
  for (const std::string& directory : directories_) {
    if (!status.ok()) {
      clear(directory, false);
      continue;
    }
    CHASQUI_TRY(backup::write_binding(directory, {}));  // the new history may start in any destination
    adopt_owner(directory);
  }
  for (const std::string& directory : directories_) {
    fs::remove(directory + "/" + incomplete_file);
    CHASQUI_TRY(storage::sync_directory(directory));
  }
  return status;
}

}  // namespace chasqui::restore
