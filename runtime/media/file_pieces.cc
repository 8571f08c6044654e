#include "runtime/media/file_pieces.h"

#include <sys/stat.h>

#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <tuple>
#include <utility>
#include <vector>

namespace chasqui {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t buffers_max = 16;
constexpr std::size_t checked_max = 4'096;
constexpr std::chrono::seconds checked_lasts(10);

using Key = std::tuple<std::string, std::uint64_t, std::uint64_t>;  // hash, offset, bytes

// When that file's bytes or its name were changed last.
std::int64_t changed_ns(const storage::BlobReader& file) {
  struct stat info{};
  if (::fstat(file.descriptor(), &info) != 0) return 0;
  return std::int64_t{info.st_ctim.tv_sec} * 1'000'000'000 + info.st_ctim.tv_nsec;
}

}  // namespace

struct FilePieces::Shared {
  struct Checked {
    Clock::time_point at;
    std::int64_t changed_ns = 0;  // the file, before it
  };

  std::mutex mutex;
  std::map<Key, std::weak_ptr<const std::string>> pieces;
  std::map<Key, Checked> checked;
  std::vector<std::unique_ptr<std::string>> buffers;  // to be used again: their memory is mapped and written once

  [[nodiscard]] Piece find(const Key& key) {
    const std::lock_guard lock(mutex);
    const auto piece = pieces.find(key);
    return piece == pieces.end() ? nullptr : piece->second.lock();
  }
  [[nodiscard]] std::unique_ptr<std::string> take_buffer() {
    const std::lock_guard lock(mutex);
    if (buffers.empty()) return std::make_unique<std::string>();
    std::unique_ptr<std::string> buffer = std::move(buffers.back());
    buffers.pop_back();
    return buffer;
  }
  // Nobody needs this piece any more.
  void take_back(const Key& key, std::unique_ptr<std::string> buffer) {
    const std::lock_guard lock(mutex);
    const auto piece = pieces.find(key);
    if (piece != pieces.end() && piece->second.expired()) pieces.erase(piece);  // else it has been read once more
    if (buffers.size() < buffers_max) buffers.push_back(std::move(buffer));
  }
};

FilePieces::FilePieces() : shared_(std::make_shared<Shared>()) {}

absl::StatusOr<FilePieces::Piece> FilePieces::read(const std::string& hash, const storage::BlobReader& file,
                                                   std::uint64_t offset, std::uint64_t bytes) const {
  const Key key(hash, offset, bytes);
  if (Piece piece = shared_->find(key)) return piece;
  std::unique_ptr<std::string> buffer = shared_->take_buffer();
  if (const absl::Status read = file.read(offset, bytes, *buffer); !read.ok()) return read;
  std::string* read = buffer.release();
  Piece piece(read, [key, read, shared = shared_](const std::string*) {
    shared->take_back(key, std::unique_ptr<std::string>(read));
  });
  const std::lock_guard lock(shared_->mutex);
  shared_->pieces[key] = piece;
  return piece;
}

absl::Status FilePieces::check(const std::string& hash, const storage::BlobReader& file, std::uint64_t offset,
                               std::uint64_t bytes) const {
  const Key key(hash, offset, bytes);
  const Shared::Checked now{Clock::now(), changed_ns(file)};
  const auto is_old = [&](const Shared::Checked& checked) { return checked.at + checked_lasts <= now.at; };
  {
    const std::lock_guard lock(shared_->mutex);
    const auto known = shared_->checked.find(key);
    if (known != shared_->checked.end() && !is_old(known->second) && known->second.changed_ns == now.changed_ns) {
      return absl::OkStatus();
    }
  }
  if (absl::Status checked = file.check(offset, bytes); !checked.ok()) return checked;
  const std::lock_guard lock(shared_->mutex);
  if (shared_->checked.size() >= checked_max) {
    std::erase_if(shared_->checked, [&](const auto& one) { return is_old(one.second); });
  }
  if (shared_->checked.size() < checked_max) shared_->checked[key] = now;
  return absl::OkStatus();
}

}  // namespace chasqui
