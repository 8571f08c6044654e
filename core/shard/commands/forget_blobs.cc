// Blobs that no payload has named for a day go. Whoever proposed it has read which are due; one that was named or
// stored again meanwhile has another time, or none. Bounded, so that an apply stays short.
#include <set>
#include <string>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/shard/commands/commands.h"

namespace chasqui::shard {

Effects forget_blobs(const ShardView& view, const log::ForgetBlobs& command) {
  if (static_cast<std::uint64_t>(command.blobs_size()) > bounds::expiries_per_command_max) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            absl::StrCat("the forget_blobs command has ", command.blobs_size(),
                                         " blobs, but the limit is ", bounds::expiries_per_command_max, ": split it"));
  }
  Effects effects;
  std::set<std::pair<ConversationId, std::string>> gone;
  for (const log::DueBlob& due : command.blobs()) {
    const auto conversation = ConversationId::parse(due.conversation());
    const bool is_due = due.expires_ms() > 0 && due.expires_ms() <= view.time().ms;
    if (!conversation || due.hash().size() != bounds::digest_bytes || !is_due) continue;
    const state::Blob* blob = view.blob(*conversation, due.hash());
    const bool is_current = blob != nullptr && blob->expires_ms() == due.expires_ms();
    // A gap has taken the blob's row, and has left its row in the schedule.
    const bool is_orphan =
        !is_current && view.level() >= levels::checksums && view.releases(due.expires_ms(), *conversation, due.hash());
    if (!is_current && !is_orphan) continue;
    if (!gone.insert({*conversation, due.hash()}).second) continue;
    CHASQUI_MARK("blob_forgotten");
    effects.remove(keys::unnamed_blob(view.shard(), due.expires_ms(), due.hash(), *conversation));
    if (is_current) effects.remove(keys::blob(view.shard(), due.hash(), *conversation));
    --effects.unnamed_blobs;
  }
  return effects;
}

}  // namespace chasqui::shard
