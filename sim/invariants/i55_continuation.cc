#include "sim/invariants/i55_continuation.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/shard/state_verifier.h"
#include "proto/state.pb.h"

namespace chasqui::sim {

// The default row if there is none.
template <class Row>
Row RestoredClusterServes::stored(const std::string& key) const {
  Row row;
  return row.ParseFromString(run_->replicas.front()->get(key).value_or("")) ? row : Row();
}

void RestoredClusterServes::see(Time at, const Fact& fact) {
  const auto* continued = fact.get_if<RunContinued>();
  if (continued == nullptr) return;
  at_ = at;
  run_ = continued->run;
  for (const testing::MemStore* store : run_->replicas) check_replica(*store);
  for (const ContinuedDevice* device : run_->devices) check_device(*device);
  for (const ContinuedDevice* device : run_->devices) {
    for (const auto& [position, text] : device->accepted) check_message(*device, position, text);
  }
  for (const LostAccountProbe& probe : run_->probes) {
    if (probe.answer.code() == client::RESOURCE_EXHAUSTED) continue;  // a rate limit comes before the account
    check(probe.answer.code() == probe.expected, at, [&] {
      return absl::StrCat("after a restore, ", probe.action, " a lost account ends with ",
                          client::Code_Name(probe.answer.code()), " ", probe.answer.message());
    });
  }
}

void RestoredClusterServes::expect(bool holds, const ContinuedDevice& device, const std::string& mistake) {
  check(holds, at_, [&] { return absl::StrCat("after a restore, device ", device.index, " ", mistake); });
}

void RestoredClusterServes::check_replica(const testing::MemStore& store) {
  for (std::uint32_t number = 0; number < run_->shards.value; ++number) {
    const ShardId shard(number);
    shard::StateVerifier verifier;
    const auto end = store.rows().lower_bound(keys::shard_end(shard));
    for (auto row = store.rows().lower_bound(keys::shard_begin(shard)); row != end; ++row)
      verifier.add(row->first, row->second);
    check(shard::is_complete_copy(verifier.finish()), at_, [&] {
      return absl::StrCat("after a restore and new messages, shard ", number, " does not verify ",
                          verifier.first_gap());
    });
  }
}

void RestoredClusterServes::check_device(const ContinuedDevice& device) {
  const UserId user = device.credentials.user;
  const auto account = stored<state::Account>(keys::account(shard_of(user, run_->shards), user));
  // A recovery may apply an uncommitted entry, which has given this device's ID to another login.
  const auto login = stored<state::Device>(keys::device(shard_of(user, run_->shards), user, device.credentials.device));
  const bool is_of_another =
      !login.secret_hash().empty() && login.secret_hash() != view(blake2b_256(device.credentials.secret));
  const bool has_login = !account.security().is_suspended() && !is_of_another &&
                         std::ranges::count(account.devices(), device.credentials.device.value()) > 0;
  if (!has_login) return expect(device.accepted.empty() && !device.has_synced, device, "is served without a login");
  expect(device.sent_away.empty(), device, "is sent away with " + device.sent_away);
  expect(device.has_synced, device, "does not catch up");
  expect(device.client->unsent() == 0, device, "gets no answer to a message");
  expect(device.found == device.readable, device,
         absl::StrCat("finds ", device.found.size(), " messages, but reads ", device.readable.size()));
  const auto settings = stored<client::AccountSettings>(keys::settings(shard_of(user, run_->shards), user));
  expect(device.client->settings().SerializeAsString() == settings.SerializeAsString(), device,
         "does not have the restored settings");
  for (const ConversationId& id : device.client->conversations()) {
    const auto header = stored<state::Header>(keys::header(shard_of(id, run_->shards), id));
    expect(
        device.client->taken(id).value() <= header.head(), device,
        absl::StrCat("keeps ", device.client->taken(id).value(), " events of a conversation that has ", header.head()));
    expect(device.client->gaps(id).empty(), device, "does not backfill its history");
  }
  for (const auto& [position, event] : device.received) {
    const auto& [id, seq] = position;
    const auto row = stored<client::Event>(keys::event(shard_of(id, run_->shards), id, seq));
    const bool is_deleted =
        row.seq() == 0 &&
        seq.value() <= stored<state::Header>(keys::header(shard_of(id, run_->shards), id)).floor_seq();
    expect(row.digest() == event.digest() || is_deleted, device,
           absl::StrCat("has received an event ", seq.value(), " that the cluster has not stored"));
  }
}

bool RestoredClusterServes::may_see(UserId user, const ConversationId& id, const client::Event& event) const {
  if (!id.is_group()) return id.has_direct_member(user) && (!event.withheld() || UserId(event.sender()) == user);
  const auto group = stored<state::Group>(keys::group(shard_of(id, run_->shards), id));
  const auto member = std::ranges::find(group.members(), user.value(), &state::Member::user);
  return member != group.members().end() && member->intervals().rbegin()->from() <= event.seq();
}

void RestoredClusterServes::check_message(const ContinuedDevice& sender, const ContinuedDevice::Position& position,
                                          const std::string& text) {
  const auto& [id, seq] = position;
  const ShardId shard = shard_of(id, run_->shards);
  const auto event = stored<client::Event>(keys::event(shard, id, seq));
  const auto has_text = [&](const client::Event& candidate) {
    client::Payload payload;
    return payload.ParseFromString(candidate.payload()) && payload.text() == text;
  };
  std::uint64_t copies = 0;
  for (Seq other(1); other.value() <= stored<state::Header>(keys::header(shard, id)).head(); other = other.next()) {
    if (has_text(stored<client::Event>(keys::event(shard, id, other)))) ++copies;
  }
  const bool is_deleted = seq.value() <= stored<state::Header>(keys::header(shard, id)).floor_seq();
  if (is_deleted) return;
  expect(event.expired() || (has_text(event) && copies == 1), sender,
         absl::StrCat("has an accepted message ", seq.value(), " that is stored ", copies, " times"));
  for (const ContinuedDevice* device : run_->devices) {
    const UserId user = device->credentials.user;
    if (!device->has_synced || !may_see(user, id, event)) continue;
    expect(device->received.contains(position), *device, absl::StrCat("lacks the new message ", seq.value()));
    const auto row = stored<state::Hidden>(keys::hidden(shard_of(user, run_->shards), user, id));
    const bool is_hidden = device->client->is_hidden(id, seq) || SeqRanges::from(row.ranges()).value().contains(seq);
    expect(!is_hidden, *device, absl::StrCat("hides the new message ", seq.value()));
  }
}

}  // namespace chasqui::sim
