// Erases the oldest messages of a conversation and releases their files, like disappearing messages. A later
// command deletes their rows.
#include <algorithm>

#include "core/base/bounds.h"
#include "core/shard/about.h"
#include "core/shard/commands/commands.h"
#include "core/shard/floor.h"

namespace chasqui::shard {

Effects apply_retention(const ShardView& view, const log::ApplyRetention& command) {
  const auto conversation = ConversationId::parse(command.conversation());
  if (view.level() < levels::administration || !conversation || view.header(*conversation) == nullptr) return {};
  Effects effects;
  state::Header header = *view.header(*conversation);
  if (view.level() >= levels::floors) raise_floor(view, *conversation, header, effects);
  const std::uint64_t last = std::min(header.head(), header.retention_seq() + bounds::expiries_per_command_max);
  for (std::uint64_t seq = header.retention_seq() + 1; seq <= last; ++seq) {
    std::optional<client::Event> event = view.event(*conversation, Seq(seq));
    if (event && event->time_ms() >= command.before_ms()) break;
    if (event && has_erasable_payload(*event))
      erase_message(view, *conversation, *std::move(event), Seq(), header, effects);
    header.set_retention_seq(seq);
  }
  effects.put(keys::header(view.shard(), *conversation), std::move(header));
  return effects;
}

}  // namespace chasqui::shard
