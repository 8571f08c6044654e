#include "sim/invariants/i43_restores.h"

#include <algorithm>
#include <map>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/shard/records.h"
#include "core/shard/state_verifier.h"

namespace chasqui::sim {

void Restores::see(Time at, const Fact& fact) {
  if (!fact.is<BackupRestored>()) return;
  at_ = at;
  fact_ = *fact.get_if<BackupRestored>();
  check(fact_.protocol_violation.empty(), at, [&] { return "in a parallel restore, " + fact_.protocol_violation; });
  if (!fact_.protocol_violation.empty()) return;
  check_shards();
  check_own_entry();
  std::set<std::string> all;
  for (const SimStore* store : {fact_.captured, fact_.latest, fact_.restored}) {
    for (const auto& [key, value] : store->all()) all.insert(key);
  }
  for (const std::string& key : all) check_row({keys::parse(key).value(), key});
}

void Restores::check_row(const Key& key) {
  using enum keys::Kind;
  const bool is_restored = fact_.restored->get(key.bytes).has_value();
  switch (key.kind) {
    case Header: return check_conversation(key);
    case Floor: return expect_as_in(fact_.captured, key, "the floor of a conversation has changed");
    case Event: return check_event(key);
    case Group: return check_group(key);
    case GroupMarks: return check_group_marks(key);
    case Former:
    case Sender:
    case MemberCounts: return check_member_row(key);
    case Expiry: return check_expiry(key);
    case Blob: return check_blob(key);
    case UnnamedBlob: {
      const auto blob = row_in<state::Blob>(fact_.restored, keys::blob(key.shard, key.hash, key.conversation));
      return expect(is_restored == (blob.expires_ms() == key.expires_ms), key.bytes,
                    "the schedule of unreferenced files is wrong");
    }
    case Account: return check_account(key);
    case Device: return check_device(key);
    case Gate: return check_gate(key);
    case Index: return check_index(key);
    case Hidden: return check_chat(key);
    case Handle:
      // A reservation whose account was not captured is removed. I66 requires the usernames of the others.
      if (const UserId holder(row_in<state::Handle>(fact_.captured, key.bytes).user());
          holder && (is_in_first_cell(holder, fact_.shards) || has_account(holder) ||
                     fact_.restored->get(shard::deleted_key(shard_of(holder, fact_.shards), holder))))
        return expect_as_in(fact_.captured, key, "a handle has changed its owner");
      return expect(!is_restored || has_account(UserId(row_in<state::Handle>(fact_.restored, key.bytes).user())),
                    key.bytes, "a handle has no account");
    case Picture: {
      const auto account = row_in<state::Account>(fact_.restored, keys::account(key.shard, key.user));
      if (!account.picture_hash().empty()) return expect_as_in(fact_.captured, key, "a profile picture is lost");
      return expect(!is_restored, key.bytes, "a removed profile picture is back");
    }
    case Revocations:
      if (newest(key.shard)->get(key.bytes)) expect_as_in(newest(key.shard), key, "a revoked token is forgotten");
      return;
    case Settings: {
      if (!has_account(key.user) || !fact_.captured->get(keys::account(key.shard, key.user)))
        return expect(!is_restored, key.bytes, "settings have outlived their account");
      expect_as_in(fact_.skips_deletions ? fact_.captured : newest(key.shard), key, "settings are lost or outdated");
      const auto account = row_in<state::Account>(fact_.restored, keys::account(key.shard, key.user));
      return expect(account.settings_version() == row_in<client::AccountSettings>(fact_.restored, key.bytes).version(),
                    key.bytes, "an account has the wrong version of its settings");
    }
    case Record: return check_record(key);
    case Feed:
    case Parked:
    case ClusterMap:
    case Ingested: return expect(!is_restored, key.bytes, "a row of the earlier cluster remains");
    case Version:
    case Numbers: return;  // see check_shards()
  }
}

void Restores::expect(bool holds, const std::string& key, const char* mistake) {
  check(holds, at_,
        [&] { return absl::StrCat("after a restore, ", mistake, " (row ", absl::BytesToHexString(key), ")"); });
}

void Restores::expect_as_in(const SimStore* source, const Key& key, const char* mistake) {
  expect(fact_.restored->get(key.bytes) == source->get(key.bytes), key.bytes, mistake);
}

const SimStore* Restores::newest(ShardId shard) const {
  return fact_.latest->get(keys::numbers(shard)) ? fact_.latest : fact_.captured;
}

bool Restores::has_account(UserId user) const {
  return fact_.restored->get(keys::account(shard_of(user, fact_.shards), user)).has_value();
}

state::Header Restores::header(const ConversationId& id) const {
  return row_in<state::Header>(fact_.restored, keys::header(shard_of(id, fact_.shards), id));
}

std::uint64_t Restores::restore_point(const ConversationId& id) const {
  return row_in<state::Header>(fact_.captured, keys::header(shard_of(id, fact_.shards), id)).head();
}

bool Restores::is_member(UserId user, const ConversationId& id) const {
  if (!id.is_group()) return id.has_direct_member(user);
  const auto group = row_in<state::Group>(fact_.restored, keys::group(shard_of(id, fact_.shards), id));
  return std::ranges::count(group.members(), user.value(), &state::Member::user) > 0;
}

void Restores::check_shards() {
  std::map<ShardId, shard::StateVerifier> verifiers;
  for (std::uint32_t shard = 0; shard < fact_.shards.value; ++shard) verifiers.try_emplace(ShardId(shard));
  for (const ShardId shard : fact_.other_shards) verifiers.try_emplace(shard);
  for (const auto& [key, value] : fact_.restored->all()) verifiers.at(keys::shard_of(key).value()).add(key, value);
  std::uint64_t old_index = 0;
  std::uint64_t new_index = UINT64_MAX;
  for (auto& [shard, verifier] : verifiers) {
    const std::string key = keys::numbers(shard);
    const peer::ReplicaScan scan = verifier.finish();
    expect(scan.gaps() == 0, key, verifier.first_gap().c_str());
    expect(shard::matches_checksums(scan), key, "a shard does not match its checksums");
    for (const SimStore* store : {fact_.captured, fact_.latest}) {
      const auto old = row_in<state::Shard>(store, key);
      expect(scan.numbers().history_epoch() > old.history_epoch(), key, "the history epoch has not risen");
      old_index = std::max(old_index, old.applied_index());
    }
    new_index = std::min(new_index, scan.numbers().applied_index());
  }
  expect(new_index > old_index, "", "a Raft index will be reused");
}

}  // namespace chasqui::sim
