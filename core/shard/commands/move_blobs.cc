// Records that the object store has verified copies of files, so that the replicas no longer need their own
// (docs/decisions/0073-moved-attachments-are-rows.md).
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/shard/commands/commands.h"

namespace chasqui::shard {

Effects move_blobs(const ShardView& view, const log::MoveBlobs& command) {
  if (view.level() < levels::moved_blobs) return unknown_command();
  if (std::cmp_greater(command.blobs_size(), bounds::expiries_per_command_max)) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            absl::StrCat("the move_blobs command has ", command.blobs_size(),
                                         " blobs, but the limit is ", bounds::expiries_per_command_max, ": split it"));
  }
  Effects effects;
  for (const log::MovedBlob& moved : command.blobs()) {
    const auto conversation = ConversationId::parse(moved.conversation());
    if (!conversation || moved.hash().size() != bounds::digest_bytes) continue;
    const state::Blob* stored = view.blob(*conversation, moved.hash());
    // A row that was forgotten and stored again has another object.
    if (stored == nullptr || stored->stored_index() != moved.stored_index() || moved.stored_index() == 0) continue;
    if (stored->is_moved() || !stored->direct_id().empty()) continue;
    CHASQUI_MARK("blob_move_recorded");
    state::Blob blob = *stored;
    blob.set_is_moved(true);
    effects.put(keys::blob(view.shard(), moved.hash(), *conversation), std::move(blob));
  }
  return effects;
}

}  // namespace chasqui::shard
