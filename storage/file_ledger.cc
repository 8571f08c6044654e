#include "storage/file_ledger.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "storage/failure.h"

namespace chasqui::storage {
namespace {

absl::Status file_is_damaged(const std::string& path, const std::string& how) {
  return absl::DataLossError(absl::StrCat(path, " is damaged: ", how));
}

// A missing file or a bad sector is damage. Other errors, such as a lack of descriptors, say nothing about the file.
absl::Status verification_error(const std::string& path, int error_number) {
  const std::string reason = std::generic_category().message(error_number);
  if (error_number == ENOENT || error_number == EIO) return file_is_damaged(path, reason);
  return absl::UnavailableError(absl::StrCat("cannot verify ", path, ": ", reason));
}

absl::Status verify_prefix(const Fd& file, const std::string& path, std::uint64_t bytes, std::uint32_t expected_crc) {
  // A start after a reboot reads the disk, so the check must not be satisfied by the page cache.
  (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  std::string buffer(std::min<std::uint64_t>(bytes, 256 << 10), '\0');
  std::uint32_t crc = 0;
  for (std::uint64_t left = bytes; left > 0;) {
    const ssize_t count = ::read(file.get(), buffer.data(), std::min<std::uint64_t>(left, buffer.size()));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return verification_error(path, errno);
    if (count == 0) return file_is_damaged(path, "it was truncated");
    crc = crc32c(std::string_view(buffer.data(), static_cast<std::size_t>(count)), crc);
    left -= static_cast<std::uint64_t>(count);
  }
  return crc == expected_crc ? absl::OkStatus() : file_is_damaged(path, "its contents differ from what was written");
}

std::string normalized_path(const std::string& path) {
  return std::filesystem::path(path).lexically_normal().string();
}

}  // namespace

void LedgerFile::set_contents(std::string bytes) {
  exists_ = true;
  bytes_ = bytes.size();
  crc_ = crc32c(bytes);
  copy_ = std::move(bytes);
}

void LedgerFile::adopt(std::string bytes) {
  const std::lock_guard lock(mutex_);
  set_contents(std::move(bytes));
}

absl::Status LedgerFile::replace(std::string_view bytes, const Write& write) {
  const std::lock_guard lock(mutex_);
  absl::Status status = write();
  if (status.ok()) set_contents(std::string(bytes));
  return status;
}

absl::Status LedgerFile::overwrite(std::string_view bytes, const Write& write) {
  const std::lock_guard lock(mutex_);
  CHASQUI_ASSERT(copy_.has_value(), "a file is written as a whole before it is overwritten");
  absl::Status status = write();
  if (status.ok()) set_contents(copy_->replace(0, bytes.size(), bytes));
  return status;
}

absl::Status LedgerFile::begin_appending(bool keeps_copy) {
  const std::lock_guard lock(mutex_);
  struct stat info{};
  if (::stat(path_.c_str(), &info) != 0) return io_error("cannot stat", path_, errno);
  set_contents("");
  if (!keeps_copy) copy_.reset();
  open_inode_ = info.st_ino;
  rewritten_.reset();
  return absl::OkStatus();
}

void LedgerFile::end_appending() {
  const std::lock_guard lock(mutex_);
  open_inode_.reset();
}

absl::Status LedgerFile::append(std::string_view bytes, const Write& write) {
  const std::lock_guard lock(mutex_);
  absl::Status status = rewritten_ ? write_all(rewritten_->get(), bytes, path_) : write();
  if (!status.ok()) return status;
  bytes_ += bytes.size();
  crc_ = crc32c(bytes, crc_);
  if (bytes_ > copy_bytes_max) copy_.reset();
  if (copy_) copy_->append(bytes);
  return status;
}

// A rewrite between this call and the writer's own sync loses nothing, because it syncs all bytes appended so far.
std::optional<absl::Status> LedgerFile::sync_rewritten() {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const Fd> file = rewritten_;
  lock.unlock();
  if (!file) return std::nullopt;
  return ::fsync(file->get()) == 0 ? absl::OkStatus() : io_error("cannot sync", path_, errno);
}

void LedgerFile::retire() {
  const std::lock_guard lock(mutex_);
  exists_ = false;
}

absl::Status LedgerFile::open_unchanged(Fd& file) const {
  file = Fd(::open(path_.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK));
  struct stat info{};
  if (!file || ::fstat(file.get(), &info) != 0) return verification_error(path_, errno);
  if (static_cast<std::uint64_t>(info.st_size) != bytes_)
    return file_is_damaged(path_, absl::StrCat("it has ", info.st_size, " bytes, but ", bytes_, " were written"));
  if (open_inode_ && *open_inode_ != info.st_ino)
    return file_is_damaged(path_, "it was replaced by a copy, which does not receive further writes");
  return absl::OkStatus();
}

absl::Status LedgerFile::verify() {
  std::unique_lock lock(mutex_);
  if (!exists_) return absl::OkStatus();
  Fd file;
  if (absl::Status status = open_unchanged(file); !status.ok()) return status;
  const std::uint64_t bytes = bytes_;
  const std::uint32_t crc = crc_;
  if (open_inode_ || !copy_) lock.unlock();  // appended bytes never change, so RocksDB need not wait
  return verify_prefix(file, path_, bytes, crc);
}

absl::Status LedgerFile::verify_presence() {
  const std::lock_guard lock(mutex_);
  Fd file;
  return exists_ ? open_unchanged(file) : absl::OkStatus();
}

absl::Status LedgerFile::rewrite() {
  const std::lock_guard lock(mutex_);
  if (!exists_) return absl::OkStatus();
  if (!copy_) return absl::FailedPreconditionError(absl::StrCat("there is no copy of ", path_, " in memory"));
  // The new file is opened before it gets its name, so that no failure can leave the writer without a descriptor.
  const std::string temporary = path_ + ".new";
  ::unlink(temporary.c_str());
  Fd file(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return io_error("cannot create", temporary, errno);
  absl::Status status = write_all(file.get(), *copy_, temporary);
  struct stat info{};
  if (status.ok() && (::fsync(file.get()) != 0 || ::fstat(file.get(), &info) != 0))
    status = io_error("cannot sync", temporary, errno);
  if (status.ok() && ::rename(temporary.c_str(), path_.c_str()) != 0)
    status = io_error("cannot rename to", path_, errno);
  if (!status.ok()) {
    ::unlink(temporary.c_str());
    return status;
  }
  if (open_inode_) {
    open_inode_ = info.st_ino;
    rewritten_ = std::make_shared<const Fd>(std::move(file));
  }
  return sync_directory(std::filesystem::path(path_).replace_filename(".").string());
}

std::shared_ptr<LedgerFile> FileLedger::file(const std::string& path) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<LedgerFile>& entry = files_[normalized_path(path)];
  if (!entry) entry = std::make_shared<LedgerFile>(path);
  return entry;
}

void FileLedger::forget(const std::string& path) {
  std::unique_lock lock(mutex_);
  const auto entry = files_.extract(normalized_path(path));
  lock.unlock();
  if (entry) entry.mapped()->retire();
}

absl::Status FileLedger::write_file(const std::string& directory, const std::string& name, std::string_view bytes) {
  return file(absl::StrCat(directory, "/", name))->replace(bytes, [&] {
    return storage::write_file(directory, name, bytes);
  });
}

std::vector<std::shared_ptr<LedgerFile>> FileLedger::all_files() {
  const std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<LedgerFile>> all;
  for (const auto& [path, entry] : files_) all.push_back(entry);
  return all;
}

absl::Status FileLedger::verify() {
  absl::Status first_error;
  for (const std::shared_ptr<LedgerFile>& entry : all_files()) {
    absl::Status status = entry->verify();
    if (absl::IsDataLoss(status)) return status;
    first_error.Update(status);
  }
  return first_error;
}

absl::Status FileLedger::verify_presence() {
  for (const std::shared_ptr<LedgerFile>& entry : all_files()) {
    if (absl::Status status = entry->verify_presence(); absl::IsDataLoss(status)) return status;
  }
  return absl::OkStatus();
}

absl::Status FileLedger::rewrite_damaged() {
  absl::Status first_error;
  for (const std::shared_ptr<LedgerFile>& entry : all_files()) {
    if (absl::IsDataLoss(entry->verify())) first_error.Update(entry->rewrite());
  }
  return first_error;
}

}  // namespace chasqui::storage
