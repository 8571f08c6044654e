#include "runtime/backup/destination.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "runtime/backup/envelope.h"
#include "runtime/base/status_macros.h"
#include "runtime/config/object_config.h"
#include "runtime/media/s3/open_object_store.h"
#include "storage/durable_file.h"
#include "storage/failure.h"

namespace chasqui::backup {
namespace {

constexpr std::uint64_t sealed_bytes_max = 2 * object_bytes_max;

absl::Status oversized(const std::string& name) {
  return absl::DataLossError(absl::StrCat("the backup file ", name, " is altered: it is too large"));
}

absl::StatusOr<std::string> read_range(const std::string& path, std::uint64_t offset, std::uint64_t bytes) {
  if (offset > sealed_bytes_max || bytes > sealed_bytes_max) return oversized(path);
  const storage::Fd file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!file) return errno == ENOENT ? absl::NotFoundError(path) : storage::io_error("cannot open", path, errno);
  std::string content(bytes, '\0');
  for (std::uint64_t done = 0; done < bytes;) {
    const ssize_t got = ::pread(file.get(), content.data() + done, bytes - done, static_cast<off_t>(offset + done));
    if (got == 0) return absl::DataLossError(path + " ends early");
    if (got < 0 && errno != EINTR) return storage::io_error("cannot read", path, errno);
    done += static_cast<std::uint64_t>(std::max<ssize_t>(got, 0));
  }
  return content;
}

class DirectoryDestination final : public Destination {
 public:
  explicit DirectoryDestination(const std::string& root) : root_(root + "/") {}

  absl::Status put(const std::string& name, const std::string& bytes, const std::string& required) override {
    if (!required.empty() && ::access((root_ + required).c_str(), F_OK) != 0) {
      return absl::UnavailableError(
          absl::StrCat("the backup directory ", root_, " has lost ", required, ": if it is a mount point, mount it"));
    }
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(root_, error);
    if (error) return unreachable(error);
    // Twice the reserve at which a server rejects messages (R17), in case it shares this disk.
    if (space.available < std::min<std::uint64_t>(space.capacity / 10, std::uint64_t{2} << 30)) {
      return absl::ResourceExhaustedError(
          absl::StrCat("the disk of ", root_, " is almost full: prune old backups or add space"));
    }
    const std::string folder = root_ + name.substr(0, name.rfind('/'));
    CHASQUI_TRY(storage::make_directory(folder));
    std::string temporary = folder + "/.partial-XXXXXX";
    const storage::Fd file(::mkostemp(temporary.data(), O_CLOEXEC));
    if (!file) return storage::io_error("cannot create a file in", folder, errno);
    absl::Status status = storage::write_all(file.get(), bytes, temporary);
    if (status.ok() && (::fsync(file.get()) != 0 || ::rename(temporary.c_str(), (root_ + name).c_str()) != 0)) {
      status = storage::io_error("cannot write", root_ + name, errno);
    }
    if (!status.ok()) ::unlink(temporary.c_str());
    if (status.ok()) status = adopt_owner(name);
    return status.ok() ? storage::sync_directory(folder) : status;
  }

  absl::StatusOr<std::string> get(const std::string& name) override {
    absl::StatusOr<std::string> bytes = storage::read_file(root_ + name, sealed_bytes_max);
    if (absl::IsNotFound(bytes.status())) CHASQUI_TRY(check_root());
    return bytes;
  }

  absl::StatusOr<std::string> get_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes) override {
    absl::StatusOr<std::string> range = read_range(root_ + name, offset, bytes);
    if (absl::IsNotFound(range.status())) CHASQUI_TRY(check_root());
    return range;
  }

  absl::StatusOr<std::vector<std::string>> list(const std::string& folder) override {
    std::vector<std::string> names;
    CHASQUI_TRY(add_names(root_ + folder, "", names));
    std::ranges::sort(names);
    return names;
  }

  absl::Status remove(const std::string& name) override {
    const std::string path = root_ + name;
    if (::unlink(path.c_str()) != 0 && errno != ENOENT) return storage::io_error("cannot remove", path, errno);
    std::string folder = name;
    for (bool is_empty = true; is_empty && folder.find('/') != std::string::npos;) {
      folder.resize(folder.rfind('/'));
      is_empty = ::rmdir((root_ + folder).c_str()) == 0;
    }
    return absl::OkStatus();
  }

 private:
  // A folder that is pruned meanwhile counts as empty.
  [[nodiscard]] absl::Status add_names(const std::string& top, const std::string& folder,
                                       std::vector<std::string>& names) const {
    constexpr std::ptrdiff_t depth_max = 4;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(top + folder, error), end; entry != end; entry.increment(error)) {
      const std::string name = entry->path().filename();
      std::error_code ignored;
      if (name.starts_with('.')) continue;
      if (!entry->is_directory(ignored)) {
        names.push_back(folder + name);
      } else if (std::ranges::count(folder, '/') < depth_max) {
        CHASQUI_TRY(add_names(top, absl::StrCat(folder, name, "/"), names));
      }
    }
    if (!error) return absl::OkStatus();
    return error == std::errc::no_such_file_or_directory ? check_root() : unreachable(error);
  }
  // The server must still be able to read what a command run by root has added.
  [[nodiscard]] absl::Status adopt_owner(const std::filesystem::path& name) const {
    struct stat info{};
    if (::geteuid() != 0 || ::stat(root_.c_str(), &info) != 0 || info.st_uid == 0) return absl::OkStatus();
    storage::Fd parent(::open(root_.c_str(), O_RDONLY | O_CLOEXEC));
    for (const std::filesystem::path& part : name) {
      parent = storage::Fd(::openat(parent.get(), part.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
      if (!parent || ::fchown(parent.get(), info.st_uid, info.st_gid) != 0)
        return storage::io_error("cannot set the owner of", root_ + name.string(), errno);
    }
    return absl::OkStatus();
  }
  [[nodiscard]] absl::Status check_root() const {
    return ::access(root_.c_str(), X_OK) == 0 ? absl::OkStatus() : unreachable({errno, std::generic_category()});
  }
  [[nodiscard]] absl::Status unreachable(const std::error_code& error) const {
    return absl::UnavailableError(absl::StrCat("cannot access the backup directory ", root_, ": ", error.message()));
  }

  const std::string root_;
};

// The S3 client's messages name the settings for attachments.
absl::Status about_backup(const absl::Status& status) {
  return {status.code(),
          absl::StrReplaceAll(status.message(), {{"media.object_store_keys", "backup.s3_keys (--s3-keys)"},
                                                 {"media.object_store_ca", "backup.s3_ca (--s3-ca)"},
                                                 {"media.object_store_proxy", "backup.s3_proxy (--s3-proxy)"},
                                                 {"media.object_store_region", "backup.s3_region (--s3-region)"},
                                                 {"media.object_store_prefix", "the backup folder"},
                                                 {"media.object_store", "the backup destination"}})};
}

class S3Destination final : public Destination {
 public:
  S3Destination(std::unique_ptr<ObjectStore> store, std::string prefix)
      : store_(std::move(store)), prefix_(std::move(prefix)) {}

  absl::Status put(const std::string& name, const std::string& bytes, const std::string& /*required*/) override {
    return about_backup(store_->put(prefix_ + name, object_of(bytes)));
  }

  absl::StatusOr<std::string> get(const std::string& name) override {
    absl::StatusOr<std::string> bytes = store_->get_all(prefix_ + name, sealed_bytes_max);
    CHASQUI_TRY(about_backup(bytes.status()));
    return bytes;
  }

  absl::StatusOr<std::string> get_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes) override {
    if (offset > sealed_bytes_max || bytes > sealed_bytes_max) return oversized(name);
    absl::StatusOr<std::string> range = store_->get(prefix_ + name, offset, bytes);
    CHASQUI_TRY(about_backup(range.status()));
    return range;
  }

  absl::StatusOr<std::vector<std::string>> list(const std::string& folder) override {
    const std::string prefix = prefix_ + folder;
    std::vector<std::string> names;
    std::set<std::string> tokens;
    for (absl::StatusOr<ObjectPage> page = ObjectPage{{}, true, ""}; page->is_truncated;) {
      const std::string token = page->next_token;
      page = store_->list(prefix, token);
      CHASQUI_TRY(about_backup(page.status()));
      if (page->is_dead_end(token) || !tokens.insert(token).second) {
        return absl::FailedPreconditionError(
            absl::StrCat("the listing of ", prefix, " cannot continue after ", names.size() + page->names.size(),
                         " objects: check that the store supports ListObjectsV2 continuation tokens"));
      }
      for (const std::string& name : page->names) {
        if (name.starts_with(prefix) && !name.ends_with('/')) names.push_back(name.substr(prefix.size()));
      }
    }
    std::ranges::sort(names);
    return names;
  }

  absl::Status remove(const std::string& name) override { return about_backup(store_->remove(prefix_ + name)); }
  void cancel() override { store_->stop(); }

 private:
  const std::unique_ptr<ObjectStore> store_;
  const std::string prefix_;
};

class CopyingDestination final : public Destination {
 public:
  CopyingDestination(std::shared_ptr<Destination> remote, std::string directory)
      : remote_(std::move(remote)), directory_(std::move(directory)) {}

  absl::StatusOr<std::string> get(const std::string& name) override {
    const std::string path = name.substr(name.find('/') + 1);  // within its history
    // Only these never change.
    if (!path.starts_with("rows/") && !path.starts_with("archive/") && !path.starts_with("log/"))
      return remote_->get(name);
    const std::lock_guard lock(locks_.at(xxh3_64(name) % locks_.size()));
    absl::StatusOr<std::string> copy = storage::read_file(directory_ + "/" + copy_name(name), sealed_bytes_max);
    if (!absl::IsNotFound(copy.status())) return copy;
    CHASQUI_ASSIGN(bytes, remote_->get(name));
    CHASQUI_TRY(storage::write_file(directory_, copy_name(name), bytes));
    return std::move(bytes);
  }

  absl::StatusOr<std::string> get_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes) override {
    const std::string path = directory_ + "/" + copy_name(name);
    if (::access(path.c_str(), F_OK) != 0) CHASQUI_TRY(get(name).status());
    return read_range(path, offset, bytes);
  }

  absl::Status put(const std::string& name, const std::string& bytes, const std::string& required) override {
    return remote_->put(name, bytes, required);
  }
  absl::StatusOr<std::vector<std::string>> list(const std::string& folder) override { return remote_->list(folder); }
  absl::Status remove(const std::string& name) override { return remote_->remove(name); }

 private:
  [[nodiscard]] static std::string copy_name(const std::string& name) {
    return absl::BytesToHexString(text(view(blake2b_256(name))));
  }

  const std::shared_ptr<Destination> remote_;
  const std::string directory_;
  std::array<std::mutex, 256> locks_;
};

}  // namespace

std::shared_ptr<Destination> with_local_copies(std::shared_ptr<Destination> remote, const std::string& directory) {
  return std::make_shared<CopyingDestination>(std::move(remote), directory);
}

absl::StatusOr<std::shared_ptr<Destination>> Destination::open(const Location& location) {
  if (location.url.empty())
    return absl::InvalidArgumentError("the backup destination is empty: name a directory or an S3 URL");
  if (!location.is_s3()) return std::make_shared<DirectoryDestination>(location.url);
  const std::vector<std::string> parts =
      absl::StrSplit(absl::StripAsciiWhitespace(location.url), '/', absl::SkipEmpty());
  if (parts.size() < 3) {
    return absl::InvalidArgumentError(
        "the backup destination names no bucket: use https://HOST/BUCKET or https://HOST/BUCKET/FOLDER");
  }
  Config config;
  config.object_store = absl::StrCat(parts[0], "//", parts[1], "/", parts[2]);
  for (std::size_t i = 3; i < parts.size(); ++i) absl::StrAppend(&config.object_store_prefix, parts[i], "/");
  config.object_store_keys = location.s3_keys;
  config.object_store_ca = location.s3_ca;
  config.object_store_proxy = location.s3_proxy;
  config.object_store_region = location.s3_region;
  CHASQUI_TRY(about_backup(check_object_store(config)));
  auto store = open_object_store(config, location.patience);
  CHASQUI_TRY(about_backup(store.status()));
  return std::make_shared<S3Destination>(*std::move(store), config.object_store_prefix);
}

}  // namespace chasqui::backup
