// Erases the messages of a deleted group and releases their files. The erasure begins a day after the deletion, so that
// devices which were offline can still fetch the last messages.
#include <algorithm>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/shard/about.h"
#include "core/shard/blobs.h"
#include "core/shard/commands/commands.h"

namespace chasqui::shard {

void schedule_erasure(const ShardView& view, const ConversationId& conversation, state::Group& group,
                      Effects& effects) {
  group.set_erase_ms(unnamed_until_ms(view.time()));
  effects.put_new(keys::expiry(view.shard(), group.erase_ms(), conversation, Seq()), std::string("1"));
  ++effects.expiries;
  effects.consequences.emplace_back(ErasureScheduled{group.erase_ms()});
}

Effects erase_group(const ShardView& view, const log::EraseGroup& command) {
  const auto conversation = ConversationId::parse(command.conversation());
  const state::Group* stored = conversation ? view.group(*conversation) : nullptr;
  if (stored == nullptr || stored->erase_ms() == 0 || stored->erase_ms() > view.time().ms) return {};
  const state::Header* stored_header = view.header(*conversation);
  if (stored_header == nullptr || stored->erased_to() >= stored_header->head()) return {};

  Effects effects;
  state::Header header = *stored_header;
  state::Group group = *stored;
  const std::uint64_t from = std::max(stored->erased_to(), header.floor_seq());
  group.set_erased_to(std::min(header.head(), from + bounds::expiries_per_command_max));
  CHASQUI_ASSERT(group.erased_to() > stored->erased_to(), "each command advances the erasure");
  for (std::uint64_t seq = from + 1; seq <= group.erased_to(); ++seq) {
    std::optional<client::Event> event = view.event(*conversation, Seq(seq));
    if (event && has_erasable_payload(*event))
      erase_message(view, *conversation, *std::move(event), Seq(), header, effects);
  }
  if (group.erased_to() == header.head()) {
    effects.remove(keys::expiry(view.shard(), group.erase_ms(), *conversation, Seq()));
    --effects.expiries;
  }
  effects.put(keys::header(view.shard(), *conversation), std::move(header));
  effects.put(keys::group(view.shard(), *conversation), std::move(group));
  return effects;
}

}  // namespace chasqui::shard
