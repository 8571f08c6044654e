#include "core/shard/records.h"

#include <algorithm>
#include <set>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/shard/access.h"
#include "core/shard/effects.h"
#include "core/shard/group_work.h"
#include "core/shard/leavers.h"
#include "core/shard/search_words.h"
#include "core/shard/view.h"
#include "core/wire/big_endian.h"

namespace chasqui::shard {
namespace {

constexpr std::size_t key_tag_offset = 2;

std::set<std::string> derived_keys(const ShardView& view, UserId user, const state::Account* account) {
  std::set<std::string> derived;
  if (account == nullptr) return derived;
  const auto add = [&](Flag flag) {
    derived.insert(record_key(view.shard(), Table::Flags, static_cast<char>(flag) + account->handle()));
  };
  if (account->security().is_admin()) add(Flag::Admin);
  if (account->security().is_bot()) add(Flag::Bot);
  if (account->security().is_suspended()) add(Flag::Suspended);
  if (const state::Scim& scim = account->security().scim(); scim.bot() != 0 && !scim.is_deleted())
    derived.insert(provisioned_key(view.shard(), UserId(scim.bot()), account->handle()));
  if (view.record(record_key(view.shard(), Table::Settings, name_index_setting)) == nullptr) return derived;
  for (const std::string& word : indexed_words(*account)) {
    derived.insert(record_key(view.shard(), Table::Names, word + '\0' + big_endian_64(user.value())));
  }
  return derived;
}

void reindex(const ShardView& view, UserId user, const state::Account* before, const state::Account* after,
             Effects& effects) {
  std::set<std::string> stale = derived_keys(view, user, before);
  records::Record record;
  record.set_user(user.value());
  for (const std::string& key : derived_keys(view, user, after)) {
    if (stale.erase(key) == 0) effects.put(key, serialize(record));
  }
  for (const std::string& key : stale) effects.remove(key);
}

}  // namespace

std::string big_endian_64(std::uint64_t value) {
  std::string bytes;
  wire::append_u32(static_cast<std::uint32_t>(value >> 32), bytes);
  wire::append_u32(static_cast<std::uint32_t>(value), bytes);
  return bytes;
}

std::string time_ordered_prefix(std::int64_t time_ms, std::uint16_t sequence) {
  return big_endian_64(~(static_cast<std::uint64_t>(time_ms) << 16 | sequence));
}

std::string ids_older_than(std::int64_t time_ms) {
  constexpr std::int64_t time_ms_max = std::int64_t{1} << 48;
  return time_ordered_prefix(std::clamp<std::int64_t>(time_ms, 1, time_ms_max) - 1, UINT16_MAX);
}

std::string record_key(ShardId shard, Table table, std::string_view name) {
  return keys::record(shard, static_cast<char>(table), name);
}

std::string hashed_record_key(ShardCount shards, Table table, std::string_view name) {
  return record_key(ShardId(xxh3_64(name) % shards.value), table, name);
}

std::string deleted_key(ShardId shard, UserId user) {
  return record_key(shard, Table::Deleted, big_endian_64(user.value()));
}

std::string cancelled_key(ShardId shard, UserId user) {
  return record_key(shard, Table::Cancelled, big_endian_64(user.value()));
}

std::string provisioned_key(ShardId shard, UserId bot, std::string_view handle) {
  const std::string name = static_cast<char>(Flag::Provisioned) + big_endian_64(bot.value()).append(handle);
  return record_key(shard, Table::Flags, name);
}

std::string pending_key(ShardId shard, UserId user, std::string_view conversation) {
  return record_key(shard, Table::Pending, big_endian_64(user.value()).append(conversation));
}

std::string file_grant_key(ShardId shard, const ConversationId& conversation, Seq seq, UserId user) {
  return record_key(shard, Table::FileGrants,
                    conversation.str() + big_endian_64(seq.value()) + big_endian_64(user.value()));
}

std::optional<records::Record> find_record(const ShardView& view, const std::string& key) {
  const std::string* bytes = view.record(key);
  records::Record record;
  if (bytes == nullptr || !record.ParseFromString(*bytes)) return std::nullopt;
  return record;
}

void add_pending_work(const ShardView& view, UserId user, std::string_view conversation, Seq done, Seq head,
                      Effects& effects) {
  std::string key = pending_key(view.shard(), user, conversation);
  records::Record record = find_record(view, key).value_or(records::Record());
  const state::Account* account = view.account(user);
  const bool is_for_polling = view.level() >= levels::organizations && !conversation.empty() && account != nullptr &&
                              polls_for_events(*account);
  if (!record.has_pending() || record.pending().is_for_polling() != is_for_polling) {
    record.clear_pending();
    record.mutable_pending()->set_done(done.value());
    record.mutable_pending()->set_is_for_polling(is_for_polling);
  }
  record.mutable_pending()->set_head(std::max(record.pending().head(), head.value()));
  effects.put(std::move(key), serialize(record));
  if (!is_for_polling) effects.consequences.emplace_back(WorkQueued{{Job::PendingWork, user}});
}

void index_changed_accounts(const ShardView& view, Effects& effects) {
  if (view.level() < levels::administration) return;
  constexpr std::size_t account_key_bytes = 12;
  for (std::size_t i = 0, count = effects.changes.size(); i < count; ++i) {
    const Effects::Change& change = effects.changes[i];
    if (change.key.size() != account_key_bytes) continue;  // most commands parse no key
    const auto key = keys::parse(change.key);
    if (!key || key->kind != keys::Kind::Account) continue;
    CHASQUI_ASSERT(key->shard == view.shard(), "an account's derived records are in its own shard");
    const state::Account* after = change.row ? &std::get<state::Account>(*change.row) : nullptr;
    const std::optional<GroupWorkKind> work = group_work_after(view, view.account(key->user), after);
    const bool leaves = view.level() >= levels::organizations && becomes_leaver(view.account(key->user), after);
    reindex(view, key->user, view.account(key->user), after, effects);  // invalidates `change` and `after`
    if (work) add_group_work(view, key->user, *work, effects);
    if (leaves) add_leaver_work(view, leaver_work_key(view.shard(), key->user), effects);
  }
}

void index_account(const ShardView& view, UserId user, Effects& effects) {
  reindex(view, user, nullptr, view.account(user), effects);
}

bool writes_records(const Effects& effects) {
  return std::ranges::any_of(
      effects.changes, [](const Effects::Change& change) { return change.row && change.key[key_tag_offset] == 'A'; });
}

}  // namespace chasqui::shard
