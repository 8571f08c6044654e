#include "storage/partial_blob.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "storage/failure.h"

namespace chasqui::storage {
namespace {

constexpr std::size_t read_bytes = 256 * 1'024;

}  // namespace

BlobDigest::BlobDigest() {
  crypto_generichash_init(&state, nullptr, 0, bounds::digest_bytes);
}

void BlobDigest::add(std::string_view bytes) {
  crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  while (!bytes.empty()) {
    const std::uint64_t room = sum_block_bytes - size_bytes % sum_block_bytes;
    const std::string_view part = bytes.substr(0, room);
    last_sum = crc32c(part, last_sum);
    size_bytes += part.size();
    bytes.remove_prefix(part.size());
    if (size_bytes % sum_block_bytes == 0) whole_sums.push_back(std::exchange(last_sum, 0));
  }
}

std::string BlobDigest::hash() const {
  crypto_generichash_state copy = state;
  std::string hash(bounds::digest_bytes, '\0');
  crypto_generichash_final(&copy, reinterpret_cast<unsigned char*>(hash.data()), hash.size());
  return hash;
}

BlobSums BlobDigest::sums() const {
  BlobSums all{size_bytes, whole_sums};
  if (size_bytes % sum_block_bytes != 0) all.sums.push_back(last_sum);
  return all;
}

PartialBlob::PartialBlob(std::string path, Fd file) : path_(std::move(path)), file_(std::move(file)) {}

absl::StatusOr<std::unique_ptr<PartialBlob>> PartialBlob::open(std::string path) {
  Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return io_error("cannot open", path, errno);
  std::unique_ptr<PartialBlob> blob(new PartialBlob(std::move(path), std::move(file)));
  if (absl::Status status = blob->read_what_is_there(); !status.ok()) return status;
  return blob;
}

absl::Status PartialBlob::read_what_is_there() {
  std::string bytes(read_bytes, '\0');
  while (true) {
    const ssize_t got = ::read(file_.get(), bytes.data(), bytes.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return io_error("cannot read", path_, errno);
    if (got == 0) return absl::OkStatus();
    at_.add({bytes.data(), static_cast<std::size_t>(got)});
  }
}

absl::Status PartialBlob::append(std::string_view bytes) {
  if (absl::Status status = write_all(file_.get(), bytes, path_); !status.ok()) {
    (void)back_to(at_);
    return status;
  }
  at_.add(bytes);
  return absl::OkStatus();
}

absl::Status PartialBlob::back_to(const Place& place) {
  const auto size = static_cast<off_t>(place.size_bytes);
  if (::ftruncate(file_.get(), size) != 0 || ::lseek(file_.get(), size, SEEK_SET) != size) {
    return io_error("cannot truncate", path_, errno);
  }
  if (&place != &at_) at_ = place;
  return absl::OkStatus();
}

absl::Status PartialBlob::sync() {
  return ::fsync(file_.get()) == 0 ? absl::OkStatus() : io_error("cannot sync", path_, errno);
}

}  // namespace chasqui::storage
