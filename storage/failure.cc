#include "storage/failure.h"

#include <rocksdb/status.h>

#include <cerrno>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace chasqui::storage {

namespace {

absl::Status out_of_descriptors(const std::string& message) {
  return absl::UnavailableError(absl::StrCat(message, "; the store is intact: raise the limit of open files"));
}

}  // namespace

int exit_code(const absl::Status& status) {
  if (absl::IsInternal(status) || absl::IsDataLoss(status)) return exit_suspect;
  return absl::IsResourceExhausted(status) ? exit_no_room : 1;
}

absl::Status io_error(const std::string& what, const std::string& path, int error_number) {
  const std::string message = absl::StrCat(what, " ", path, ": ", std::generic_category().message(error_number));
  if (error_number == ENOSPC || error_number == EDQUOT) {
    return absl::ResourceExhaustedError(absl::StrCat(message, "; free up disk space, then restart"));
  }
  if (error_number == EMFILE || error_number == ENFILE) return out_of_descriptors(message);
  if (error_number == ENOENT) return absl::NotFoundError(message);
  if (error_number == EACCES || error_number == EPERM || error_number == EROFS || error_number == ELOOP ||
      error_number == ENOTDIR) {
    return absl::FailedPreconditionError(absl::StrCat(message,
                                                      "; the directory must be writable and contain only regular files "
                                                      "and directories owned by the user that runs the server"));
  }
  return absl::InternalError(message);
}

bool is_no_room(const rocksdb::Status& status) {
  // RocksDB knows only the number of a full disk: of a reached quota it keeps the system's words.
  static const std::string quota = std::generic_category().message(EDQUOT);
  return status.IsNoSpace() || status.subcode() == rocksdb::Status::kSpaceLimit ||
         (status.IsIOError() && status.ToString().find(quota) != std::string::npos);
}

absl::Status from_rocksdb(const std::string& what, const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  const std::string message = absl::StrCat(what, ": ", status.ToString());
  if (is_no_room(status)) {
    return absl::ResourceExhaustedError(absl::StrCat(message, "; free up disk space, then restart"));
  }
  if (status.IsIOError() && absl::StrContains(message, std::generic_category().message(EMFILE))) {
    return out_of_descriptors(message);  // the text for ENFILE contains that for EMFILE
  }
  if (status.IsCorruption()) return absl::DataLossError(message);
  return absl::InternalError(message);
}

}  // namespace chasqui::storage
