// The steps of a Reconciliation. Each reads and changes one shard.
#pragma once

#include <string>

#include "core/restore/reconciliation.h"

namespace chasqui::restore {

// The conversation's latest restore point, or 0 if it is lost. Higher seqs will be given to other events than before.
[[nodiscard]] std::uint64_t last_kept_seq(const State& state, const ConversationId& id);

void record_restore_point(Reconciliation& own, HistoryEpoch epoch, const keys::Parsed& key, const Row& header);
// The user blocks `other`, unless their shard knows a stance of `version` or later.
void adopt_block(Editor& editor, UserId user, UserId other, std::uint64_t version);
void forget_lost_files(Editor& editor, const Plan& plan);

// Gives a shard outside cell 0 its first rows, if it was captured before its first command.
void complete_founding(const State& state, ShardId shard);
// The user whose account or tombstone the row is, if that is outside cell 0; otherwise 0. In cell 0, the row of the
// username stands for both.
[[nodiscard]] UserId user_outside_first_cell(const State& state, const keys::Parsed& key);
[[nodiscard]] UserId user_of_record(const keys::Parsed& key);  // whose name begins with a user

// These make the usernames agree with the accounts outside cell 0, whose shards were captured at other times. The
// second and the fourth handle the updates of the first and the third.
void check_handle(Reconciliation& own, const std::string& handle, UserId holder);
void release_unused_handle(Reconciliation& own, const std::string& handle, UserId holder);
void claim_handle(Reconciliation& own, const std::string& handle, UserId user);
void restore_handle(Editor& editor, const std::string& handle, UserId user);

// Each compares the restored state with `plan.latest`.
[[nodiscard]] Reapplied reapply_restrictions(Editor& editor, const Plan& plan);
void reapply_account(Editor& editor, const Plan& plan, UserId user, Reapplied& counts);
void reapply_hidden(Editor& editor, const keys::Parsed& key, const state::Hidden& latest);
void reapply_deletion(Editor& editor, const Plan& plan, const keys::Parsed& key, const client::Event& latest,
                      Reapplied& counts);
void reapply_group(Editor& editor, const Plan& plan, const keys::Parsed& key, const state::Group& latest,
                   Reapplied& counts);

void reapply_records(Editor& editor, const Plan& plan);
// Adds the plan's entry to the audit log. Call it after reapply_records(), which would remove the entry.
void record_restore(Editor& editor, const Plan& plan);
// Makes a record that names seqs consistent with the restored conversation.
void rewind_record(Reconciliation& own, const keys::Parsed& key, const Row& row);

// A user's shard asks for last_kept_seq(), and cuts its rows at the answer before their index entry is rebuilt.
void ask_kept_seq(Reconciliation& own, UserId user, const ConversationId& id);
void tell_kept_seq(Reconciliation& own, UserId user, const ConversationId& id);
void rewind_pending_work(Editor& editor, UserId user, const ConversationId& id, std::uint64_t kept);
void cut_hidden(Editor& editor, UserId user, const ConversationId& id, std::uint64_t kept);

// Returns false if the block already exists or the account does not.
bool block(Editor& editor, UserId user, UserId other);

// These rebuild the conversations' gates from the users' blocks.
void send_stance(Reconciliation& own, UserId user, const ConversationId& id);
void sync_gate(Editor& editor, UserId user, const ConversationId& id, std::uint32_t stance);

// These rebuild the users' indexes from the conversations. The first takes any row.
void send_index_entries(Reconciliation& own, const keys::Parsed& key, const Row& row);
void index_membership(Reconciliation& own, UserId user, const ConversationId& id,
                      const exchange::Membership& membership);
void index_invitation(Editor& editor, UserId user, const ConversationId& id, const exchange::Invited& invited);
void survey_passive_members(Editor& editor);
void flag_leaver(Editor& editor, UserId user, const ConversationId& id);

// Asserts what the steps guarantee for any verified input. It reads the state once, without the events.
void check_postconditions(const Editor& editor, const Plan& plan);

}  // namespace chasqui::restore
