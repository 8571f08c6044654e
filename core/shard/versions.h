// The rows by which a user's index is scanned in the order of its changes: `U user v version` names, in ascending
// order, exactly the conversations whose entry has that version (core/shard/commands/notify.cc, invariant 2).
#pragma once

#include <span>

#include "core/shard/effects.h"
#include "core/shard/view.h"

namespace chasqui::shard {

struct ChangedEntry {
  Version old;  // 0: the entry is new
  ConversationId conversation;
  friend auto operator<=>(const ChangedEntry&, const ChangedEntry&) = default;
};

// The conversations that changed leave the rows of their old versions and join that of this entry, `now`. `changed`
// must be sorted.
void move_versions(const ShardView& view, UserId user, Version now, std::span<const ChangedEntry> changed,
                   Effects& effects);
inline void move_version(const ShardView& view, UserId user, Version now, const ChangedEntry& changed,
                         Effects& effects) {
  move_versions(view, user, now, {&changed, 1}, effects);
}

}  // namespace chasqui::shard
