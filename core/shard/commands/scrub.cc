// Starts a scrub, or records its result. The scans themselves run outside apply (core/node/integrity/scrub.h).
#include <algorithm>
#include <set>

#include "core/base/bounds.h"
#include "core/shard/blobs.h"
#include "core/shard/commands/commands.h"

namespace chasqui::shard {
namespace {

void schedule_deleted_groups(const ShardView& view, const log::ScrubResult& result, Effects& effects) {
  std::set<ConversationId> seen;
  for (const std::string& id : result.deleted_groups()) {
    const auto conversation = ConversationId::parse(id);
    if (!conversation || seen.size() >= bounds::scrub_deleted_groups_max || !seen.insert(*conversation).second)
      continue;
    const state::Group* stored = view.group(*conversation);
    const state::Header* header = view.header(*conversation);
    if (stored == nullptr || header == nullptr || stored->erased_to() >= header->head()) continue;
    if (stored->erase_ms() != 0 && stored->erase_ms() <= unnamed_until_ms(view.time())) continue;
    const std::optional<client::Event> last = view.event(*conversation, Seq(header->head()));
    if (!last || !last->change().has_delete_group()) continue;
    state::Group group = *stored;
    if (group.erase_ms() != 0) {
      effects.remove(keys::expiry(view.shard(), group.erase_ms(), *conversation, Seq()));
      --effects.expiries;
    }
    schedule_erasure(view, *conversation, group, effects);
    effects.put(keys::group(view.shard(), *conversation), std::move(group));
  }
}

void reschedule_postdated_blobs(const ShardView& view, const log::ScrubResult& result, Effects& effects) {
  const std::int64_t due_ms = unnamed_until_ms(view.time());
  std::set<std::string> seen;
  for (const log::DueBlob& listed : result.postdated_blobs()) {
    const auto conversation = ConversationId::parse(listed.conversation());
    const std::string& hash = listed.hash();
    if (!conversation || hash.size() != bounds::digest_bytes || seen.size() >= bounds::scrub_deleted_groups_max)
      continue;
    const std::string key = keys::blob(view.shard(), hash, *conversation);
    const state::Blob* stored = seen.insert(key).second ? view.blob(*conversation, hash) : nullptr;
    if (stored == nullptr || stored->expires_ms() <= due_ms) continue;
    effects.remove(keys::unnamed_blob(view.shard(), stored->expires_ms(), hash, *conversation));
    effects.put(keys::unnamed_blob(view.shard(), due_ms, hash, *conversation), std::string("1"));
    state::Blob blob = *stored;
    blob.set_expires_ms(due_ms);
    effects.put(key, std::move(blob));
  }
}

}  // namespace

Effects scrub(const ShardView& view, const log::Scrub& command) {
  Effects effects;
  effects.consequences.emplace_back(ScrubApplied{command});
  if (!command.has_result() || view.level() < levels::checksums) return effects;

  const log::ScrubResult& result = command.result();
  if (result.has_correction() && result.generation() == view.checksums_generation()) {
    effects.checksums_correction = &result.correction();
  }
  schedule_deleted_groups(view, result, effects);
  reschedule_postdated_blobs(view, result, effects);
  const int listed = std::max(result.deleted_groups_size(), result.postdated_blobs_size());
  const bool is_complete = result.damaged().empty() && result.unverified().empty() &&
                           static_cast<std::uint64_t>(listed) < bounds::scrub_deleted_groups_max;
  effects.scrubbed_ms = is_complete ? view.time().ms : 0;
  return effects;
}

}  // namespace chasqui::shard
