// The steps of begin_new_history().
#pragma once

#include "core/restore/editor.h"
#include "core/restore/restore.h"

namespace chasqui::restore {

// The conversation's latest restore point, or 0 if it is lost. Higher seqs will be given to other events than before.
[[nodiscard]] std::uint64_t last_kept_seq(const State& state, const ConversationId& id);

// Gives a shard outside cell 0 its first rows, if it was captured before its first command.
void complete_founding(const State& state, ShardId shard);
// The user whose account or tombstone the row is, if that is outside cell 0; otherwise 0. In cell 0, the row of the
// username stands for both.
[[nodiscard]] UserId user_outside_first_cell(const State& state, const keys::Parsed& key);
// Makes the usernames agree with the accounts outside cell 0, whose shards were captured at other times.
void reconcile_handles(Editor& editor);

// Each compares the restored state with `plan.latest`.
void reapply_account(Editor& editor, const Plan& plan, UserId user, Reapplied& counts);
void reapply_hidden(Editor& editor, const keys::Parsed& key, const state::Hidden& latest);
void reapply_deletion(Editor& editor, const Plan& plan, const keys::Parsed& key, const client::Event& latest,
                      Reapplied& counts);
void reapply_group(Editor& editor, const Plan& plan, const keys::Parsed& key, const state::Group& latest,
                   Reapplied& counts);

void reapply_records(Editor& editor, const Plan& plan);
// Adds the plan's entry to the audit log. Call it after reapply_records(), which would remove the entry.
void record_restore(Editor& editor, const Plan& plan);
// Makes pending work consistent with the restored conversations. Call it before the indexes are rebuilt.
void rewind_pending_work(Editor& editor);

// Returns false if the block already exists or the account does not.
bool block(Editor& editor, UserId user, UserId other);

// Rebuilds the users' indexes from the conversations, and the conversations' gates from the users' blocks.
void rebuild_derived_rows(Editor& editor);

// Asserts what the steps guarantee for any verified input. It reads the state once, without the events.
void check_postconditions(const Editor& editor, const Plan& plan);

}  // namespace chasqui::restore
