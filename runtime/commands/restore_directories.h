// The data directories that a restore fills. While it runs, the file INCOMPLETE keeps a server from starting on them.
//
// If the restore is interrupted or cannot reach the backup, they keep the attachments and the downloads, and the same
// command continues with those. Everything else is built again, because the last steps cannot be repeated on their own
// result. After any other failure, they are left empty.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/durable_file.h"

namespace chasqui::restore {

class RestoreDirectories {
 public:
  // FailedPrecondition unless the directory is absent, empty, or left by an unfinished restore.
  [[nodiscard]] static absl::Status check(const std::string& directory);

  // The history that an unfinished restore has been reading into the directory, or "".
  [[nodiscard]] static std::string unfinished_history(const std::string& directory);

  // `request` identifies the restore point and the new cluster.
  RestoreDirectories(std::vector<std::string> directories, const std::string& history, const std::string& request);

  // Whether an earlier attempt at the same restore has left something to continue with.
  [[nodiscard]] bool resumes() const;
  [[nodiscard]] absl::Status begin();
  [[nodiscard]] std::string downloads() const { return directories_.front() + "/downloads"; }
  // Takes the result of the restore, and returns the result of the command.
  [[nodiscard]] absl::Status end(const absl::Status& status);

 private:
  const std::vector<std::string> directories_;
  const std::string advice_;  // the contents of INCOMPLETE
  std::vector<storage::Fd> locks_;
};

}  // namespace chasqui::restore
