// The floor of a conversation: the seq up to which retention has deleted the rows of its events
// (docs/decisions/0072-retention-deletes-rows.md).
//
// Invariants:
// - floor_seq <= retention_seq, so a row is deleted only after its content was erased and its files were released.
// - The floor stays below the last message that each member can see. That message gives the chat list its time and a
//   reader something to mark as read, and released clients wait for it before they report a finished sync.
// - The rows above the floor are gapless, and lead from state.Floor.chain to the header's chain.
// - At or below the floor, exactly the rows that outlive it exist.
#pragma once

#include "core/shard/effects.h"
#include "core/shard/view.h"

namespace chasqui::shard {

// Group changes, deletions and deleted messages are kept, because offline devices and restores need them.
[[nodiscard]] bool outlives_floor(const client::Event& event);

// Whether the floor can rise by one. `next` is the event above it, or an empty event if that row is missing.
[[nodiscard]] bool can_raise_floor(const state::Header& header, const client::Event& next);

// Deletes at most bounds::expiries_per_command_max rows whose content earlier commands have erased.
void raise_floor(const ShardView& view, const ConversationId& conversation, state::Header& header, Effects& effects);

}  // namespace chasqui::shard
