// Carries administrative records over from the latest state, and rewinds pending work.
#include <algorithm>

#include "core/base/digest.h"
#include "core/restore/steps.h"
#include "core/shard/group.h"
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
  if (table == Embedded) return true;  // otherwise a suspended user would get a new account
  return table == Audit || table == AccessLog || table == Invitations || table == Issued || table == Identities ||
         table == Reports || table == ResolvedReports || table == GroupRules;
}

void rewind_record(Editor& editor, const keys::Parsed& key, const Row& row) {
  const auto conversation = ConversationId::parse(key.name.substr(sizeof(std::uint64_t)));
  if (!conversation) return;
  const std::uint64_t kept = last_kept_seq(editor.state(), *conversation);
  auto record = State::decode<records::Record>(row.value);
  record.mutable_pending()->set_done(std::min(record.pending().done(), kept));
  record.mutable_pending()->set_head(std::min(record.pending().head(), kept));
  editor.put(row.key, shard::serialize(record));
}

}  // namespace

void reapply_records(Editor& editor, const Plan& plan) {
  editor.state().for_each(false, [&](const keys::Parsed& key, const Row& row) {
    if (follows_latest(key, plan) && !plan.latest->store.get(row.key)) editor.remove(row.key);
  });
  plan.latest->for_each(false, [&](const keys::Parsed& key, const Row& row) {
    if (follows_latest(key, plan) && editor.state().store.get(row.key) != row.value) editor.put(row.key, row.value);
  });
}

void record_restore(Editor& editor, const Plan& plan) {
  if (plan.audit_entry.action().empty()) return;
  records::Record record;
  *record.mutable_audit() = plan.audit_entry;
  const std::string id =
      shard::time_ordered_prefix(plan.audit_entry.time_ms(), 0) + shard::big_endian_64(plan.epoch.value());
  editor.put(shard::record_key(ShardId(0), shard::Table::Audit, id), shard::serialize(record));
}

void rewind_pending_work(Editor& editor) {
  editor.state().for_each(false, [&](const keys::Parsed& key, const Row& row) {
    if (key.table == static_cast<char>(shard::Table::Pending)) rewind_record(editor, key, row);
    if (key.table == static_cast<char>(shard::Table::FileGrants) ||
        key.table == static_cast<char>(shard::Table::PushQueues))
      editor.remove(row.key);  // its seqs may be reused
    if (key.kind != keys::Kind::Group) return;
    for (const UserId user : shard::member_users(State::decode<state::Group>(row.value))) {
      const ShardId home = shard_of(user, editor.state().shards);
      if (!editor.state().store.get(shard::deleted_key(home, user))) continue;
      editor.apply(home, [&](const shard::ShardView& view, shard::Effects& effects) {
        shard::add_pending_work(view, user, key.conversation.bytes(), Seq(), Seq(), effects);
      });
    }
  });
}

}  // namespace chasqui::restore
