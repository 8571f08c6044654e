// Starts a scrub, or records its result. The scans themselves run outside apply (core/node/integrity/scrub.h).
#include <set>

#include "core/base/bounds.h"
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
    if (stored == nullptr || header == nullptr || stored->erase_ms() != 0) continue;
    const std::optional<client::Event> last = view.event(*conversation, Seq(header->head()));
    if (!last || !last->change().has_delete_group()) continue;
    state::Group group = *stored;
    schedule_erasure(view, *conversation, group, effects);
    effects.put(keys::group(view.shard(), *conversation), std::move(group));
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
  const bool is_complete = result.damaged().empty() && result.unverified().empty() &&
                           static_cast<std::uint64_t>(result.deleted_groups_size()) < bounds::scrub_deleted_groups_max;
  effects.scrubbed_ms = is_complete ? view.time().ms : 0;
  return effects;
}

}  // namespace chasqui::shard
