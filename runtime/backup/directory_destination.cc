#include "runtime/backup/directory_destination.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <thread>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/durable_file.h"
#include "storage/failure.h"
#include "storage/format.h"

namespace chasqui::backup {
namespace {

class DirectoryDestination final : public Destination {
 public:
  DirectoryDestination(const std::string& root, bool is_patient) : root_(root + "/"), is_patient_(is_patient) {}

  absl::Status put(const std::string& name, const std::string& bytes, const std::string& required) override {
    CHASQUI_ASSIGN(root, open_root(required));
    struct statvfs space{};
    struct stat owner{};
    if (::fstatvfs(root.get(), &space) != 0 || ::fstat(root.get(), &owner) != 0) return unreachable(errno);
    // Twice the reserve at which a server rejects messages (R17), in case it shares this disk.
    if (space.f_bavail * space.f_frsize <
        std::min<std::uint64_t>(space.f_blocks * space.f_frsize / 10, std::uint64_t{2} << 30)) {
      return absl::ResourceExhaustedError(
          absl::StrCat("the disk of ", root_, " is almost full: prune old backups or add space"));
    }
    const std::filesystem::path path(name);
    CHASQUI_ASSIGN(folder, make_folders(std::move(root), path.parent_path(), owner));
    const std::string temporary = ".partial-" + absl::BytesToHexString(storage::random_store_id());
    const storage::Fd file(::openat(folder.get(), temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!file) return write_error("cannot create", name);
    absl::Status status = storage::write_all(file.get(), bytes, root_ + name);
    if (status.ok()) status = adopt(file, name, owner);
    if (status.ok() && (::fsync(file.get()) != 0 ||
                        ::renameat(folder.get(), temporary.c_str(), folder.get(), path.filename().c_str()) != 0 ||
                        ::fsync(folder.get()) != 0)) {
      status = write_error("cannot write", name);
    }
    if (!status.ok()) ::unlinkat(folder.get(), temporary.c_str(), 0);
    return status;
  }

  absl::StatusOr<std::string> get(const std::string& name, const std::string& required) override {
    return read(name, 0, std::nullopt, required);
  }

  absl::StatusOr<std::string> get_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes,
                                        const std::string& required) override {
    return read(name, offset, bytes, required);
  }

  absl::StatusOr<std::vector<std::string>> list(const std::string& folder, const std::string& required) override {
    CHASQUI_ASSIGN(root, open_root(required));
    std::vector<std::string> names;
    CHASQUI_TRY(add_names(root, folder, "", names));
    CHASQUI_TRY(check(root, required));
    if (is_patient_ && folder == histories_folder && !names.empty()) has_seen_histories_ = true;
    std::ranges::sort(names);
    return names;
  }

  absl::Status remove(const std::string& name, const std::string& required) override {
    CHASQUI_ASSIGN(root, open_root(required));
    if (::unlinkat(root.get(), name.c_str(), 0) != 0 && errno != ENOENT) return write_error("cannot remove", name);
    std::string folder = name;
    for (bool is_empty = true; is_empty && folder.find('/') != std::string::npos;) {
      folder.resize(folder.rfind('/'));
      is_empty = ::unlinkat(root.get(), folder.c_str(), AT_REMOVEDIR) == 0;
    }
    return check(root, required);
  }

 private:
  static constexpr const char* histories_folder = "histories/";

  [[nodiscard]] absl::StatusOr<storage::Fd> open_root(const std::string& required) const {
    constexpr int waits_max = 50;
    const std::string witness = required.empty() && has_seen_histories_ ? histories_folder : required;
    for (int waits = 0;; ++waits, std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
      storage::Fd root(::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
      absl::Status status = root ? check(root, witness) : unreachable(errno);
      if (status.ok()) return root;
      if (!is_patient_ || witness.empty() || waits == waits_max) return status;
    }
  }

  // It is repeated after a miss, because a network file system can lose its contents behind an open descriptor.
  [[nodiscard]] absl::Status check(const storage::Fd& root, const std::string& required) const {
    struct stat info{};
    if (required.empty() || ::fstatat(root.get(), required.c_str(), &info, 0) == 0) return absl::OkStatus();
    if (errno != ENOENT) return unreachable(errno);
    return absl::UnavailableError(
        absl::StrCat("the backup directory ", root_, " has lost ", required, ": if it is a mount point, mount it"));
  }

  [[nodiscard]] absl::StatusOr<std::string> read(const std::string& name, std::uint64_t offset,
                                                 std::optional<std::uint64_t> bytes,
                                                 const std::string& required) const {
    const std::string path = root_ + name;
    CHASQUI_ASSIGN(root, open_root(required));
    const storage::Fd file(::openat(root.get(), name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct stat info{};
    if (!file || ::fstat(file.get(), &info) != 0) {
      const int error = errno;
      CHASQUI_TRY(check(root, required));
      return storage::io_error("cannot open", path, error);
    }
    if (!S_ISREG(info.st_mode)) return absl::FailedPreconditionError(path + " is not a regular file");
    const std::uint64_t size = bytes.value_or(static_cast<std::uint64_t>(info.st_size));
    CHASQUI_TRY(check_range(path, offset, size));
    std::string content(size, '\0');
    for (std::uint64_t done = 0; done < size;) {
      const ssize_t got = ::pread(file.get(), content.data() + done, size - done, static_cast<off_t>(offset + done));
      if (got == 0) return absl::DataLossError(path + " ends early");
      if (got < 0 && errno != EINTR) return storage::io_error("cannot read", path, errno);
      done += static_cast<std::uint64_t>(std::max<ssize_t>(got, 0));
    }
    return content;
  }

  // A folder that is pruned meanwhile counts as empty.
  [[nodiscard]] absl::Status add_names(const storage::Fd& root, const std::string& top, const std::string& folder,
                                       std::vector<std::string>& names) const {
    constexpr std::ptrdiff_t depth_max = 4;
    const int fd = ::openat(root.get(), absl::StrCat("./", top, folder).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return errno == ENOENT ? absl::OkStatus() : unreachable(errno);
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(::fdopendir(fd), &::closedir);
    if (!directory) {
      const storage::Fd closed(fd);
      return unreachable(errno);
    }
    for (;;) {
      errno = 0;
      const dirent* entry = ::readdir(directory.get());
      if (entry == nullptr) return errno == 0 || errno == ENOENT ? absl::OkStatus() : unreachable(errno);
      const std::string name = entry->d_name;
      if (name.starts_with('.')) continue;
      struct stat info{};
      if (entry->d_type != DT_REG && ::fstatat(fd, name.c_str(), &info, 0) != 0) {
        if (errno != ENOENT) return unreachable(errno);
      } else if (!S_ISDIR(info.st_mode)) {
        names.push_back(folder + name);
      } else if (std::ranges::count(folder, '/') < depth_max) {
        CHASQUI_TRY(add_names(root, top, absl::StrCat(folder, name, "/"), names));
      }
    }
  }

  [[nodiscard]] absl::StatusOr<storage::Fd> make_folders(storage::Fd parent, const std::filesystem::path& folder,
                                                         const struct stat& owner) const {
    const int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC | (is_adopted(owner) ? O_NOFOLLOW : 0);
    for (const std::filesystem::path& part : folder) {
      storage::Fd child(::openat(parent.get(), part.c_str(), flags));
      if (!child && errno == ENOENT) {
        if ((::mkdirat(parent.get(), part.c_str(), 0700) != 0 && errno != EEXIST) || ::fsync(parent.get()) != 0)
          return write_error("cannot create directory", folder);
        child = storage::Fd(::openat(parent.get(), part.c_str(), flags));
      }
      if (!child) return write_error("cannot open directory", folder);
      CHASQUI_TRY(adopt(child, folder, owner));
      parent = std::move(child);
    }
    return parent;
  }

  // The server must still be able to read what a command run by root has added.
  [[nodiscard]] static bool is_adopted(const struct stat& owner) { return ::geteuid() == 0 && owner.st_uid != 0; }
  [[nodiscard]] absl::Status adopt(const storage::Fd& file, const std::string& name, const struct stat& owner) const {
    if (!is_adopted(owner) || ::fchown(file.get(), owner.st_uid, owner.st_gid) == 0) return absl::OkStatus();
    return write_error("cannot set the owner of", name);
  }

  // NotFound is reserved for reads.
  [[nodiscard]] absl::Status write_error(const char* what, const std::string& name) const {
    const int error = errno;
    return error == ENOENT ? unreachable(error) : storage::io_error(what, root_ + name, error);
  }
  [[nodiscard]] absl::Status unreachable(int error) const {
    return absl::UnavailableError(
        absl::StrCat("cannot access the backup directory ", root_, ": ", std::generic_category().message(error)));
  }

  const std::string root_;
  const bool is_patient_;
  std::atomic<bool> has_seen_histories_{false};  // a command then requires that folder outside a history too
};

}  // namespace

std::shared_ptr<Destination> open_directory(const std::string& root, bool is_patient) {
  return std::make_shared<DirectoryDestination>(root, is_patient);
}

}  // namespace chasqui::backup
