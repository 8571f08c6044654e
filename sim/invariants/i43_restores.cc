#include "sim/invariants/i43_restores.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/shard/direct.h"
#include "core/shard/records.h"
#include "core/shard/state_verifier.h"
#include "sim/disk/sim_store.h"

namespace chasqui::sim {
namespace {

// The default row if there is none.
template <class Message>
Message stored_row(const SimStore* store, const std::string& key) {
  Message row;
  return row.ParseFromString(store->get(key).value_or("")) ? row : Message();
}

}  // namespace

void Restores::see(Time at, const Fact& fact) {
  if (!std::holds_alternative<BackupRestored>(fact)) return;
  at_ = at;
  fact_ = std::get<BackupRestored>(fact);
  check_shards();
  for (const auto& [key, value] : fact_.captured->all()) {
    const keys::Parsed parsed = keys::parse(key).value();
    if (parsed.kind == keys::Kind::Event) check_event(key);
    if (parsed.kind == keys::Kind::Header) check_conversation(key, parsed);
    if (parsed.kind == keys::Kind::Group) check_group(key, parsed);
    if (parsed.kind == keys::Kind::Account) check_account(key, parsed);
    check_administration(key, parsed);
  }
  for (const auto& [key, value] : fact_.restored->all()) {
    const keys::Parsed parsed = keys::parse(key).value();
    if (parsed.kind != keys::Kind::Index) continue;
    const auto entry = stored_row<state::Index>(fact_.restored, key);
    expect(std::max({entry.head(), entry.read(), entry.invited()}) <= header(parsed.conversation).head(), key,
           "an index is ahead of its conversation");
  }
  for (const auto& [key, value] : fact_.latest->all()) {
    const keys::Parsed parsed = keys::parse(key).value();
    check_administration(key, parsed);
    if (parsed.kind != keys::Kind::Gate || stored_row<state::Gate>(fact_.latest, key).stance() != state::BLOCKED)
      continue;
    expect(!has_account(parsed.user) || stored_row<state::Gate>(fact_.restored, key).stance() == state::BLOCKED, key,
           "a block is undone");
  }
}

void Restores::expect(bool holds, const std::string& key, const char* mistake) {
  check(holds, at_,
        [&] { return absl::StrCat("after a restore, ", mistake, " (row ", absl::BytesToHexString(key), ")"); });
}

bool Restores::has_account(UserId user) const {
  return fact_.restored->get(keys::account(shard_of(user, fact_.shards), user)).has_value();
}

state::Header Restores::header(const ConversationId& id) const {
  return stored_row<state::Header>(fact_.restored, keys::header(shard_of(id, fact_.shards), id));
}

void Restores::check_shards() {
  std::vector<shard::StateVerifier> verifiers(fact_.shards.value);
  for (const auto& [key, value] : fact_.restored->all())
    verifiers.at(keys::shard_of(key).value().value()).add(key, value);
  std::uint64_t old_index = 0;
  std::uint64_t new_index = UINT64_MAX;
  for (std::uint32_t shard = 0; shard < fact_.shards.value; ++shard) {
    const std::string key = keys::numbers(ShardId(shard));
    const peer::ReplicaScan scan = verifiers[shard].finish();
    expect(scan.gaps() == 0, key, verifiers[shard].first_gap().c_str());
    expect(shard::matches_checksums(scan), key, "a shard does not match its checksums");
    for (const SimStore* store : {fact_.captured, fact_.latest}) {
      const auto old = stored_row<state::Shard>(store, key);
      expect(scan.numbers().history_epoch() > old.history_epoch(), key, "the history epoch has not risen");
      old_index = std::max(old_index, old.applied_index());
    }
    new_index = std::min(new_index, scan.numbers().applied_index());
  }
  expect(new_index > old_index, "", "a Raft index will be reused");
}

void Restores::check_event(const std::string& key) {
  const auto captured = stored_row<client::Event>(fact_.captured, key);
  const auto latest = stored_row<client::Event>(fact_.latest, key);
  const auto restored = stored_row<client::Event>(fact_.restored, key);
  expect(restored.digest() == captured.digest(), key, "an event is missing");
  if (latest.erased_by() != 0 && !fact_.skips_deletions) {
    expect(restored.payload().empty(), key, "a deleted message is back");
  } else {
    expect(restored.payload() == captured.payload() || latest.expired(), key, "a message has lost its content");
  }
}

void Restores::check_index(UserId user, const ConversationId& id, std::uint64_t head) {
  const std::string key = keys::index(shard_of(user, fact_.shards), user, id);
  expect(!has_account(user) || stored_row<state::Index>(fact_.restored, key).head() == head, key,
         "an index does not announce the head");
}

void Restores::check_conversation(const std::string& key, const keys::Parsed& parsed) {
  const ConversationId& id = parsed.conversation;
  const state::Header restored = header(id);
  expect(restored.restore_points_size() == 1 &&
             restored.restore_points(0).seq() == stored_row<state::Header>(fact_.captured, key).head(),
         key, "the restore point is wrong");
  if (id.is_group()) return;
  const auto last = stored_row<client::Event>(fact_.restored, keys::event(parsed.shard, id, Seq(restored.head())));
  for (const UserId user : {id.lower(), id.higher()}) {
    if (!last.withheld() || UserId(last.sender()) == user) check_index(user, id, restored.head());
    const auto gate =
        stored_row<state::Gate>(fact_.restored, keys::gate(shard_of(user, fact_.shards), user, id.other_than(user)));
    expect(shard::member(&restored, id, user)->stance() == gate.stance(), key,
           "a conversation and its user disagree on a block");
  }
}

void Restores::check_group(const std::string& key, const keys::Parsed& parsed) {
  const auto restored = stored_row<state::Group>(fact_.restored, key);
  const auto latest = stored_row<state::Group>(fact_.latest, key);
  const std::uint64_t head = header(parsed.conversation).head();
  for (const state::Member& member : restored.members()) check_index(UserId(member.user()), parsed.conversation, head);
  if (!fact_.latest->get(key) || restored.members().empty() || (latest.members().empty() && fact_.skips_deletions))
    return;
  for (const state::Member& member : restored.members()) {
    const auto later = std::ranges::find(latest.members(), member.user(), &state::Member::user);
    expect(later != latest.members().end(), key, "a removed member is back");
    if (later == latest.members().end() || member.role() == client::OWNER) continue;  // a group always has an owner
    expect(member.role() <= later->role(), key, "a demotion is undone");
  }
  for (const std::uint64_t user : latest.banned())
    expect(std::ranges::count(restored.banned(), user) > 0, key, "a ban is undone");
  for (const state::Link& link : restored.links()) {
    expect(std::ranges::count(latest.links(), link.secret_hash(), &state::Link::secret_hash) > 0, key,
           "a revoked link is back");
  }
}

void Restores::check_administration(const std::string& key, const keys::Parsed& parsed) {
  const auto table = static_cast<shard::Table>(parsed.table);
  const bool is_kept =
      table == shard::Table::Audit || table == shard::Table::Invitations || table == shard::Table::Identities;
  if (!is_kept && parsed.kind != keys::Kind::Account) return;
  const SimStore* newest = fact_.latest->get(keys::numbers(parsed.shard)) ? fact_.latest : fact_.captured;
  if (is_kept)
    return expect(fact_.restored->get(key) == newest->get(key), key,
                  "an audit entry, invitation or identity is lost or outdated");
  const state::Security latest = stored_row<state::Account>(newest, key).security();
  const state::Security restored = stored_row<state::Account>(fact_.restored, key).security();
  const bool was_deleted_while_suspended =
      stored_row<records::Record>(newest, shard::deleted_key(parsed.shard, parsed.user)).was_suspended();
  const bool must_be_suspended = latest.is_suspended() || (was_deleted_while_suspended && has_account(parsed.user));
  expect(restored.is_suspended() || !must_be_suspended, key, "a suspension is undone");
  expect(!has_account(parsed.user) || !newest->get(key) || restored.SerializeAsString() == latest.SerializeAsString(),
         key, "an old role, reset link, TOTP state or webhook is back");
}

void Restores::check_account(const std::string& key, const keys::Parsed& parsed) {
  const SimStore* newest = fact_.latest->get(keys::numbers(parsed.shard)) ? fact_.latest : fact_.captured;
  const auto latest = stored_row<state::Account>(newest, key);
  const auto restored = stored_row<state::Account>(fact_.restored, key);
  expect(has_account(parsed.user) == (newest->get(key) || fact_.skips_deletions), key,
         "an account is missing, or a deleted one is back");
  expect(std::ranges::equal(restored.devices(), latest.devices()), key,
         "a device is missing, or a revoked one is back");
  expect(!newest->get(key) || restored.credential() == latest.credential(), key, "an old password is back");
}

}  // namespace chasqui::sim
