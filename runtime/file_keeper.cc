#include "runtime/file_keeper.h"

#include <sodium.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/bounds.h"
#include "runtime/logging.h"

namespace chasqui {
namespace {

constexpr std::uint64_t hours_for_all = 14 * 24;
constexpr std::uint64_t read_at_once = 1 << 20;

}  // namespace

void FileKeeper::look(std::uint64_t hour) {
  (void)worker_.submit([this, hour] {
    look_at_owed();
    read_through(hour);
    for (std::size_t node = 0; node < nodes_.size(); ++node) {
      for (std::uint32_t shard = 0; shard < rows_.shards() && !is_stopping_; ++shard) {
        (void)compare(node, ShardId(shard));
      }
    }
    if (is_stopping_) return;
    const std::uint64_t removed = files_.blobs->sweep([this](const std::string& hash) { return rows_.is_named(hash); });
    const std::uint64_t given_up = files_.uploads->sweep();
    if (removed + given_up == 0) return;
    logging::log(logging::Level::Info, "removed files that nobody wants", {{"files", removed}, {"uploads", given_up}});
  });
}

// If no job finds room, one waits that sees to this too.
void FileKeeper::look_at(std::size_t node, ShardId shard, bool is_question) {
  {
    const std::lock_guard lock(mutex_);
    bool& asked = owed_[{node, shard}];
    asked = asked || is_question;
  }
  (void)worker_.submit([this] { look_at_owed(); });
}

void FileKeeper::look_at_owed() {
  std::map<std::pair<std::size_t, ShardId>, bool> owed;
  {
    const std::lock_guard lock(mutex_);
    owed.swap(owed_);
  }
  for (const auto& [replica, is_question] : owed) {
    const auto& [node, shard] = replica;
    if (compare(node, shard) && is_question) nodes_[node].has_all_files(shard);
  }
}

// Of a shard without a replica here there are no rows.
bool FileKeeper::compare(std::size_t node, ShardId shard) const {
  std::vector<NodeId> others = placement_.get()->nodes_of(shard);
  std::erase(others, nodes_[node].node);
  bool is_told = false;
  bool is_missing = false;
  rows_.for_each(node, shard, [&](const FileRow& row) {
    const bool has_moved = files_.blobs->has_moved(row.hash);
    if ((has_moved && mover_ != nullptr) || files_.blobs->has(row.hash)) return !is_stopping_;
    if (has_moved) {
      is_missing = true;
      if (!std::exchange(is_told, true)) {
        logging::log(logging::Level::Error, "files are in an object store: set media.object_store as it was",
                     {{"one", absl::BytesToHexString(row.hash)}, {"shard", shard.value()}});
      }
      return !is_stopping_;
    }
    const absl::Status learned = mover_ != nullptr ? mover_->learn(row.hash) : absl::NotFoundError("");
    if (learned.ok()) return !is_stopping_;
    is_missing = true;
    if (!others.empty()) {
      nodes_[node].want({row.hash, row.size_bytes, others});
    } else if (absl::IsNotFound(learned)) {
      logging::log(logging::Level::Error, "a file is lost: restore it from a backup of the folder `files`",
                   {{"file", absl::BytesToHexString(row.hash)}});
    }
    return !is_stopping_;
  });
  return !is_missing && !is_stopping_;
}

// Of each hour those whose hash begins so: however often the process starts anew, all have their turn.
void FileKeeper::read_through(std::uint64_t hour) const {
  files_.blobs->for_each([&](const std::string& hash) {
    const auto number =
        static_cast<std::uint64_t>(static_cast<std::uint8_t>(hash[0])) << 8 | static_cast<std::uint8_t>(hash[1]);
    if (is_stopping_ || number % hours_for_all != hour % hours_for_all) return;
    if (absl::IsDataLoss(read_whole(hash))) files_.discard_damaged(hash);
  });
}

// Sums of 32 bits are enough for who fetches it. Here it is also what it is named for.
absl::Status FileKeeper::read_whole(const std::string& hash) const {
  const auto reader = files_.blobs->read(hash);
  if (!reader.ok()) return reader.status();
  crypto_generichash_state state{};
  crypto_generichash_init(&state, nullptr, 0, bounds::digest_bytes);
  for (std::uint64_t at = 0; at < (*reader)->size_bytes(); at += read_at_once) {
    const absl::StatusOr<std::string> bytes = (*reader)->read(at, read_at_once);
    if (!bytes.ok()) return bytes.status();
    if (is_stopping_) return absl::CancelledError("the server stops");
    crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(bytes->data()), bytes->size());
  }
  std::string found(bounds::digest_bytes, '\0');
  crypto_generichash_final(&state, reinterpret_cast<unsigned char*>(found.data()), found.size());
  return found == hash ? absl::OkStatus() : absl::DataLossError("other bytes than it is named for");
}

}  // namespace chasqui
