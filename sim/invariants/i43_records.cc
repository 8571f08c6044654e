// The rules of I43 for records (core/shard/records.h).
#include <algorithm>

#include "core/base/digest.h"
#include "core/shard/group_work.h"
#include "core/shard/records.h"
#include "core/shard/search_words.h"
#include "sim/invariants/i43_restores.h"

namespace chasqui::sim {

void Restores::check_record(const Key& key) {
  using enum shard::Table;
  const bool is_restored = fact_.restored->get(key.bytes).has_value();
  // The restore founds a shard of a new cell itself, if nothing of it was captured.
  const bool is_first_row = key.bytes == shard::record_key(key.shard, Settings, shard::sweep_setting) ||
                            key.bytes == shard::group_rules_marker_key(key.shard);
  if (is_first_row && cell_of(key.shard, fact_.shards)) return expect(is_restored, key.bytes, "a marker is lost");
  switch (static_cast<shard::Table>(key.table)) {
    case Audit:
      if (is_own_entry(key.bytes)) return;
      [[fallthrough]];
    case AccessLog:
    case Invitations:
    case Identities:
    case Reports:
    case ResolvedReports:
      return expect_as_in(newest(key.shard), key, "an audit entry, invitation, identity or report is lost or outdated");
    case Embedded: return expect_as_in(newest(key.shard), key, "an application's ID names an outdated account");
    case PushTokens: return expect_as_in(newest(key.shard), key, "the owner of a phone's token is outdated");
    case Issued: return expect_as_in(newest(key.shard), key, "the list of an issuer's grants is outdated");
    case GroupRules: return expect_as_in(newest(key.shard), key, "a default group or a claim's group is outdated");
    case Work:
    case GroupWork: return expect(is_restored || !fact_.captured->get(key.bytes), key.bytes, "queued work is lost");
    case Cancelled: return expect_as_in(fact_.captured, key, "the cancellation of a sign-up is lost");
    case Requests: return expect_as_in(fact_.captured, key, "an Idempotency-Key is forgotten, or names a lost event");
    case Settings: {
      // The index of names belongs to the captured accounts, and a later retention period deletes messages.
      const bool is_latest =
          key.name == shard::vapid_setting || (key.name != shard::name_index_setting && !fact_.skips_deletions);
      return expect_as_in(is_latest ? newest(key.shard) : fact_.captured, key, "a setting is lost or outdated");
    }
    case FileGrants:
    case PushQueues: return expect(!is_restored, key.bytes, "a grant or push refers to a seq that may be reused");
    case Deleted: {
      const UserId user(first_8(key.name));
      const bool is_erased = fact_.captured->get(keys::account(key.shard, user)) && !has_account(user);
      return expect(is_restored == (is_erased || fact_.captured->get(key.bytes)), key.bytes,
                    "the record of a deleted account is wrong");
    }
    case Leavers: return;  // check_conversation() requires the flags themselves
    case Pending: return check_pending(key);
    case Flags:
    case Names: {
      const UserId user(row_in<records::Record>(fact_.restored, key.bytes).user());
      return expect(!is_restored || derived_records(key.shard, user).contains(key.bytes), key.bytes,
                    "the index of names or roles is outdated");
    }
  }
}

bool Restores::is_own_entry(const std::string& key) const {
  return !fact_.captured->get(key) && !fact_.latest->get(key) &&
         row_in<records::Record>(fact_.restored, key).audit().action() == "backup.restore";
}

void Restores::check_own_entry() {
  const std::string prefix = shard::record_key(ShardId(0), shard::Table::Audit, "");
  const auto& rows = fact_.restored->all();
  const auto own = std::count_if(rows.lower_bound(prefix), rows.lower_bound(keys::prefix_end(prefix)),
                                 [&](const auto& row) { return is_own_entry(row.first); });
  expect(own == 1, prefix, "the audit log does not record the restore exactly once");
}

void Restores::check_pending(const Key& key) {
  const auto conversation = ConversationId::parse(key.name.substr(sizeof(std::uint64_t)));
  const bool is_restored = fact_.restored->get(key.bytes).has_value();
  const records::Pending restored = row_in<records::Record>(fact_.restored, key.bytes).pending();
  const std::uint64_t kept = conversation ? restore_point(*conversation) : 0;
  expect(restored.done() <= restored.head() && restored.head() <= (conversation ? header(*conversation).head() : 0),
         key.bytes, "pending work is ahead of its conversation");
  if (!fact_.captured->get(key.bytes)) return;
  const records::Pending captured = row_in<records::Record>(fact_.captured, key.bytes).pending();
  if (is_restored && restored.is_for_polling() != captured.is_for_polling()) {
    const auto account = row_in<state::Account>(fact_.restored, keys::account(key.shard, UserId(first_8(key.name))));
    const bool polls = account.security().is_bot() && !account.security().has_webhook();
    return expect(restored.is_for_polling() == polls, key.bytes, "a bot's events wait for the wrong consumer");
  }
  expect(is_restored && restored.done() == std::min(captured.done(), kept) &&
             restored.head() >= std::min(captured.head(), kept),
         key.bytes, "pending work is lost");
}

std::set<std::string> Restores::derived_records(ShardId shard, UserId user) const {
  const auto account = row_in<state::Account>(fact_.restored, keys::account(shard, user));
  std::set<std::string> derived;
  const auto add_if = [&](bool has_flag, char flag) {
    if (has_flag) derived.insert(shard::record_key(shard, shard::Table::Flags, flag + account.handle()));
  };
  add_if(account.security().is_admin(), 'a');
  add_if(account.security().is_bot(), 'b');
  add_if(account.security().is_suspended(), 's');
  if (const state::Scim& scim = account.security().scim(); scim.bot() != 0 && !scim.is_deleted())
    derived.insert(shard::provisioned_key(shard, UserId(scim.bot()), account.handle()));
  for (const std::string& word : shard::indexed_words(account))
    derived.insert(shard::record_key(shard, shard::Table::Names, word + '\0' + shard::big_endian_64(user.value())));
  return derived;
}

void Restores::check_derived_records(const Key& account) {
  const std::string setting = shard::record_key(account.shard, shard::Table::Settings, shard::name_index_setting);
  const bool has_all_names = row_in<records::Record>(fact_.restored, setting).name_index().is_complete();
  const std::string names = shard::record_key(account.shard, shard::Table::Names, "");
  for (const std::string& key : derived_records(account.shard, account.user)) {
    expect(fact_.restored->get(key) || (key.starts_with(names) && !has_all_names), key,
           "the index of names or roles lacks an account");
  }
}

}  // namespace chasqui::sim
