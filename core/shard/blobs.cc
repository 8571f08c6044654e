#include "core/shard/blobs.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/few.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/points.h"

namespace chasqui::shard {

std::int64_t unnamed_until_ms(LogTime since) {
  return since.ms + CHASQUI_FEW(unnamed_kept_ms / 1'000) * 1'000;
}

bool is_blob(const ShardView& view, std::string_view picture) {
  return view.level() >= levels::blobs && picture.size() == bounds::digest_bytes;
}

std::optional<std::uint32_t> refuse_blobs(const ShardView& view, const ConversationId& conversation,
                                          const log::Send& command) {
  if (view.level() < levels::blobs) return std::nullopt;
  const bool has_all = std::ranges::all_of(command.blobs(), [&](const std::string& hash) {
    return hash.size() == bounds::digest_bytes && view.blob(conversation, hash) != nullptr;
  });
  if (has_all) return std::nullopt;
  CHASQUI_MARK("unknown_blob_named");
  return client::FAILED_PRECONDITION;
}

void name_blobs(const ShardView& view, const ConversationId& conversation, const log::Send& command,
                client::Event& event, Effects& effects) {
  if (view.level() < levels::blobs) return;
  const auto name = [&](const std::string& hash) {
    event.add_blobs(hash);
    effects.namings.push_back({conversation, hash, 1});
  };
  std::ranges::for_each(command.blobs(), name);
  if (view.level() < levels::renditions) return;
  // Released clients forward a photo without copying its rendition.
  for (const std::string& hash : command.optional_blobs()) {
    if (hash.size() != bounds::digest_bytes || view.blob(conversation, hash) == nullptr) continue;
    name(hash);
  }
}

void count_namings(const ShardView& view, Effects& effects) {
  std::map<std::pair<ConversationId, std::string>, int> changes;
  for (Effects::Naming& naming : effects.namings) {
    CHASQUI_ASSERT(naming.count == 1 || naming.count == -1, "a naming adds or drops one reference");
    changes[{naming.conversation, std::move(naming.hash)}] += naming.count;
  }
  for (const auto& [named, change] : changes) {
    const auto& [conversation, hash] = named;
    if (change == 0) continue;
    const state::Blob* stored = view.blob(conversation, hash);
    if (stored == nullptr) continue;  // a gap, which must not stop every replica
    if (change > 0 && stored->names() > 0 && CHASQUI_CANARY("second_naming_uncounted")) continue;
    state::Blob blob = *stored;
    CHASQUI_ASSERT(change > 0 || blob.names() >= static_cast<std::uint64_t>(-change), "who lets go has held on");
    blob.set_names(blob.names() + static_cast<std::uint64_t>(change));
    if (blob.expires_ms() != 0 && !CHASQUI_CANARY("collected_while_named")) {
      effects.remove(keys::unnamed_blob(view.shard(), blob.expires_ms(), hash, conversation));
      --effects.unnamed_blobs;
      blob.clear_expires_ms();
    }
    if (blob.names() == 0) {
      blob.set_expires_ms(unnamed_until_ms(view.time()));
      effects.put(keys::unnamed_blob(view.shard(), blob.expires_ms(), hash, conversation), std::string("1"));
      ++effects.unnamed_blobs;
    }
    effects.put(keys::blob(view.shard(), hash, conversation), std::move(blob));
  }
}

}  // namespace chasqui::shard
