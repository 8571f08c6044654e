// The shard's feature level rises. A program that does not apply the new level refuses as it would any command that it
// does not know; it never meets one, since its node's store was closed to it before this was proposed.
#include "core/shard/commands/commands.h"
#include "core/shard/leavers.h"

namespace chasqui::shard {

Effects raise_level(const ShardView& view, const log::RaiseLevel& command) {
  if (command.level() > view.level_max()) return unknown_command();
  Effects effects;
  if (command.level() > view.level()) effects.level = command.level();
  // Accounts may have been suspended or deleted without flags. A new shard rises from the first level, and has none.
  const bool lacks_flags = view.level() >= levels::accounts && view.level() < levels::organizations;
  if (lacks_flags && command.level() >= levels::organizations && view.shard() != map_shard_of(view.shards()))
    add_leaver_work(view, leaver_survey_key(view.shard()), effects);
  return effects;
}

}  // namespace chasqui::shard
