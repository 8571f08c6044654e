#include "cli/admin/pending_links.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <system_error>

#include "cli/home/file.h"

namespace chasqui::cli {

absl::Status PendingLinks::add(const std::string& username) const {
  // The home may not exist yet, and must be private. A failure here makes open() fail.
  std::error_code ignored;
  std::filesystem::create_directories(folder_.parent_path().parent_path(), ignored);
  for (const std::filesystem::path& folder : {folder_.parent_path(), folder_}) (void)::mkdir(folder.c_str(), 0700);
  const std::string path = folder_ / username;
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  return file.is_open() ? absl::OkStatus() : errno_status("create", path);
}

bool PendingLinks::contains(const std::string& username) const {
  std::error_code ignored;
  return std::filesystem::exists(folder_ / username, ignored);
}

void PendingLinks::remove(const std::string& username) const {
  std::error_code ignored;
  std::filesystem::remove(folder_ / username, ignored);
}

void PendingLinks::tidy() const {
  std::error_code not_empty;
  std::filesystem::remove(folder_, not_empty);
}

}  // namespace chasqui::cli
