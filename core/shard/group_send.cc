// Who is told that a group exists: its members, who was one, who creates it under an id of his own making, and who
// shows a link that works now, or showed one once (he has taken a number). Everybody else hears the one sentence,
// writes nothing and takes no number; so does who would create a group under another's id, be there one or not.
#include "core/shard/group_send.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/shard/about.h"
#include "core/shard/blobs.h"
#include "core/shard/commands/commands.h"
#include "core/shard/counts.h"
#include "core/shard/direct.h"
#include "core/shard/everyone.h"
#include "core/shard/group.h"
#include "core/shard/group_audit.h"
#include "core/shard/group_change.h"
#include "core/shard/group_grants.h"
#include "core/shard/passive_members.h"
#include "core/shard/sender_row.h"
#include "core/shard/sending.h"
#include "core/shard/server_change.h"

namespace chasqui::shard {
namespace {

constexpr std::uint64_t lasts_ms_max = std::uint64_t{1} << 45;  // a thousand years: what is longer is cut

bool may_know(const Changer& by, const state::FormerMember* former, const state::SenderRow* row,
              const client::GroupChange* change) {
  if (by.member != nullptr || former != nullptr || row != nullptr) return true;
  if (change == nullptr) return false;
  if (change->has_create()) return by.group == nullptr && by.conversation.is_group_of(by.user);
  return change->has_join() && may_join(by, change->join());
}

Seq joined(const state::Member& member) {
  return Seq(member.intervals().rbegin()->joined());
}

// It was said before its device knew that its user is a member. It may have been refused already, without taking a
// number, and this be a copy of it that a broken connection held: nobody waits for its answer. Once the group has taken
// a number of the device, the number tells.
bool is_of_a_stranger(const Changer& by, const log::Send& command) {
  return !command.has_key() && by.member != nullptr && Seq(command.known_seq()) < joined(*by.member);
}

// The owner is leaving, and the group would pass to a member whose account the leader has not checked.
bool has_unchecked_heir(const Changer& by, const log::Send& command, const client::GroupChange& change) {
  if (!change.has_leave() || !command.has_heirs_checked_seq() || command.refused() != 0) return false;
  const std::optional<UserId> heir = by.view.level() >= levels::organizations ? heir_of(by) : std::nullopt;
  return heir && joined(*find_member(*by.group, *heir)) > Seq(command.heirs_checked_seq());
}

// Of a message, which is no change.
std::optional<std::uint32_t> refuse_message(const Changer& by, const state::Header& header, const log::Send& command,
                                            std::optional<client::Event>& target) {
  if (command.key().by_moderator() && by.group != nullptr)
    return refuse_about(by.view, by.conversation, header, command, target);
  if (by.member == nullptr) return client::PERMISSION_DENIED;
  if (!may_send(*by.group, *by.member, by.view.time())) {
    CHASQUI_MARK("member_may_not_send");
    return client::PERMISSION_DENIED;
  }
  // Pins and the timer are of the group, like its title.
  const bool edits = command.about_kind() == client::About::PIN || command.about_kind() == client::About::UNPIN ||
                     command.has_timer_s();
  if (edits && by.member->role() < by.group->permissions().edit()) return client::PERMISSION_DENIED;
  // What he does not see is not there for him.
  if (command.about_kind() != 0 && !sees(by.member->intervals(), Seq(command.about_seq()))) return client::NOT_FOUND;
  const bool is_confined = command.is_confined() && by.view.level() >= levels::applications;
  const bool may_moderate = by.member->role() >= client::ADMIN && !is_confined;
  const auto refused = refuse_about(by.view, by.conversation, header, command, target, may_moderate);
  return refused ? refused : refuse_blobs(by.view, by.conversation, command);
}

// An event at n is told to exactly those whose interval holds n: who is a member after it, and who was until it.
Audience audience_of(const state::Group& group, const std::vector<UserId>& gone) {
  auto users = std::make_shared<std::vector<UserId>>(member_users(group));
  users->insert(users->end(), gone.begin(), gone.end());
  if (!gone.empty()) std::sort(users->begin(), users->end());
  return users;
}

// What of the message at the head is unread for whom: whoever has none to leave out, and is not named, is told with all
// others. Returns the sender's new counts.
IndexMarks count(const Changer& by, const log::Send& command, const client::Event& event, const state::Header& header,
                 Effects& effects) {
  if (!is_message(command)) return {};
  const auto tell = [&](UserId user, state::MemberCounts counts) {
    effects.owe(user, by.conversation, {0, 0, told_counts(counts, header.messages())});
    effects.put(keys::member_counts(by.view.shard(), by.conversation, user), std::move(counts));
  };
  const auto counts_of_member = [&](UserId user) {
    const state::MemberCounts* stored = by.view.member_counts(by.conversation, user);
    return stored == nullptr ? state::MemberCounts() : *stored;
  };
  const state::GroupMarks* rows = by.view.group_marks(by.conversation);
  const Seq read(rows == nullptr ? 0 : marks_of(*rows, by.user).read);
  state::MemberCounts own = counts_of_member(by.user);
  count_own(standing_of(by.view, by.conversation, header), &by.member->intervals(), read, own);
  const IndexMarks of_sender{0, read.value(), told_counts(own, header.messages())};
  tell(by.user, std::move(own));
  const auto mention = [&](UserId user) {
    if (user == by.user) return;
    CHASQUI_MARK("member_named");
    state::MemberCounts counts = counts_of_member(user);
    count_mention(Seq(header.head()), counts);
    tell(user, std::move(counts));
  };
  if (event.mentions_everyone()) {
    for (const state::Member& member : by.group->members()) mention(UserId(member.user()));
    return of_sender;
  }
  for (const std::uint64_t named : command.mentions()) {
    const UserId user(named);
    if (find_member(*by.group, user) != nullptr) mention(user);
  }
  if (adds_mention(event, command)) mention(UserId(event.replied_user()));
  return of_sender;
}

IndexMarks store_message(const Changer& by, const log::Send& command, std::optional<client::Event> target,
                         state::Header& header, Effects& effects) {
  client::Event event = next_event(by.view, command, header);
  CHASQUI_ASSERT(by.group != nullptr && (by.member != nullptr || event.by_moderator()),
                 "only a member writes into a group");
  event.set_mentions_everyone(mentions_everyone(by.view.level(), *by.group, command));
  const UserId author = replied_user(by.view.level(), command, target);
  if (author && find_member(*by.group, author) != nullptr) event.set_replied_user(author.value());
  const IndexMarks counts = count(by, command, event, header, effects);
  carry_out(by.view, by.conversation, command, std::move(target), event, header, effects);
  store_event(by.view, by.conversation, event, audience_of(*by.group, {}), effects);
  return counts;
}

client::ChangedPermissions changed_permissions(const state::GroupPermissions& before,
                                               const state::GroupPermissions& after) {
  client::ChangedPermissions changed;
  if (after.send() != before.send()) changed.set_send(static_cast<client::GroupRole>(after.send()));
  if (after.edit() != before.edit()) changed.set_edit(static_cast<client::GroupRole>(after.edit()));
  if (after.add() != before.add()) changed.set_add(static_cast<client::GroupRole>(after.add()));
  if (after.history_to_newcomers() != before.history_to_newcomers())
    changed.set_history_to_newcomers(after.history_to_newcomers());
  if (after.mention_everyone() != before.mention_everyone())
    changed.set_everyone_role(static_cast<client::GroupRole>(after.mention_everyone()));
  return changed;
}

void store_change(const Changer& by, const log::Send& command, client::GroupChange change, state::Header& header,
                  Effects& effects) {
  client::Event event = next_event(by.view, command, header);
  event.set_withdraws_invitation(withdraws_invitation(by, change));
  if (change.has_delete_group()) audit_group_deletion(by, effects);
  std::vector<UserId> gone;
  state::Group group = carry_out_change(by, change, header, gone, effects);
  if (change.has_set_permissions()) set_everyone_role(by.view.level(), command, group);
  if (change.has_set_permissions() && by.view.level() >= levels::alerts)
    *event.mutable_changed_permissions() = changed_permissions(by.group->permissions(), group.permissions());
  if (change.has_delete_group() && by.view.level() >= levels::group_erasure) {
    schedule_erasure(by.view, by.conversation, group, effects);
  }
  if (by.new_data != nullptr) group.set_data(*by.new_data);
  if (change.has_create() && by.view.level() >= levels::applications)
    group.set_external_id(command.key().group_external_id());
  const Seq seq(header.head());
  const auto is_new = [seq](const state::Member& member) { return joined(member) == seq; };
  if (by.view.level() >= levels::passive_members && std::ranges::any_of(group.members(), is_new))
    add_passive_work(passive_work_key(by.view.shard(), by.conversation, seq), effects);
  *event.mutable_change() = std::move(change);
  store_event(by.view, by.conversation, event, audience_of(group, gone), effects);
  effects.put(keys::group(by.view.shard(), by.conversation), std::move(group));
}

// How long a thing lasts is known to whoever asks for it, and when it ends to the log alone: devices' clocks are wrong.
// The event and the group's row say the moment that is in force.
void set_end(const ShardView& view, std::uint64_t lasts_ms, client::GroupChange& change) {
  if (lasts_ms == 0 || view.level() < levels::durations) return;
  const std::int64_t end_ms = view.time().ms + static_cast<std::int64_t>(std::min(lasts_ms, lasts_ms_max));
  if (change.has_mute()) change.mutable_mute()->set_until_ms(end_ms);
  if (change.has_create_link()) change.mutable_create_link()->set_expires_ms(end_ms);
}

}  // namespace

Effects send_to_group(const ShardView& view, const ConversationId& conversation, const log::Send& command) {
  CHASQUI_ASSERT(conversation.is_group(), "a direct conversation takes the other path");
  CHASQUI_ASSERT(command.has_key() || (command.device() != 0 && command.outbox_seq() != 0),
                 "a malformed send was refused");
  const UserId user(command.sender());
  const DeviceId device(command.device());
  const OutboxSeq number(command.outbox_seq());
  std::optional<client::GroupChange> change;
  bool is_malformed = false;
  if (!command.change().empty()) is_malformed = !change.emplace().ParseFromString(command.change());
  if (change) set_end(view, command.change_lasts_ms(), *change);
  const client::GroupChange* wanted = change ? &*change : nullptr;

  Changer by{view, conversation, user, view.group(conversation)};
  if (by.group != nullptr) by.member = find_member(*by.group, user);
  by.not_added = {command.not_added().data(), static_cast<std::size_t>(command.not_added_size())};
  by.invitations = {command.invitations().data(), static_cast<std::size_t>(command.invitations_size())};
  by.device = command.has_key() ? command.key().device() : command.device();
  if (view.level() >= levels::organizations)
    by.passed_over = {command.passed_over().data(), static_cast<std::size_t>(command.passed_over_size())};
  const bool can_set_data = wanted != nullptr && (wanted->has_create() || wanted->has_edit());
  if (can_set_data && command.key().has_group_data() && view.level() >= levels::applications)
    by.new_data = &command.key().group_data();
  std::optional<state::Member> server;  // it has an owner's rights without being a member
  if (wanted != nullptr && is_server_change(by, command, *wanted)) {
    server.emplace().set_role(client::OWNER);
    by.member = &*server;
  }
  const state::FormerMember* former = by.member == nullptr ? view.former(conversation, user) : nullptr;
  const state::SenderRow* row = command.has_key() ? nullptr : view.sender(conversation, user, device);
  if (!is_valid(user) || !may_know(by, former, row, wanted)) {
    return Effects::refused(client::PERMISSION_DENIED, not_a_member(conversation));
  }
  if (row == nullptr && is_of_a_stranger(by, command)) {
    return Effects::only(Refused{
        client::ABORTED, "you are now a member: resend the message with this known_seq", {}, joined(*by.member)});
  }

  const std::uint64_t digest = command_digest("send", conversation, command.digest());
  const OutboxSeq next = command.has_key() ? number : next_outbox_seq(row);
  if (number < next) {
    const state::Sent* first = answered(*row, number);
    const std::string why = first == nullptr ? "" : refusal_words(first->code(), wanted);
    return repeated_answer(*row, number, digest, why);
  }
  if (number > next) return leaves_a_gap(number, next);
  if (wanted != nullptr && has_unchecked_heir(by, command, *wanted))
    return Effects::refused(client::ABORTED, "the group's members have just changed: send the request again");

  const state::Header* stored = view.header(conversation);
  state::Header header = stored == nullptr ? state::Header() : *stored;
  Effects effects;
  state::Sent answer;
  answer.set_time_ms(view.time().ms);
  answer.set_digest(digest);
  std::optional<client::Event> target;
  std::optional<std::uint32_t> refused;
  if (command.refused() != 0) refused = known_code(command.refused());
  if (!refused && is_malformed) refused = client::INVALID_ARGUMENT;
  if (!refused) refused = wanted ? refuse_change(by, *wanted) : refuse_message(by, header, command, target);
  if (!refused && wanted && asks_approval(by, *wanted)) {
    CHASQUI_MARK("asked_to_join");
    note_request(by, effects);
    refused = client::FAILED_PRECONDITION;
  }
  if (refused) {
    answer.set_code(*refused);
    effects.reply = kept_refusal(*refused, number.next(), refusal_words(*refused, wanted));
  } else {
    Accepted accepted{{}, view.time()};
    if (wanted) {
      store_change(by, command, *std::move(change), header, effects);
      if (server) store_server_audit_entry(view, command.key(), effects);
    } else {
      accepted.counts = store_message(by, command, std::move(target), header, effects);
    }
    const Seq seq(header.head());
    answer.set_seq(seq.value());
    effects.owe_group(conversation, seq, header.messages());
    accepted.seq = seq;
    effects.reply = accepted;
    effects.put(keys::header(view.shard(), conversation), std::move(header));
  }
  if (command.has_key()) return effects;
  std::string key = keys::sender(view.shard(), conversation, user, device);
  auto after = view.borrow<state::SenderRow>(key);
  after.set_device(static_cast<std::uint32_t>(device.value()));
  take(after, std::move(answer));
  CHASQUI_ASSERT(after.last() == number.value(), "a send takes its own number, stored or refused");
  effects.put(std::move(key), std::move(after));
  return effects;
}

Effects unknown_epoch(const ShardView& view, HistoryEpoch epoch) {
  CHASQUI_ASSERT(epoch > view.history_epoch(), "an older epoch is ignored, not refused (R14)");
  return Effects::refused(client::INVALID_ARGUMENT,
                          absl::StrCat("history epoch ", epoch.value(), " is unknown, and the current epoch is ",
                                       view.history_epoch().value(), ": reconnect and send Hello again"));
}

Effects mark_in_group(const ShardView& view, const ConversationId& conversation, const log::Mark& command) {
  CHASQUI_ASSERT(conversation.is_group(), "a direct conversation takes the other path");
  const UserId user(command.user());
  const state::Group* group = view.group(conversation);
  const state::Member* member = group == nullptr ? nullptr : find_member(*group, user);
  const state::FormerMember* former = member == nullptr && is_valid(user) ? view.former(conversation, user) : nullptr;
  if (member == nullptr && former == nullptr) {
    return Effects::refused(client::PERMISSION_DENIED, not_a_member(conversation));
  }
  const HistoryEpoch epoch(command.history_epoch());
  if (epoch > view.history_epoch()) return unknown_epoch(view, epoch);
  const state::Header* header = view.header(conversation);
  CHASQUI_ASSERT(header != nullptr, "a group begins with an event");
  const VisibleRanges seen =
      visible(member != nullptr ? member->intervals() : former->intervals(), Seq(header->head()));
  const std::uint64_t last = seen.empty() ? 0 : seen.back().to.value();
  const state::GroupMarks* rows = view.group_marks(conversation);
  MemberMarks before;
  if (former != nullptr) before = {former->delivered(), former->read(), former->read_told()};
  if (member != nullptr && rows != nullptr) before = marks_of(*rows, user);

  const Marked as_it_is{Seq(before.delivered), Seq(before.read)};
  if (epoch && epoch < view.history_epoch()) return Effects::only(as_it_is);
  MemberMarks now;
  now.read = std::max(before.read, std::min(command.read(), last));
  now.delivered = std::max({before.delivered, std::min(command.delivered(), last), now.read});
  now.read_told = before.read_told;
  if (!command.read_is_private()) now.read_told = std::max(before.read_told, std::min(command.read(), last));
  CHASQUI_ASSERT(now.read <= now.delivered, "a read mark raises delivered");
  CHASQUI_ASSERT(now.read == before.read || now.read <= header->head(), "no mark moves beyond the head (R8)");
  if (now == before) return Effects::only(as_it_is);

  Effects effects;
  effects.changes.reserve(2);
  if (member != nullptr) {
    auto all = view.borrow<state::GroupMarks>(keys::group_marks(view.shard(), conversation));
    const bool with_steps = static_cast<std::uint64_t>(group->members_size()) <= bounds::receipt_names_max;
    move_marks(all, user, now, view.time(), with_steps);
    effects.put(keys::group_marks(view.shard(), conversation), std::move(all));
    effects.consequences.push_back(MarksMoved{conversation, user, Seq(now.delivered), Seq(now.read), Seq(now.read_told),
                                              Seq(before.delivered), Seq(before.read_told)});
  } else {  // his own devices alone are told: the others see him go, and nothing after
    state::FormerMember row = *former;
    row.set_delivered(now.delivered);
    row.set_read(now.read);
    row.set_read_told(now.read_told);
    effects.put(keys::former(view.shard(), conversation, user), std::move(row));
  }
  Marked marked{Seq(now.delivered), Seq(now.read)};
  if (now.read > before.read) {
    const state::MemberCounts* stored = view.member_counts(conversation, user);
    state::MemberCounts counts = stored == nullptr ? state::MemberCounts() : *stored;
    const Intervals& intervals = member != nullptr ? member->intervals() : former->intervals();
    count_from(standing_of(view, conversation, *header), &intervals, Seq(now.read), counts);
    const std::uint64_t messages = member != nullptr ? header->messages() : 0;  // who has left was told his last
    marked.counts = {0, now.read, told_counts(counts, messages)};
    effects.owe(user, conversation, {0, now.read, marked.counts.counts});
    effects.put(keys::member_counts(view.shard(), conversation, user), std::move(counts));
  }
  effects.reply = marked;
  return effects;
}

}  // namespace chasqui::shard
