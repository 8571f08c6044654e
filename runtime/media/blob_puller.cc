#include "runtime/media/blob_puller.h"

#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/digest.h"
#include "runtime/base/logging.h"

namespace chasqui {

namespace asio = boost::asio;

namespace {

constexpr std::uint64_t piece_bytes = 256 * 1'024;
constexpr std::uint64_t window_bytes = 2 * piece_bytes;  // Raft's messages share the link
constexpr std::size_t running_max = 2;
constexpr std::size_t pull_jobs_max = 100'000;
constexpr unsigned pause_shift_max = 6;         // a minute, about
constexpr std::size_t rounds_before_error = 5;  // at least 15 s

}  // namespace

BlobPuller::BlobPuller(asio::io_context& io, FileStore& files, Owner owner)
    : io_(io), files_(files), owner_(std::move(owner)), disk_(1, pull_jobs_max) {}

template <class Job, class Then>
void BlobPuller::on_disk(Job job, Then then) {
  (void)disk_.submit([this, job = std::move(job), then = std::move(then)]() mutable {
    asio::post(io_, [then = std::move(then), result = job()]() mutable { then(std::move(result)); });
  });
}

void BlobPuller::want(BlobWanted wanted) {
  std::erase(wanted.at, owner_.node);
  if (const auto known = pulls_.find(wanted.hash); known != pulls_.end()) {
    if (!wanted.at.empty()) known->second.wanted.at = std::move(wanted.at);
    return;
  }
  enum class Place : std::uint8_t { Here, ObjectStore, Elsewhere };
  on_disk(
      [this, hash = wanted.hash] {
        if (files_.blobs->hold(hash)) return Place::Here;
        return files_.objects && files_.blobs->has_moved(hash) ? Place::ObjectStore : Place::Elsewhere;
      },
      [this, wanted](Place place) {
        if (place == Place::Here) return owner_.here(wanted.hash);
        if (place == Place::ObjectStore) {
          return files_.objects->bring_back(
              wanted.hash, [this, hash = wanted.hash] { asio::post(io_, [this, hash] { owner_.here(hash); }); });
        }
        if (wanted.at.empty() || wanted.size_bytes == 0) return;
        const auto [pull, is_new] = pulls_.try_emplace(wanted.hash, io_);
        if (!is_new) return;
        pull->second.wanted = wanted;
        queue_.push_back(wanted.hash);
        begin_next();
      });
}

void BlobPuller::begin_next() {
  while (running_ < running_max && !queue_.empty()) {
    const std::string hash = std::move(queue_.front());
    queue_.pop_front();
    const auto pull = pulls_.find(hash);
    if (pull == pulls_.end() || std::exchange(pull->second.is_running, true)) continue;
    ++running_;
    begin(hash);
  }
}

// A pull can end twice: by its timeout, and by the write that was in progress then.
void BlobPuller::end_turn(Pull& pull) {
  pull.part = nullptr;
  if (std::exchange(pull.is_running, false)) --running_;
}

void BlobPuller::begin(const std::string& hash) {
  const std::string path = files_.pulled + "/" + absl::BytesToHexString(hash);
  const auto open = [this, path] {
    auto part = storage::PartialBlob::open(path);
    return std::shared_ptr<storage::PartialBlob>(files_.check_write(part.status()) ? *std::move(part) : nullptr);
  };
  on_disk(open, [this, hash](std::shared_ptr<storage::PartialBlob> part) {
    const auto pull = pulls_.find(hash);
    if (pull == pulls_.end()) return;
    if (!part) return fail(pull->second);
    pull->second.part = std::move(part);
    pull->second.taken_bytes = pull->second.asked_bytes = pull->second.part->size_bytes();
    if (pull->second.taken_bytes >= pull->second.wanted.size_bytes) return finish(pull->second);
    ask(pull->second);
    watch(pull->second);
  });
}

void BlobPuller::ask(Pull& pull) {
  const NodeId from = pull.wanted.at[pull.asks_of % pull.wanted.at.size()];
  while (pull.asked_bytes < std::min(pull.wanted.size_bytes, pull.taken_bytes + window_bytes)) {
    peer::PeerFrame frame;
    frame.mutable_blob_pull()->set_hash(pull.wanted.hash);
    frame.mutable_blob_pull()->set_offset(pull.asked_bytes);
    owner_.send({from, frame.SerializeAsString()});
    pull.asked_bytes += piece_bytes;
  }
}

void BlobPuller::watch(Pull& pull) {
  pull.timer.expires_after(owner_.piece_timeout);
  pull.timer.async_wait([this, hash = pull.wanted.hash](boost::system::error_code cancelled) {
    const auto it = pulls_.find(hash);
    if (!cancelled && it != pulls_.end()) fail(it->second);
  });
}

void BlobPuller::take(const BlobFrame& frame) {
  peer::PeerFrame parsed;
  if (!parsed.ParseFromString(frame.bytes)) return;
  if (parsed.has_blob_pull()) return answer(frame.from, parsed.blob_pull());
  if (parsed.has_blob_piece()) take_piece(parsed.blob_piece());
}

void BlobPuller::take_piece(const peer::BlobPiece& piece) {
  const auto it = pulls_.find(piece.hash());
  if (it == pulls_.end() || !it->second.part) return;
  Pull& pull = it->second;
  // A peer that reads from the object store responds on several threads.
  if (piece.offset() == pull.taken_bytes + piece_bytes) pull.early = piece;
  if (piece.offset() != pull.taken_bytes) return;  // of an ask that was given up
  const bool fits = pull.taken_bytes + piece.bytes().size() <= pull.wanted.size_bytes;
  if (piece.bytes().empty() || !fits || crc32c(piece.bytes()) != piece.crc()) return fail(pull);
  pull.taken_bytes += piece.bytes().size();
  pull.failures = 0;
  watch(pull);
  const bool is_last = pull.taken_bytes == pull.wanted.size_bytes;
  on_disk(
      [this, part = pull.part, bytes = piece.bytes()] {
        return files_.blobs->room_for(bytes.size()).ok() && files_.check_write(part->append(bytes));
      },
      [this, hash = piece.hash(), is_last](bool is_written) {
        const auto written = pulls_.find(hash);
        if (written == pulls_.end() || !written->second.part) return;
        if (!is_written) return fail(written->second);
        is_last ? finish(written->second) : ask(written->second);
      });
  if (const auto next = std::exchange(pull.early, std::nullopt)) take_piece(*next);
}

void BlobPuller::finish(Pull& pull) {
  on_disk(
      [this, part = pull.part, hash = pull.wanted.hash] {
        if (part->hash() == hash) return files_.check_write(files_.blobs->keep(*part));
        (void)part->back_to(storage::PartialBlob::Place());
        ::unlink(part->path().c_str());
        return false;
      },
      [this, hash = pull.wanted.hash](bool is_kept) {
        const auto it = pulls_.find(hash);
        if (it == pulls_.end()) return;
        if (!is_kept) return fail(it->second);
        end_turn(it->second);
        pulls_.erase(it);
        owner_.here(hash);
        begin_next();
      });
}

// An upload or a download that still waits for the blob asks for it again.
void BlobPuller::review(const std::string& hash, bool reports) {
  const auto then = [this, hash, reports](bool is_needed) {
    const auto it = pulls_.find(hash);
    if (it == pulls_.end() || it->second.is_running) return;
    if (!is_needed) {
      ::unlink((files_.pulled + "/" + absl::BytesToHexString(hash)).c_str());
      pulls_.erase(it);
    } else if (reports) {
      logging::log(
          logging::Level::Error, "a file cannot be fetched from any replica",
          {{"file", absl::BytesToHexString(hash)},
           {"advice",
            "A new replica does not vote without it. Start all nodes, check the free space and the permissions "
            "of this node's data directory, or copy the file from a backup."}});
    }
  };
  on_disk([this, hash] { return !owner_.is_needed || owner_.is_needed(hash); }, then);
}

// The next one is asked; once all have been, after a pause in which others have their turn.
void BlobPuller::fail(Pull& pull) {
  end_turn(pull);
  pull.early.reset();
  ++pull.asks_of;
  const std::size_t round = ++pull.failures / pull.wanted.at.size();
  if (round >= rounds_before_error && pull.failures % pull.wanted.at.size() == 0)
    review(pull.wanted.hash, round == rounds_before_error);
  const auto pause =
      std::chrono::seconds(round == 0 ? 0 : std::int64_t{1} << std::min<std::size_t>(round - 1, pause_shift_max));
  pull.timer.expires_after(pause);
  pull.timer.async_wait([this, hash = pull.wanted.hash](boost::system::error_code cancelled) {
    if (cancelled || !pulls_.contains(hash)) return;
    queue_.push_back(hash);
    begin_next();
  });
  begin_next();
}

std::shared_ptr<const storage::BlobReader> BlobPuller::reader_of(const std::string& hash) {
  if (hash != last_read_ || !last_reader_) {
    last_reader_ = files_.read(hash);
    last_read_ = hash;
  }
  return last_reader_;
}

// One that is damaged is given to nobody. What is in the object store is waited for elsewhere, so that the disk goes
// on.
void BlobPuller::answer(NodeId to, const peer::BlobPull& asked) {
  const auto send = [this, to](std::string frame) {
    if (!frame.empty()) owner_.send({to, std::move(frame)});
  };
  on_disk(
      [this, send, asked]() -> std::string {
        const auto reader = reader_of(asked.hash());
        if (!reader || reader->is_here()) return piece_of(asked, reader.get());
        (void)files_.objects->submit([this, send, asked, reader] {
          asio::post(io_, [send, frame = piece_of(asked, reader.get())]() mutable { send(std::move(frame)); });
        });
        return {};
      },
      send);
}

// `reader`: nullptr if it is not here; then, and if it cannot be read, the piece is empty.
std::string BlobPuller::piece_of(const peer::BlobPull& asked, const storage::BlobReader* reader) {
  peer::PeerFrame frame;
  peer::BlobPiece& piece = *frame.mutable_blob_piece();
  piece.set_hash(asked.hash());
  piece.set_offset(asked.offset());
  absl::StatusOr<std::string> bytes = reader != nullptr ? reader->read(asked.offset(), piece_bytes) : std::string();
  if (!bytes.ok() && reader->is_here()) files_.discard_damaged(asked.hash());
  if (!bytes.ok()) (void)disk_.submit([this] { last_reader_ = nullptr; });
  if (bytes.ok()) piece.set_bytes(*std::move(bytes));
  piece.set_crc(crc32c(piece.bytes()));
  return frame.SerializeAsString();
}

}  // namespace chasqui
