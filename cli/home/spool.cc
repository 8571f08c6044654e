#include "cli/home/spool.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "absl/strings/str_cat.h"

namespace chasqui::cli {
namespace {

constexpr std::uint64_t spooled_bytes_max = std::uint64_t{2} << 30;

absl::Status copy_to_new_file(int input, const std::string& path) {
  const Descriptor output(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!output.is_open()) return errno_status("cannot create", path);
  std::array<char, 65'536> chunk{};
  for (std::uint64_t total = 0; total <= spooled_bytes_max;) {
    const ssize_t count = ::read(input, chunk.data(), chunk.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return errno_status("cannot read", "the pipe");
    if (count == 0 && total == 0) return absl::InvalidArgumentError("the pipe is empty: nothing was sent");
    if (count == 0) return ::fsync(output.get()) == 0 ? sync_folder_of(path) : errno_status("cannot write", path);
    const auto size = static_cast<std::size_t>(count);
    if (absl::Status status = write_all(output.get(), {chunk.data(), size}, path); !status.ok()) return status;
    total += size;
  }
  return absl::InvalidArgumentError("the piped attachment exceeds the limit of 2 GiB: nothing was sent");
}

}  // namespace

Spool::~Spool() {
  std::error_code ignored;
  for (const std::string& directory : directories_) std::filesystem::remove_all(directory, ignored);
}

absl::StatusOr<std::string> Spool::add(const Home& home, int input, const std::string& name) {
  const std::string root = home.path("spool");
  if (!lock_.is_open()) {
    if (::mkdir(root.c_str(), 0700) != 0 && errno != EEXIST) return errno_status("cannot create", root);
    lock_ = Descriptor(::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock_.is_open() || ::flock(lock_.get(), LOCK_SH) != 0) return errno_status("cannot lock", root);
  }
  std::string directory = root + "/XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) return errno_status("cannot create", directory);
  directories_.push_back(directory);
  std::string path = absl::StrCat(directory, "/", name);
  absl::Status status = copy_to_new_file(input, path);
  status.Update(sync_folder_of(directory));
  status.Update(sync_folder_of(root));
  if (!status.ok()) return status;
  return path;
}

void Spool::clear(const Home& home) {
  const std::string root = home.path("spool");
  const Descriptor lock(::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock.is_open() || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) return;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(root, ignored))
    std::filesystem::remove_all(entry.path(), ignored);
}

}  // namespace chasqui::cli
