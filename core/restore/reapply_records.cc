// Carries administrative records over from the latest state, and rewinds pending work.
#include <algorithm>

#include "core/base/digest.h"
#include "core/restore/steps.h"
#include "core/shard/group_work.h"
#include "core/shard/passive_members.h"
#include "core/shard/records.h"

namespace chasqui::restore {
namespace {

// These records keep their latest known state, so that a restore shortens no audit log and revives no invitation.
bool follows_latest(const keys::Parsed& key, const Plan& plan) {
  using enum shard::Table;
  if (key.kind != keys::Kind::Record || !plan.latest->store.get(keys::numbers(key.shard))) return false;
  const auto table = static_cast<shard::Table>(key.table);
  if (table == Settings && key.name == shard::vapid_setting) return true;  // the latest subscriptions are bound to it
  // A retention period that was set by mistake would erase the restored messages again.
  if (table == Settings) return key.name != shard::name_index_setting && !plan.skips_deletions;
  if (table == PushTokens) return true;  // otherwise a phone would get its previous user's pushes
  if (table == Embedded) return true;    // otherwise a suspended user would get a new account
  return table == Audit || table == AccessLog || table == Invitations || table == Issued || table == Identities ||
         table == Reports || table == ResolvedReports || table == GroupRules;
}

// A SCIM client does not repeat its changes, so the restored conversation must follow the latest record by itself.
void queue_scim_group(Editor& editor, const std::string& changed_key) {
  const std::string prefix = shard::scim_group_key("");
  if (!changed_key.starts_with(prefix)) return;
  records::Record work;
  work.set_marker(true);
  editor.put(shard::scim_group_work_key(changed_key.substr(prefix.size())), shard::serialize(work));
}

}  // namespace

void reapply_records(Editor& editor, const Plan& plan) {
  editor.state().for_each_outside_conversations([&](const keys::Parsed& key, const Row& row) {
    if (!follows_latest(key, plan) || plan.latest->store.get(row.key)) return;
    queue_scim_group(editor, row.key);
    editor.remove(row.key);
  });
  plan.latest->for_each_outside_conversations([&](const keys::Parsed& key, const Row& row) {
    if (!follows_latest(key, plan) || editor.state().store.get(row.key) == row.value) return;
    queue_scim_group(editor, row.key);
    editor.put(row.key, row.value);
  });
}

void record_restore(Editor& editor, const Plan& plan) {
  if (plan.audit_entry.action().empty() || editor.state().is_elsewhere(ShardId(0))) return;
  records::Record record;
  *record.mutable_audit() = plan.audit_entry;
  const std::string id =
      shard::time_ordered_prefix(plan.audit_entry.time_ms(), 0) + shard::big_endian_64(plan.epoch.value());
  editor.put(shard::record_key(ShardId(0), shard::Table::Audit, id), shard::serialize(record));
}

// The groups may be older than their members' accounts, or may have lost a request to check them.
void survey_passive_members(Editor& editor) {
  records::Record marker;
  marker.set_marker(true);
  for (const ShardId shard : editor.state().own_shards()) {
    const auto numbers = editor.state().get<state::Shard>(keys::numbers(shard));
    if (numbers && numbers->feature_level() >= levels::passive_members)
      editor.put(shard::passive_survey_key(shard), shard::serialize(marker));
  }
}

void rewind_record(Reconciliation& own, const keys::Parsed& key, const Row& row) {
  const auto table = static_cast<shard::Table>(key.table);
  if (table == shard::Table::FileGrants || table == shard::Table::PushQueues)
    own.editor().remove(row.key);  // its seqs may be reused
  if (table != shard::Table::Pending) return;
  if (const auto conversation = ConversationId::parse(key.name.substr(sizeof(std::uint64_t))))
    ask_kept_seq(own, user_of_record(key), *conversation);
}

void rewind_pending_work(Editor& editor, UserId user, const ConversationId& id, std::uint64_t kept) {
  const std::string key = shard::pending_key(shard_of(user, editor.state().shards), user, id.bytes());
  auto record = editor.state().get<records::Record>(key);
  if (!record) return;
  record->mutable_pending()->set_done(std::min(record->pending().done(), kept));
  record->mutable_pending()->set_head(std::min(record->pending().head(), kept));
  editor.put(key, shard::serialize(*record));
}

}  // namespace chasqui::restore
