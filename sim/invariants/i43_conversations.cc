// The rules of I43 for the rows of conversations.
#include <algorithm>

#include "core/shard/direct.h"
#include "core/shard/group.h"
#include "core/shard/records.h"
#include "sim/invariants/i43_restores.h"

namespace chasqui::sim {
namespace {

// Without the fields that the deletion of a message changes.
std::string lasting_fields(const client::Event& event) {
  client::Event lasting;
  lasting.set_seq(event.seq());
  lasting.set_time_ms(event.time_ms());
  lasting.set_sender(event.sender());
  lasting.set_digest(event.digest());
  lasting.set_withheld(event.withheld());
  lasting.set_messages(event.messages());
  return lasting.SerializeAsString();
}

std::string watermarks_and_send_results(const state::DirectMember& member) {
  state::DirectMember part;
  part.set_delivered(member.delivered());
  part.set_read(member.read());
  *part.mutable_senders() = member.senders();
  return part.SerializeAsString();
}

}  // namespace

void Restores::check_event(const Key& key) {
  const auto restored = row_in<client::Event>(fact_.restored, key.bytes);
  if (!fact_.captured->get(key.bytes)) {
    const bool restricts = restored.has_change() || restored.about().kind() == client::About::DELETION;
    return expect(restored.seq() == 0 || (restricts && restored.device() == 0), key.bytes,
                  "a new event is neither a deletion nor a group change");
  }
  const auto captured = row_in<client::Event>(fact_.captured, key.bytes);
  const auto latest = row_in<client::Event>(fact_.latest, key.bytes);
  expect(lasting_fields(restored) == lasting_fields(captured), key.bytes, "an event is missing or has changed");
  // Retention deletes the row of an erased edit, and keeps only that of its deleted message.
  const bool is_dropped_edit = latest.seq() == 0 && captured.about().kind() == client::About::EDIT;
  const std::string message =
      is_dropped_edit ? keys::event(key.shard, key.conversation, Seq(captured.about().seq())) : key.bytes;
  if (row_in<client::Event>(fact_.latest, message).erased_by() != 0 && !fact_.skips_deletions) {
    expect(restored.payload().empty(), key.bytes, "a deleted message is back");
  } else if (!latest.expired()) {
    expect_as_in(fact_.captured, key, "a message has lost its content");
  }
}

void Restores::check_announced(UserId user, const ConversationId& id, std::uint64_t head, std::uint64_t read) {
  if (!has_account(user)) return;
  const std::string key = keys::index(shard_of(user, fact_.shards), user, id);
  const auto entry = row_in<state::Index>(fact_.restored, key);
  expect(entry.head() == head, key, "an index does not announce the head");
  expect(entry.read() == read, key, "an index has another read position than its conversation");
}

void Restores::check_conversation(const Key& key) {
  const ConversationId& id = key.conversation;
  const state::Header restored = header(id);
  if (!fact_.captured->get(key.bytes)) return expect(restored.head() == 0, key.bytes, "a lost conversation has events");
  const auto captured = row_in<state::Header>(fact_.captured, key.bytes);
  expect(restored.restore_points_size() == 1 && restored.restore_points(0).seq() == captured.head(), key.bytes,
         "the restore point is wrong");
  expect(restored.timer_s() == captured.timer_s() && restored.retention_seq() == captured.retention_seq() &&
             restored.floor_seq() == captured.floor_seq() && restored.messages() == captured.messages(),
         key.bytes, "a conversation's timer, retention or count of messages has changed");
  std::vector<std::uint64_t> pins(captured.pins().begin(), captured.pins().end());
  std::erase_if(pins, [&](std::uint64_t seq) {
    const std::string event = keys::event(key.shard, id, Seq(seq));
    return row_in<client::Event>(fact_.restored, event).erased_by() > captured.head();
  });
  expect(std::ranges::equal(restored.pins(), pins), key.bytes, "the pins are wrong");
  if (id.is_group()) return;
  const auto last = row_in<client::Event>(fact_.restored, keys::event(key.shard, id, Seq(restored.head())));
  for (const UserId user : {id.lower(), id.higher()}) {
    const state::DirectMember& member = *shard::member(&restored, id, user);
    if (!last.withheld() || UserId(last.sender()) == user) check_announced(user, id, restored.head(), member.read());
    const auto gate =
        row_in<state::Gate>(fact_.restored, keys::gate(shard_of(user, fact_.shards), user, id.other_than(user)));
    expect(member.stance() == gate.stance(), key.bytes, "a conversation and its user disagree on a block");
    const ShardId home = shard_of(user, fact_.shards);
    const bool is_leaver = fact_.restored->get(shard::deleted_key(home, user)).has_value() ||
                           row_in<state::Account>(fact_.restored, keys::account(home, user)).security().is_suspended();
    expect(!is_leaver || id.is_with_oneself() || member.leaver_flag() != 0, key.bytes,
           "a conversation does not know that its member is suspended or deleted");
    expect(watermarks_and_send_results(member) == watermarks_and_send_results(*shard::member(&captured, id, user)),
           key.bytes, "a member's watermarks or send results have changed");
  }
}

void Restores::check_group(const Key& key) {
  const ConversationId& id = key.conversation;
  expect(fact_.restored->get(key.bytes).has_value() == fact_.captured->get(key.bytes).has_value(), key.bytes,
         "a group is missing, or was not in the backup");
  const auto restored = row_in<state::Group>(fact_.restored, key.bytes);
  const auto captured = row_in<state::Group>(fact_.captured, key.bytes);
  const auto marks = row_in<state::GroupMarks>(fact_.restored, keys::group_marks(key.shard, id));
  const std::uint64_t head = header(id).head();
  for (const state::Member& member : restored.members()) {
    const UserId user(member.user());
    const ShardId home = shard_of(user, fact_.shards);
    check_announced(user, id, head, shard::marks_of(marks, user).read);
    expect(shard::find_member(captured, user) != nullptr, key.bytes, "a group has gained a member");
    expect(!fact_.restored->get(shard::deleted_key(home, user)) ||
               fact_.restored->get(shard::pending_key(home, user, id.bytes())),
           key.bytes, "a deleted user will never leave a group");
  }
  if (!fact_.latest->get(key.bytes)) return expect_as_in(fact_.captured, key, "a group has changed without a cause");
  if (restored.members().empty()) return;
  expect(restored.title() == captured.title() && restored.description() == captured.description() &&
             restored.picture() == captured.picture(),
         key.bytes, "a group's title, description or picture has changed");
  const auto latest = row_in<state::Group>(fact_.latest, key.bytes);
  if (latest.members().empty() && fact_.skips_deletions) return;
  for (const state::Member& member : restored.members()) {
    const state::Member* later = shard::find_member(latest, UserId(member.user()));
    expect(later != nullptr, key.bytes, "a removed member is back");
    if (later == nullptr || member.role() == client::OWNER) continue;  // a group always has an owner
    expect(member.role() <= later->role(), key.bytes, "a demotion is undone");
  }
  for (const std::uint64_t user : latest.banned())
    expect(std::ranges::count(restored.banned(), user) > 0, key.bytes, "a ban is undone");
  for (const state::Link& link : restored.links()) {
    const auto later = std::ranges::find(latest.links(), link.secret_hash(), &state::Link::secret_hash);
    expect(later != latest.links().end() && later->uses() == link.uses(), key.bytes, "a revoked or used link is back");
  }
  for (const state::Link& link : captured.links()) {
    const auto is_in = [&](const state::Group& group) {
      return std::ranges::count(group.links(), link.secret_hash(), &state::Link::secret_hash) > 0;
    };
    expect(is_in(restored) || !is_in(latest), key.bytes, "a link that never ended is lost");
  }
  for (const std::uint64_t user : restored.invited()) {
    const bool has_joined = shard::find_member(latest, UserId(user)) != nullptr;
    expect(has_joined || std::ranges::count(latest.invited(), user) > 0, key.bytes, "an ended invitation is back");
  }
  const state::GroupPermissions& now = restored.permissions();
  const state::GroupPermissions& later = latest.permissions();
  expect(now.send() >= later.send() && now.edit() >= later.edit() && now.add() >= later.add() &&
             now.mention_everyone() >= later.mention_everyone() &&
             (!now.history_to_newcomers() || later.history_to_newcomers()),
         key.bytes, "a restriction of a group's permissions is undone");
}

void Restores::check_group_marks(const Key& key) {
  const auto restored = row_in<state::GroupMarks>(fact_.restored, key.bytes);
  const auto captured = row_in<state::GroupMarks>(fact_.captured, key.bytes);
  for (const std::uint64_t id : captured.users()) {
    const UserId user(id);
    if (!is_member(user, key.conversation)) continue;
    const auto now = shard::marks_of(restored, user);
    const auto before = shard::marks_of(captured, user);
    expect(now.read == before.read && now.delivered == before.delivered, key.bytes,
           "a member's watermarks have changed");
  }
}

// The removal of a member may change these rows.
void Restores::check_member_row(const Key& key) {
  const auto group = row_in<state::Group>(fact_.captured, keys::group(key.shard, key.conversation));
  if (shard::find_member(group, key.user) == nullptr || is_member(key.user, key.conversation))
    return expect_as_in(fact_.captured, key, "a member's send results, counts or earlier membership have changed");
  if (key.kind == keys::Kind::Former)
    expect(fact_.restored->get(key.bytes).has_value(), key.bytes, "a removed member cannot read the earlier events");
}

void Restores::check_expiry(const Key& key) {
  const bool is_restored = fact_.restored->get(key.bytes).has_value();
  if (key.number == 0) {
    const auto group = row_in<state::Group>(fact_.restored, keys::group(key.shard, key.conversation));
    const bool is_due = group.erase_ms() == key.expires_ms && group.erased_to() < header(key.conversation).head();
    return expect(is_restored == is_due, key.bytes, "the erasure of a deleted group is scheduled wrongly");
  }
  const auto event = row_in<client::Event>(fact_.restored, keys::event(key.shard, key.conversation, Seq(key.number)));
  const bool was_scheduled = fact_.captured->get(key.bytes).has_value();
  expect(is_restored ? was_scheduled : !was_scheduled || event.payload().empty(), key.bytes,
         "a disappearing message will not expire at its time");
}

void Restores::check_blob(const Key& key) {
  const auto restored = row_in<state::Blob>(fact_.restored, key.bytes);
  const auto captured = row_in<state::Blob>(fact_.captured, key.bytes);
  expect(restored.size_bytes() == captured.size_bytes() && restored.stored_index() == captured.stored_index(),
         key.bytes, "a file is lost, or was not in the backup");
  expect(restored.direct_id().empty() && !restored.is_moved(), key.bytes,
         "a file names an object of the earlier cluster");
  std::uint64_t released = 0;
  for (Seq seq(1); seq.value() <= restore_point(key.conversation) && captured.names() > 0; seq = seq.next()) {
    const std::string event = keys::event(key.shard, key.conversation, seq);
    if (fact_.restored->get(event) == fact_.captured->get(event)) continue;
    const auto before = row_in<client::Event>(fact_.captured, event);
    if (before.payload().empty()) continue;
    released += static_cast<std::uint64_t>(std::ranges::count(before.blobs(), key.hash));
  }
  const auto group = row_in<state::Group>(fact_.restored, keys::group(key.shard, key.conversation));
  const bool may_lose_picture = key.conversation.is_group() && group.members().empty();
  expect(restored.names() + released == captured.names() || may_lose_picture, key.bytes,
         "a file has the wrong number of references");
}

}  // namespace chasqui::sim
