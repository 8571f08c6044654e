#include "storage/blob_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>
#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/bounds.h"
#include "core/base/text.h"
#include "storage/durable_file.h"
#include "storage/failure.h"

namespace chasqui::storage {
namespace {

constexpr char sums_end[] = ".sums";
constexpr char damaged_end[] = ".damaged";
constexpr std::uint64_t sums_bytes_max = std::uint64_t{64} << 20;

constexpr char moved_end[] = ".moved";
constexpr std::string_view moved_begin = "chasqui moved 1\n";
constexpr std::uint64_t moved_bytes_max = std::uint64_t{16} << 20;

std::int64_t now_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

// 0: it is not there.
std::int64_t changed_ns(const std::string& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0) return 0;
  return std::int64_t{info.st_mtim.tv_sec} * 1'000'000'000 + info.st_mtim.tv_nsec;
}

std::int64_t last_changed_ns(const std::string& path) {
  return std::max({changed_ns(path), changed_ns(path + moved_end), changed_ns(path + damaged_end)});
}

absl::StatusOr<BlobSums> read_sums(const std::string& path) {
  const absl::StatusOr<std::string> text = read_file(path, sums_bytes_max);
  if (absl::IsNotFound(text.status())) return absl::DataLossError(text.status().message());
  if (!text.ok()) return text.status();  // such as a lack of file descriptors, which is not damage
  absl::StatusOr<BlobSums> sums = BlobSums::parse(*text);
  return sums.ok() ? std::move(sums) : absl::DataLossError(absl::StrCat(path, " is damaged"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<BlobFiles>> BlobFiles::open(std::string directory, DiskSpace* disk) {
  if (absl::Status status = make_directory(directory); !status.ok()) return status;
  return std::unique_ptr<BlobFiles>(new BlobFiles(std::move(directory), disk));
}

absl::Status BlobFiles::room_for(std::uint64_t bytes) const {
  return disk_ == nullptr ? absl::OkStatus() : disk_->room_for_file(bytes);
}

std::string BlobFiles::folder_of(std::string_view hash) const {
  return absl::StrCat(directory_, "/", absl::BytesToHexString(text(hash.substr(0, 1))));
}

std::string BlobFiles::path_of(std::string_view hash) const {
  return absl::StrCat(folder_of(hash), "/", absl::BytesToHexString(text(hash)));
}

bool BlobFiles::has(std::string_view hash) const {
  return ::access(path_of(hash).c_str(), F_OK) == 0;
}

bool BlobFiles::hold(std::string_view hash) const {
  const std::string path = path_of(hash);
  const std::lock_guard lock(moving_);
  const std::int64_t before = changed_ns(path);
  if (before == 0) return false;
  // Not the file system's own time: it stands still for milliseconds, in which move_out() would not notice this.
  const std::int64_t time = std::max(now_ns(), before + 1);
  const timespec both[2] = {{.tv_sec = time / 1'000'000'000, .tv_nsec = time % 1'000'000'000},
                            {.tv_sec = time / 1'000'000'000, .tv_nsec = time % 1'000'000'000}};
  return ::utimensat(AT_FDCWD, path.c_str(), both, AT_SYMLINK_NOFOLLOW) == 0;
}

std::int64_t BlobFiles::held_since(std::string_view hash) const {
  return changed_ns(path_of(hash));
}

absl::StatusOr<std::shared_ptr<const BlobReader>> BlobFiles::read(std::string_view hash) const {
  const std::string path = path_of(hash);
  Fd file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  struct stat info{};
  if (!file || ::fstat(file.get(), &info) != 0) return io_error("cannot open", path, errno);
  absl::StatusOr<BlobSums> sums = read_sums(path + sums_end);
  if (!sums.ok()) return sums.status();
  if (sums->size_bytes != static_cast<std::uint64_t>(info.st_size)) {
    return absl::DataLossError(
        absl::StrCat(path, " has ", info.st_size, " bytes, but should have ", sums->size_bytes, " bytes"));
  }
  return std::make_shared<const BlobReader>(std::move(file), path, *std::move(sums));
}

// The sums first: what is there has them.
absl::Status BlobFiles::keep(PartialBlob& blob) const {
  const std::string hash = blob.hash();
  const std::string path = path_of(hash);
  const std::string folder = folder_of(hash);
  if (absl::Status status = blob.sync(); !status.ok()) return status;
  if (absl::Status status = make_directory(folder); !status.ok()) return status;
  const std::string name = path.substr(folder.size() + 1) + sums_end;
  if (absl::Status status = write_file(folder, name, blob.sums().text()); !status.ok()) return status;
  {
    const std::lock_guard lock(moving_);
    if (changed_ns(path + sums_end) == 0) {  // An earlier copy of the blob has just been removed.
      if (absl::Status status = write_file(folder, name, blob.sums().text()); !status.ok()) return status;
    }
    if (::rename(blob.path().c_str(), path.c_str()) != 0) return io_error("cannot rename to", path, errno);
    ::unlink((path + moved_end).c_str());
    ::unlink((path + damaged_end).c_str());
  }
  return sync_directory(folder);
}

void BlobFiles::discard(std::string_view hash) const {
  const std::string path = path_of(hash);
  ::unlink((path + moved_end).c_str());
  ::unlink((path + damaged_end).c_str());
  ::unlink(path.c_str());
  ::unlink((path + sums_end).c_str());
}

void BlobFiles::visit_all(std::string_view end,
                          const std::function<void(const std::string& hash, std::int64_t time)>& visit) const {
  constexpr std::size_t digits = 2 * bounds::digest_bytes;
  std::error_code ignored;
  for (std::filesystem::recursive_directory_iterator it(directory_, ignored), last; it != last; it.increment(ignored)) {
    const std::string name = it->path().filename().string();
    if (name.size() != digits + end.size() || name.compare(digits, std::string::npos, end) != 0) continue;
    const std::int64_t time = changed_ns(it->path().string());
    if (time != 0) visit(absl::HexStringToBytes(name.substr(0, digits)), time);
  }
}

void BlobFiles::for_each(const std::function<void(const std::string& hash)>& visit) const {
  visit_all("", [&](const std::string& hash, std::int64_t) { visit(hash); });
}

void BlobFiles::for_each_with_time(const std::function<void(const std::string& hash, std::int64_t time)>& visit) const {
  for (const char* end : {"", moved_end, damaged_end}) {
    visit_all(end, [&](const std::string& hash, std::int64_t time) {
      if (time == last_changed_ns(path_of(hash))) visit(hash, time);
    });
  }
}

bool BlobFiles::remove_if_unchanged(std::string_view hash, std::int64_t time) const {
  const std::lock_guard lock(moving_);
  if (last_changed_ns(path_of(hash)) != time) return false;
  discard(hash);
  return true;
}

absl::Status BlobFiles::verify(std::string_view hash, const std::function<bool(std::uint64_t)>& throttle) const {
  constexpr std::uint64_t chunk_bytes = 256 << 10;
  const auto reader = read(hash);
  if (!reader.ok()) return reader.status();
  crypto_generichash_state state{};
  crypto_generichash_init(&state, nullptr, 0, bounds::digest_bytes);
  for (std::uint64_t at = 0; at < (*reader)->size_bytes(); at += chunk_bytes) {
    const absl::StatusOr<std::string> bytes = (*reader)->read(at, chunk_bytes);
    if (!bytes.ok()) return bytes.status();
    if (!throttle(bytes->size())) return absl::CancelledError("the check was cancelled");
    crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(bytes->data()), bytes->size());
  }
  std::string found(bounds::digest_bytes, '\0');
  crypto_generichash_final(&state, reinterpret_cast<unsigned char*>(found.data()), found.size());
  return found == hash ? absl::OkStatus()
                       : absl::DataLossError(absl::StrCat(path_of(hash), " does not match its hash"));
}

void BlobFiles::set_aside(std::string_view hash) const {
  const std::string path = path_of(hash);
  (void)::rename(path.c_str(), (path + damaged_end).c_str());  // on failure, the next read or scrub tries again
}

// ----------------------------------------------------------------------------------------------------- what has moved

bool BlobFiles::has_moved(std::string_view hash) const {
  return ::access((path_of(hash) + moved_end).c_str(), F_OK) == 0;
}

absl::StatusOr<MovedBlob> BlobFiles::moved(std::string_view hash) const {
  const std::string path = path_of(hash);
  const absl::StatusOr<std::string> mark = read_file(path + moved_end, moved_bytes_max);
  if (!mark.ok()) return mark.status();
  if (!absl::StartsWith(*mark, text(moved_begin)))
    return absl::DataLossError(absl::StrCat(path, moved_end, " is damaged"));
  absl::StatusOr<BlobSums> sums = read_sums(path + sums_end);
  if (!sums.ok()) return sums.status();
  return MovedBlob{*std::move(sums), absl::StrSplit(mark->substr(moved_begin.size()), '\n', absl::SkipEmpty())};
}

absl::Status BlobFiles::mark_moved(std::string_view hash, const std::vector<std::string>& objects) const {
  const std::string folder = folder_of(hash);
  const std::string name = path_of(hash).substr(folder.size() + 1) + moved_end;
  return write_file(folder, name, absl::StrCat(text(moved_begin), absl::StrJoin(objects, "\n"), "\n"));
}

// The mark first: after a crash between the two both are there, and the bytes count.
absl::Status BlobFiles::move_out(std::string_view hash, const std::vector<std::string>& objects,
                                 std::int64_t since) const {
  if (absl::Status status = mark_moved(hash, objects); !status.ok()) return status;
  const std::lock_guard lock(moving_);
  if (held_since(hash) > since) {
    ::unlink((path_of(hash) + moved_end).c_str());
    return absl::AbortedError("the local copy of the file is needed again");
  }
  const std::string path = path_of(hash);
  return ::unlink(path.c_str()) == 0 ? absl::OkStatus() : io_error("cannot remove", path, errno);
}

absl::Status BlobFiles::note_moved(std::string_view hash, const MovedBlob& moved) const {
  const std::string folder = folder_of(hash);
  if (absl::Status status = make_directory(folder); !status.ok()) return status;
  const std::string name = path_of(hash).substr(folder.size() + 1) + sums_end;
  if (absl::Status status = write_file(folder, name, moved.sums.text()); !status.ok()) return status;
  return mark_moved(hash, moved.objects);
}

void BlobFiles::forget_moved(std::string_view hash, std::int64_t before) const {
  const std::string path = path_of(hash);
  const std::lock_guard lock(moving_);
  if (changed_ns(path + moved_end) >= before || has(hash)) return;
  ::unlink((path + sums_end).c_str());  // A crash now leaves the marker, by which the next call is made.
  ::unlink((path + moved_end).c_str());
}

void BlobFiles::for_each_moved(std::int64_t since, const std::function<void(const std::string& hash)>& visit) const {
  visit_all(moved_end, [&](const std::string& hash, std::int64_t time) {
    if (time >= since) visit(hash);
  });
}

}  // namespace chasqui::storage
