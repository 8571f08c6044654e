#include "cli/media/outgoing_file.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format/outcome.h"
#include "core/base/bounds.h"

namespace chasqui::cli {
namespace {

// -1: errno says why.
ssize_t read_at(int file, char* to, std::size_t count, std::uint64_t at) {
  for (;;) {
    const ssize_t got = ::pread(file, to, count, static_cast<off_t>(at));
    if (got >= 0 || errno != EINTR) return got;
  }
}

}  // namespace

absl::StatusOr<OutgoingFile> OutgoingFile::open(const std::string& path, bool is_unchanged) {
  OutgoingFile file;
  file.path_ = path;
  file.file_ = Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));  // a pipe would make it wait
  struct stat info{};
  if (!file.file_.is_open() || ::fstat(file.file_.get(), &info) != 0) return errno_status("cannot read", path);
  if (!S_ISREG(info.st_mode) || info.st_size == 0) {
    return usage_error(
        absl::StrCat(path, S_ISREG(info.st_mode) ? " is empty" : " is not a regular file", ": nothing was sent"));
  }
  const auto size_bytes = static_cast<std::uint64_t>(info.st_size);
  int failed = 0;
  const auto read = [&](std::uint64_t at, std::size_t count) {
    std::string bytes(std::min<std::uint64_t>(count, size_bytes - std::min(at, size_bytes)), '\0');
    std::size_t have = 0;
    while (have < bytes.size()) {
      const ssize_t got = read_at(file.file_.get(), bytes.data() + have, bytes.size() - have, at + have);
      if (got < 0) failed = errno;
      if (got <= 0) break;
      have += static_cast<std::size_t>(got);
    }
    bytes.resize(have);
    return bytes;
  };
  auto found = find_camera_data(size_bytes, read, file.info_);
  if (failed != 0) {
    errno = failed;
    return errno_status("cannot read", path);
  }
  if (is_unchanged) {
    found = std::vector<Cut>();
    file.info_.risk.clear();
  }
  if (!found.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, " may contain location metadata that cannot be removed: ", found.status().message(),
                     ". Nothing was sent; pass --unchanged to send the file with its metadata"));
  }
  std::uint64_t at = 0;
  for (Cut& cut : *found) {
    file.add({0, cut.at - at, at});
    file.add({0, cut.is_blank ? cut.size_bytes : cut.instead.size(), 0, std::move(cut.instead), cut.is_blank});
    at = cut.at + cut.size_bytes;
  }
  file.add({0, size_bytes - at, at});
  return file;
}

std::string OutgoingFile::location_warning() const {
  return info_.risk.empty() ? "" : absl::StrCat(path_, " may reveal where it was recorded: ", info_.risk);
}

void OutgoingFile::add(Part part) {
  if (part.size_bytes == 0) return;
  part.at = size_bytes_;
  size_bytes_ += part.size_bytes;
  parts_.push_back(std::move(part));
}

absl::StatusOr<std::size_t> OutgoingFile::read(std::uint64_t at, char* to, std::size_t count) const {
  const auto behind = std::upper_bound(parts_.begin(), parts_.end(), at,
                                       [](std::uint64_t place, const Part& part) { return place < part.at; });
  std::size_t done = 0;
  for (auto part = std::prev(behind); part != parts_.end() && done < count; ++part) {
    const std::uint64_t skipped = at + done - part->at;
    const std::size_t piece =
        std::min<std::uint64_t>(count - done, part->size_bytes - std::min(skipped, part->size_bytes));
    if (part->is_blank) {
      std::memset(to + done, 0, piece);
    } else if (!part->instead.empty()) {
      std::memcpy(to + done, part->instead.data() + skipped, piece);
    } else {
      const ssize_t got = read_at(file_.get(), to + done, piece, part->source_at + skipped);
      if (got < 0) return errno_status("cannot read", path_);
      if (static_cast<std::size_t>(got) < piece) return done + static_cast<std::size_t>(got);  // it became shorter
    }
    done += piece;
  }
  return done;
}

absl::StatusOr<std::string> hash_of(const OutgoingFile& file, const std::atomic<bool>* is_stopped) {
  crypto_generichash_state state;
  crypto_generichash_init(&state, nullptr, 0, bounds::digest_bytes);
  std::vector<char> bytes(256 * 1'024);
  for (std::uint64_t at = 0;;) {
    const absl::StatusOr<std::size_t> got = file.read(at, bytes.data(), bytes.size());
    if (!got.ok()) return got.status();
    if (*got == 0) break;
    if (is_stopped != nullptr && *is_stopped) return absl::CancelledError("stopped");
    crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(bytes.data()), *got);
    at += *got;
  }
  std::string hash(bounds::digest_bytes, '\0');
  crypto_generichash_final(&state, reinterpret_cast<unsigned char*>(hash.data()), hash.size());
  return hash;
}

}  // namespace chasqui::cli
