// The rules of I43 for the rows of users.
#include <algorithm>

#include "core/shard/chat_row.h"
#include "core/shard/direct.h"
#include "core/shard/records.h"
#include "sim/invariants/i43_restores.h"

namespace chasqui::sim {

void Restores::check_account(const Key& key) {
  check_security(key);
  check_derived_records(key);
  const SimStore* source = newest(key.shard);
  const auto latest = row_in<state::Account>(source, key.bytes);
  const auto restored = row_in<state::Account>(fact_.restored, key.bytes);
  if (!fact_.captured->get(key.bytes)) {
    return expect(has_account(key.user) == latest.security().is_suspended() && restored.devices().empty(), key.bytes,
                  "an account was not in the backup");
  }
  expect(has_account(key.user) == (source->get(key.bytes) || fact_.skips_deletions), key.bytes,
         "an account is missing, or a deleted one is back");
  expect(std::ranges::equal(restored.devices(), latest.devices()) &&
             std::ranges::equal(restored.push_devices(), latest.push_devices()),
         key.bytes, "a device or subscription is missing, or a revoked one is back");
  if (!has_account(key.user)) return;
  check_profile(key);
  std::uint32_t gates = 0;
  const auto& rows = fact_.restored->all();
  const auto end = rows.upper_bound(keys::gate(key.shard, key.user, UserId(UINT64_MAX)));
  for (auto row = rows.lower_bound(keys::gate(key.shard, key.user, UserId())); row != end; ++row) {
    if (row_in<state::Gate>(fact_.restored, row->first).stance() != state::NOTHING_SAID) ++gates;
  }
  expect(restored.gates() == gates, key.bytes, "an account has the wrong number of gates");
  if (!source->get(key.bytes)) return;
  expect(restored.credential() == latest.credential(), key.bytes, "an old password is back");
  expect(restored.quiet() == latest.quiet(), key.bytes, "an old do-not-disturb setting is back");
  expect(restored.last_device() > latest.last_device(), key.bytes, "a device ID may be reused");
  expect(restored.presence() == latest.presence() && restored.adds() == latest.adds() &&
             restored.profile() == latest.profile() && restored.reads_private() == latest.reads_private(),
         key.bytes, "an old privacy setting is back");
}

void Restores::check_security(const Key& key) {
  const SimStore* source = newest(key.shard);
  const state::Security latest = row_in<state::Account>(source, key.bytes).security();
  const state::Security restored = row_in<state::Account>(fact_.restored, key.bytes).security();
  const bool was_deleted_while_suspended =
      row_in<records::Record>(source, shard::deleted_key(key.shard, key.user)).was_suspended();
  const bool must_be_suspended = latest.is_suspended() || (was_deleted_while_suspended && has_account(key.user));
  expect(restored.is_suspended() || !must_be_suspended, key.bytes, "a suspension is undone");
  const bool is_current = source->get(key.bytes)
                              ? !has_account(key.user) || restored.SerializeAsString() == latest.SerializeAsString()
                              : !restored.is_admin() && !restored.has_reset_link() && !restored.has_webhook();
  expect(is_current, key.bytes, "an old role, reset link, TOTP state or webhook is back");
}

// A name or picture is the captured one, unless the user has removed it since.
void Restores::check_profile(const Key& key) {
  const auto captured = row_in<state::Account>(fact_.captured, key.bytes);
  const auto restored = row_in<state::Account>(fact_.restored, key.bytes);
  const auto latest = row_in<state::Account>(fact_.skips_deletions ? fact_.captured : newest(key.shard), key.bytes);
  expect(restored.handle() == captured.handle() && restored.created_ms() == captured.created_ms(), key.bytes,
         "an account's handle or date has changed");
  expect(restored.name() == (latest.name().empty() ? "" : captured.name()) &&
             restored.picture_hash() == (latest.picture_hash().empty() ? "" : captured.picture_hash()),
         key.bytes, "a name or picture is lost, or a removed one is back");
}

void Restores::check_device(const Key& key) {
  if (fact_.captured->get(keys::account(key.shard, key.user)))
    return expect_as_in(newest(key.shard), key, "a device's token, scopes or push subscription is outdated");
  expect(!fact_.restored->get(key.bytes), key.bytes, "a device has no account");
}

void Restores::check_gate(const Key& key) {
  const auto stance_in = [&](const SimStore* store) { return row_in<state::Gate>(store, key.bytes).stance(); };
  const std::uint32_t restored = stance_in(fact_.restored);
  if (stance_in(fact_.latest) == state::BLOCKED)
    return expect(!has_account(key.user) || restored == state::BLOCKED, key.bytes, "a block is undone");
  if (restored == stance_in(fact_.captured)) return;
  // The conversation may have been captured after the user, and know of a newer block.
  const ConversationId id = ConversationId::direct(key.user, UserId(key.number));
  const auto captured = row_in<state::Header>(fact_.captured, keys::header(shard_of(id, fact_.shards), id));
  const bool knows_block =
      !captured.members().empty() && shard::member(&captured, id, key.user)->stance() == state::BLOCKED;
  expect(restored == state::BLOCKED && knows_block, key.bytes, "a gate has changed without a cause");
}

void Restores::check_index(const Key& key) {
  if (!fact_.restored->get(key.bytes)) return;  // the conversation's rule requires the entries of its members
  const ConversationId& id = key.conversation;
  const ShardId shard = shard_of(id, fact_.shards);
  const auto entry = row_in<state::Index>(fact_.restored, key.bytes);
  const state::Header conversation = header(id);
  expect(std::max({entry.head(), entry.read(), entry.invited()}) <= conversation.head() &&
             entry.messages() <= conversation.messages(),
         key.bytes, "an index is ahead of its conversation");
  const bool is_invited =
      std::ranges::count(row_in<state::Group>(fact_.restored, keys::group(shard, id)).invited(), key.user.value()) > 0;
  const bool has_part = is_member(key.user, id) || is_invited || fact_.restored->get(keys::former(shard, id, key.user));
  expect(has_account(key.user) && has_part, key.bytes, "an index lists a conversation of others");
  expect((entry.hides() != 0) == fact_.restored->get(keys::hidden(key.shard, key.user, id)).has_value(), key.bytes,
         "devices will not fetch a chat's hidden events and settings");
  if (id.is_group()) return;
  const auto gate = row_in<state::Gate>(fact_.restored, keys::gate(key.shard, key.user, id.other_than(key.user)));
  expect(entry.stance() == gate.stance(), key.bytes, "an index and its user disagree on a block");
}

// Hidden events and chat settings are the latest ones, as far as they are about events that the restore has kept.
void Restores::check_chat(const Key& key) {
  const auto chat_in = [&](const SimStore* store) {
    const auto row = row_in<state::Hidden>(store, key.bytes);
    return shard::ChatRow::of(&row);
  };
  const std::uint64_t kept = restore_point(key.conversation);
  if (!fact_.restored->get(keys::index(key.shard, key.user, key.conversation)))
    return expect(!fact_.restored->get(key.bytes), key.bytes, "a lost conversation has chat settings");
  const shard::ChatRow source = chat_in(fact_.skips_deletions ? fact_.captured : newest(key.shard));
  const shard::ChatRow restored = chat_in(fact_.restored);
  SeqRanges hidden;
  const std::vector<std::uint64_t>& ends = source.hidden.numbers();
  for (std::size_t i = 0; i < ends.size() && ends[i] <= kept; i += 2) hidden.add(ends[i], std::min(ends[i + 1], kept));
  expect(restored.hidden.contains_all(hidden), key.bytes, "a hidden event is back");
  expect(hidden.contains_all(restored.hidden), key.bytes, "an event is hidden that its user has not hidden");
  client::ChatSettings settings = source.settings;
  settings.set_deleted_seq(std::min(settings.deleted_seq(), kept));
  settings.clear_starred();
  for (const std::uint64_t seq : source.settings.starred()) {
    if (seq <= kept) settings.add_starred(seq);
  }
  expect(restored.settings.SerializeAsString() == settings.SerializeAsString(), key.bytes,
         "a chat's settings are outdated, or refer to a lost event");
}

}  // namespace chasqui::sim
