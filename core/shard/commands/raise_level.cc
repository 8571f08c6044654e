// The shard's feature level rises. A program that does not apply the new level refuses as it would any command that it
// does not know; it never meets one, since its node's store was closed to it before this was proposed.
#include "core/shard/commands/commands.h"
#include "core/shard/group_work.h"
#include "core/shard/leavers.h"
#include "core/shard/passive_members.h"
#include "core/shard/records.h"

namespace chasqui::shard {

// A setting is copied only to the shards of cell 0. The others begin with its marker, so they always look it up.
void found_shard(const ShardView& view, Effects& effects) {
  records::Record marker;
  marker.set_marker(true);
  effects.put(record_key(view.shard(), Table::Settings, sweep_setting), serialize(marker));
  effects.put(group_rules_marker_key(view.shard()), serialize(marker));
}

Effects raise_level(const ShardView& view, const log::RaiseLevel& command) {
  if (command.level() > view.level_max()) return unknown_command();
  Effects effects;
  if (command.level() > view.level()) effects.level = command.level();
  if (cell_of(view.shard(), view.shards()) && view.level() == levels::first && command.level() >= levels::cells) {
    effects.history_epoch = std::max(command.history_epoch(), 1U);
    found_shard(view, effects);
  }
  // Accounts may have been suspended or deleted without flags. A new shard rises from the first level, and has none.
  const bool lacks_flags = view.level() >= levels::accounts && view.level() < levels::organizations;
  if (lacks_flags && command.level() >= levels::organizations && view.shard() != map_shard_of(view.shards()))
    add_leaver_work(view, leaver_survey_key(view.shard()), effects);
  const bool lacks_passive = view.level() >= levels::accounts && view.level() < levels::passive_members;
  if (lacks_passive && command.level() >= levels::passive_members && view.shard() != map_shard_of(view.shards()))
    add_passive_work(passive_survey_key(view.shard()), effects);
  return effects;
}

}  // namespace chasqui::shard
