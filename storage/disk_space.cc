#include "storage/disk_space.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "storage/durable_file.h"
#include "storage/failure.h"
#include "storage/units.h"

namespace chasqui::storage {
namespace {

// A WAL append that meets a full disk aborts the process: stop with a clean exit while this much is left, or a quarter
// of what RocksDB's threads may write beside the append.
constexpr std::uint64_t floor_bytes_min = 2 * mib;
// RocksDB's own files of a store that is opened: MANIFEST, options, a new WAL, and the old one's rows as a table.
constexpr std::uint64_t open_bytes = 8 * mib;

// The store is measured so often: once a second while it is written to.
constexpr std::uint64_t looks_per_measure = 20;

// What a file takes of the disk: a ballast that was restored from a backup may be nothing but a hole.
std::uint64_t reserved_bytes(const std::string& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return 0;
  return std::min(static_cast<std::uint64_t>(info.st_size), static_cast<std::uint64_t>(info.st_blocks) * 512);
}

}  // namespace

DiskSpace::DiskSpace(std::string directory, const Options& options)
    : directory_(std::move(directory)), ballast_path_(absl::StrCat(directory_, "/BALLAST")), options_(options) {
  CHASQUI_ASSERT(options.sharers > 0, "a store shares its disk with itself");
}

absl::StatusOr<std::unique_ptr<DiskSpace>> DiskSpace::open(const std::string& directory, const Options& options) {
  std::unique_ptr<DiskSpace> space(new DiskSpace(directory, options));
  const std::lock_guard lock(space->mutex_);
  space->ballast_bytes_ = reserved_bytes(space->ballast_path_);
  space->measure_store();
  if (auto status = space->look(); !status.ok()) return status;
  space->thresholds_ = disk_thresholds(space->disk_bytes_, 0);
  return space;
}

void DiskSpace::set_room_needed(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  room_needed_bytes_ = bytes;
  thresholds_ = disk_thresholds(disk_bytes_, bytes);
}

absl::Status DiskSpace::look() {
  struct statvfs info{};
  if (::statvfs(directory_.c_str(), &info) != 0)
    return io_error("cannot get the free disk space of", directory_, errno);
  const std::uint64_t total = std::uint64_t{info.f_blocks} * info.f_frsize / options_.sharers;
  available_bytes_ = std::uint64_t{info.f_bavail} * info.f_frsize / options_.sharers;
  inodes_ = info.f_files;
  free_inodes_ = info.f_favail;
  looked_at_ = std::chrono::steady_clock::now();
  disk_bytes_ = options_.disk_bytes_max == 0 ? total : std::min(total, options_.disk_bytes_max);
  return absl::OkStatus();
}

void DiskSpace::measure_store() {
  std::uint64_t bytes = 0;
  std::error_code failed;  // not there yet, or a file that goes just now: measured again soon
  for (auto file = std::filesystem::directory_iterator(directory_ + "/db", failed);
       !failed && file != std::filesystem::directory_iterator(); file.increment(failed)) {
    std::error_code gone;
    const std::uintmax_t size = file->file_size(gone);
    if (!gone) bytes += size;
  }
  store_bytes_ = bytes;
}

std::uint64_t DiskSpace::free_for_new() const {
  return available_bytes_ > ballast_missing_ ? available_bytes_ - ballast_missing_ : 0;
}

Pressure::Disk DiskSpace::decide_level(Pressure::Disk before) const {
  return std::max(decide(thresholds_, before, free_for_new()), decide_by_inodes(before, inodes_, free_inodes_));
}

absl::Status DiskSpace::start() {
  const std::lock_guard lock(mutex_);
  if (disk_bytes_ < 4 * room_needed_bytes_) {
    return absl::FailedPreconditionError(absl::StrCat("the disk of ", directory_, " has ", disk_bytes_ / mib,
                                                      " MiB in total, but a store needs at least ",
                                                      4 * room_needed_bytes_ / mib, " MiB: use another --data-dir"));
  }
  if (auto status = give_back_ballast(); !status.ok()) return status;
  const std::uint64_t wanted = std::max(open_bytes, room_needed_bytes_);
  if (available_bytes_ < wanted) {
    release_ballast();
    if (auto status = look(); !status.ok()) return status;
    if (available_bytes_ < std::min(wanted, open_bytes)) {
      return absl::ResourceExhaustedError(absl::StrCat("the disk of ", directory_, " has ", available_bytes_ / mib,
                                                       " MiB free, but opening a store needs ", open_bytes / mib,
                                                       " MiB: free up disk space; no data was lost"));
    }
  }
  level_ = decide_level(Pressure::Disk::Ok);
  return level_ == Pressure::Disk::Ok ? fit_ballast() : absl::OkStatus();
}

absl::StatusOr<Pressure::Disk> DiskSpace::observe() {
  const std::lock_guard lock(mutex_);
  if (auto status = look(); !status.ok()) return status;
  level_ = decide_level(level_);
  if (level_ == Pressure::Disk::NoWrites) release_ballast();
  if (++looks_ % looks_per_measure == 0) measure_store();
  if (level_ == Pressure::Disk::Ok) {
    if (auto status = fit_ballast(); !status.ok()) return status;
  }
  return level_;
}

absl::Status DiskSpace::shrink_ballast() {
  const std::lock_guard lock(mutex_);
  measure_store();
  return give_back_ballast();
}

absl::Status DiskSpace::room_for_file(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (auto status = look(); !status.ok()) return status;
  if (decide_by_inodes(level_, inodes_, free_inodes_) != Pressure::Disk::Ok) {
    return absl::ResourceExhaustedError(absl::StrCat("the disk of ", directory_, " has only ", free_inodes_,
                                                     " free inodes: delete files, or enlarge the file system"));
  }
  const std::uint64_t share = bytes / options_.sharers;
  if (level_ == Pressure::Disk::Ok && free_for_new() >= thresholds_.no_uploads_bytes + share) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("the disk of ", directory_, " has ", available_bytes_ / mib,
                                                   " MiB free, which is reserved for messages: free up disk space"));
}

absl::Status DiskSpace::room_for(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  // No disk is written fast enough to lose this much space in this time.
  constexpr std::uint64_t plenty_bytes = 4096 * mib;
  const bool is_recent = std::chrono::steady_clock::now() - looked_at_ < std::chrono::milliseconds(100);
  if (is_recent && available_bytes_ >= bytes + room_needed_bytes_ + plenty_bytes) return absl::OkStatus();
  if (auto status = look(); !status.ok()) return status;
  if (available_bytes_ >= bytes + std::max(floor_bytes_min, room_needed_bytes_ / 4)) return absl::OkStatus();
  measure_store();  // RocksDB needs less for a small one
  const std::uint64_t wanted =
      bytes + std::max(floor_bytes_min, room_to_finish_bytes(store_bytes_, room_needed_bytes_) / 4);
  if (available_bytes_ >= wanted) return absl::OkStatus();
  release_ballast();
  if (auto status = look(); !status.ok()) return status;
  if (available_bytes_ >= wanted) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("the disk of ", directory_, " has ", available_bytes_ / 1024, " KiB free, but the log needs ",
                   wanted / 1024, " KiB: stopping before the disk is full. Free up disk space; no data was lost"));
}

std::uint64_t DiskSpace::ballast_needed() const {
  return ballast_needed_bytes(disk_bytes_, store_bytes_, options_.ballast_bytes_max);
}

// Makes it, makes it again or lets it grow, by a quarter at least.
absl::Status DiskSpace::fit_ballast() {
  if (!can_reserve_) return absl::OkStatus();
  // What stands and what is missing is room that the ballast may take: neither counts as free for anything else.
  const std::uint64_t bytes = std::max(
      ballast_missing_, storage::ballast_bytes(ballast_needed(), available_bytes_ + ballast_bytes_, thresholds_));
  if (bytes <= ballast_bytes_ + ballast_bytes_ / 4) return absl::OkStatus();
  return reserve(bytes);
}

absl::Status DiskSpace::reserve(std::uint64_t bytes) {
  CHASQUI_ASSERT(bytes > ballast_bytes_, "a ballast that stands only grows");
  if (ballast_bytes_ == 0) ::unlink(ballast_path_.c_str());
  const Fd file(::open(ballast_path_.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return io_error("cannot create", ballast_path_, errno);
  // Not posix_fallocate, which writes every block where the file system cannot reserve them: then there is no ballast.
  if (::fallocate(file.get(), 0, 0, static_cast<off_t>(bytes)) != 0) {
    const int why = errno;
    if (ballast_bytes_ == 0 || ::ftruncate(file.get(), static_cast<off_t>(ballast_bytes_)) != 0) {
      ::unlink(ballast_path_.c_str());
      ballast_bytes_ = 0;
    }
    ballast_missing_ = 0;
    can_reserve_ = false;
    if (why == EOPNOTSUPP || why == ENOSPC || why == EDQUOT || why == EFBIG) return absl::OkStatus();
    return io_error("cannot reserve disk space for", ballast_path_, why);
  }
  ballast_bytes_ = bytes;
  ballast_missing_ = 0;
  return look();
}

// A ballast may have been made for a larger store, or for any.
absl::Status DiskSpace::give_back_ballast() {
  const std::uint64_t needed = ballast_needed();
  if (ballast_bytes_ <= options_.ballast_bytes_max && ballast_bytes_ / 2 <= needed) return absl::OkStatus();
  if (needed == 0 || ::truncate(ballast_path_.c_str(), static_cast<off_t>(needed)) != 0) {
    ::unlink(ballast_path_.c_str());
    ballast_bytes_ = 0;
  } else {
    ballast_bytes_ = needed;
  }
  return look();
}

void DiskSpace::release_ballast() {
  if (ballast_bytes_ == 0) return;
  ::unlink(ballast_path_.c_str());  // failing, it frees nothing, and the next look says so
  ballast_missing_ = ballast_bytes_;
  ballast_bytes_ = 0;
}

Pressure::Disk DiskSpace::level() const {
  const std::lock_guard lock(mutex_);
  return level_;
}
std::uint64_t DiskSpace::free_bytes() const {
  const std::lock_guard lock(mutex_);
  return free_for_new();
}
std::uint64_t DiskSpace::inodes() const {
  const std::lock_guard lock(mutex_);
  return inodes_;
}
std::uint64_t DiskSpace::free_inodes() const {
  const std::lock_guard lock(mutex_);
  return free_inodes_;
}
std::uint64_t DiskSpace::ballast_bytes() const {
  const std::lock_guard lock(mutex_);
  return ballast_bytes_;
}
DiskThresholds DiskSpace::thresholds() const {
  const std::lock_guard lock(mutex_);
  return thresholds_;
}

}  // namespace chasqui::storage
