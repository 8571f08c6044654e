#include "runtime/media/folder_probe.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>

#include "runtime/base/status_macros.h"
#include "storage/durable_file.h"
#include "storage/failure.h"

namespace chasqui {
namespace {

absl::Status check_folder_access(const std::string& folder) {
  return ::access(folder.c_str(), R_OK | W_OK | X_OK) == 0 ? absl::OkStatus()
                                                           : storage::io_error("cannot write to", folder, errno);
}

absl::Status write_probe_file(const std::string& folder) {
  const absl::Status status = storage::write_file(folder, "probe", "probe\n");
  ::unlink((folder + "/probe").c_str());
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;
}

}  // namespace

absl::Status probe_folders(const FileStore& files, bool is_thorough) {
  const std::string uploads = std::filesystem::path(files.pulled).parent_path();
  const std::string& blobs = files.blobs->directory();
  for (const std::string& folder : {uploads, files.pulled, blobs}) CHASQUI_TRY(check_folder_access(folder));
  std::error_code error;
  for (std::filesystem::directory_iterator entry(blobs, error), end; !error && entry != end; entry.increment(error)) {
    // A mount point also has lost+found, which belongs to root.
    if (entry->path().filename().native().size() == 2) CHASQUI_TRY(check_folder_access(entry->path()));
  }
  if (!is_thorough) return absl::OkStatus();
  CHASQUI_TRY(write_probe_file(uploads));
  return write_probe_file(blobs);
}

}  // namespace chasqui
