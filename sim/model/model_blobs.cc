// Which bytes a conversation has for its messages to name: from level 3 on.
#include <algorithm>

#include "core/base/direct_object.h"
#include "sim/model/model.h"

namespace chasqui::sim {
namespace {

constexpr std::uint64_t day_s = std::uint64_t{24} * 3'600;

}  // namespace

// log.proto, StoreBlob: "from now on messages there may name them". Said again, it is kept for another day.
void Model::apply(const LoggedEntry& entry, const LoggedBlob& blob) {
  if (level_ < 3 || blob.size_bytes == 0 || blob.hash.size() != 32) return;
  const std::string direct_id = level_ < 15 ? "" : blob.direct_id;
  const std::int64_t time_ms = entry.time.ms + time_corrected_ms(entry.shard);
  if (!direct_id.empty() && (direct_id.size() != 16 || time_ms > direct_deadline_ms(direct_id))) return;
  const auto [known, is_new] = blobs_.try_emplace({blob.conversation, blob.hash}, blob.size_bytes, blob.user);
  if (is_new || !known->second.direct_id.empty()) known->second.direct_id = direct_id;
  if (is_new) known->second.stored_index = entry.index;
  known->second.stored = entry.time;
  known->second.erased_before = erased_;
}

// log.proto, MoveBlobs: "A row that another entry has stored, and that of a direct upload, is left alone."
void Model::apply(const LoggedEntry& /*entry*/, const LoggedMovedBlob& moved) {
  const auto known = blobs_.find({moved.conversation, moved.hash});
  if (level_ < 18 || known == blobs_.end() || !known->second.direct_id.empty()) return;
  if (known->second.stored_index == moved.stored) known->second.is_moved = true;
}

bool Model::lacks_blob(const LoggedSend& send) const {
  return level_ >= 3 && std::ranges::any_of(send.blobs, [&](const std::string& hash) {
           return !blobs_.contains({send.conversation, hash});
         });
}

// "Blobs that no payload has named for a day are forgotten".
Model::Names Model::names(const ConversationId& id, const std::string& hash) const {
  const auto blob = blobs_.find({id, hash});
  if (blob == blobs_.end()) return {};
  std::uint64_t count = 0;
  LogTime free_since = blob->second.stored;
  std::uint64_t last_erasure = blob->second.erased_before;
  const Conversation* known = conversation(id);
  for (std::size_t i = 0; known != nullptr && i < known->events.size(); ++i) {
    const Event& event = known->events[i];
    const auto names = static_cast<std::uint64_t>(std::ranges::count(event.blobs, hash));
    if (names > 0 && event.erased && event.erased_as > last_erasure) {
      last_erasure = event.erased_as;
      free_since = event.erased_at;
    }
    if (!event.erased) count += names;
  }
  return {count, count > 0 ? 0 : free_since.ms + static_cast<std::int64_t>(at_most(day_s)) * 1'000};
}

// What is not due by log time, or is named, is left alone.
void Model::apply(const LoggedEntry& entry, const LoggedDueBlob& due) {
  const Names names = this->names(due.conversation, due.hash);
  if (names.ends_ms != 0 && due.expires_ms == names.ends_ms && due.expires_ms <= entry.time.ms) {
    blobs_.erase({due.conversation, due.hash});
  }
}

}  // namespace chasqui::sim
