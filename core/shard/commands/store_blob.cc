// A conversation has a blob from now on. Said again, it is kept for another day, if no payload names it yet.
//
// The replicas' own copies are never given up for an object, but an object is replaced by what was verified later.
#include <string>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/direct_object.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/blobs.h"
#include "core/shard/commands/commands.h"

namespace chasqui::shard {

Effects store_blob(const ShardView& view, const log::StoreBlob& command) {
  const auto conversation = ConversationId::parse(command.conversation());
  if (!conversation || command.hash().size() != bounds::digest_bytes || command.size_bytes() == 0) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            "a blob requires a 16-byte conversation ID, a 32-byte hash and a non-zero size");
  }
  if (view.level() < levels::blobs) {
    return Effects::refused(client::FAILED_PRECONDITION, no_files_yet);
  }
  const std::string direct_id = view.level() >= levels::direct_blobs ? command.direct_id() : std::string();
  if (!direct_id.empty() && (direct_id.size() != direct_id_bytes ||
                             is_past_direct_deadline(direct_id, view.time().ms, view.time_corrected_ms()))) {
    return Effects::refused(client::FAILED_PRECONDITION,
                            "the direct upload was verified too long ago: upload the file again");
  }
  Effects effects;
  const state::Blob* stored = view.blob(*conversation, command.hash());
  state::Blob blob = stored == nullptr ? state::Blob() : *stored;
  if (stored == nullptr) {
    blob.set_size_bytes(command.size_bytes());
    blob.set_user(command.user());
    blob.set_stored_index(view.index().value());
  }
  const bool moves = (stored == nullptr || !blob.direct_id().empty()) && blob.direct_id() != direct_id;
  if (moves) blob.set_direct_id(direct_id);
  if (blob.names() == 0) {
    if (blob.expires_ms() != 0) {
      effects.remove(keys::unnamed_blob(view.shard(), blob.expires_ms(), command.hash(), *conversation));
    } else {
      ++effects.unnamed_blobs;
    }
    blob.set_expires_ms(unnamed_until_ms(view.time()));
    effects.put(keys::unnamed_blob(view.shard(), blob.expires_ms(), command.hash(), *conversation), std::string("1"));
  }
  const bool needs_copies = direct_id.empty() && !blob.is_moved();
  if (blob.names() == 0 || moves) effects.put(keys::blob(view.shard(), command.hash(), *conversation), std::move(blob));
  if (needs_copies) effects.consequences.push_back(BlobStored{command.hash(), command.size_bytes()});
  return effects;
}

}  // namespace chasqui::shard
