// Append a message to a conversation, once (core/shard/sender_row.h).
//
// Rules, in this order:
//   1. Who is no member writes nothing and takes no number, and is not told whether the conversation exists.
//   2. A number that was taken: the same command hears its first answer, another one ALREADY_EXISTS; nothing is
//   written.
//   3. A number above the next: OUT_OF_RANGE, with the next.
//   4. The next number is taken by a content that may not be stored as well, or that is about an earlier event in a way
//      that may not be (core/shard/about.h): the refusal is kept for retries.
//      What names a blob that the conversation does not have is refused as well (core/shard/blobs.h).
//      What a member of a group may not send is refused likewise: core/shard/group_send.h.
//   5. Else the message gets the next seq, the chain grows by its digest, and the members' indexes are owed the head,
//      with what is unread now: but not that of who has blocked the sender (core/shard/gates.h).
//   6. A direct message advances the delivered watermark of its sender, if that was at the previous event.
#include <optional>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/shard/about.h"
#include "core/shard/blobs.h"
#include "core/shard/commands/commands.h"
#include "core/shard/counts.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"
#include "core/shard/group_send.h"
#include "core/shard/keyed_send.h"
#include "core/shard/leavers.h"
#include "core/shard/receipts.h"
#include "core/shard/sender_row.h"
#include "core/shard/sending.h"

namespace chasqui::shard {
namespace {

// What of the event at the head is unread for whom. What is withheld is neither unread for the other nor names him.
void count(const ShardView& view, const ConversationId& conversation, const log::Send& command,
           const client::Event& event, state::Header& header) {
  if (!is_message(command)) return;
  const UserId sender(command.sender());
  state::DirectMember& own = member(header, conversation, sender);
  count_own(standing_of(view, conversation, header, sender), nullptr, Seq(own.read()), *own.mutable_counts());
  if (event.withheld()) {
    CHASQUI_ASSERT(!conversation.is_with_oneself(), "nothing is withheld from its own sender");
    count_withheld(*member(header, conversation, conversation.other_than(sender)).mutable_counts());
    return;
  }
  for (const std::uint64_t named : command.mentions()) {
    const UserId user(named);
    if (user == sender || !conversation.has_direct_member(user)) continue;
    count_mention(Seq(header.head()), *member(header, conversation, user).mutable_counts());
  }
  if (adds_mention(event, command))
    count_mention(Seq(header.head()), *member(header, conversation, UserId(event.replied_user())).mutable_counts());
}

// What is said on a message that its reader does not see is not for him either; but for what answers it, which has
// words of its own, and a deletion, which takes back.
bool goes_with_withheld(const client::Event& event, const std::optional<client::Event>& target) {
  if (!target || !target->withheld()) return false;
  return event.about().kind() != client::About::REPLY && event.about().kind() != client::About::DELETION;
}

// Rules 2 and 3. nullopt: the command has the next number.
std::optional<Effects> out_of_turn(const ShardView& view, const ConversationId& conversation, const log::Send& command,
                                   std::uint64_t digest) {
  if (command.has_key()) return std::nullopt;
  const OutboxSeq number(command.outbox_seq());
  const state::Header* stored = view.header(conversation);
  const DirectSender sender{view, conversation, UserId(command.sender()), DeviceId(command.device())};
  const state::DirectMember* before = member(stored, conversation, sender.user);
  const state::SenderRow* row = before == nullptr ? nullptr : find_sender(*before, sender.device);
  const OutboxSeq next = next_outbox_seq(row);
  if (number < next) return repeated_answer(with_older_results(sender, *row), number, digest, {});
  if (number > next) return leaves_a_gap(number, next);
  return std::nullopt;
}

// Rule 6. The sender's device has its own message, and skips its Ack when it receives the resulting Receipt.
void advance_sender(const ShardView& view, const ConversationId& conversation, const log::Send& command,
                    state::Header& header, Effects& effects) {
  const UserId sender(command.sender());
  state::DirectMember& own = member(header, conversation, sender);
  if (view.level() < levels::sender_watermarks || command.has_key()) return;
  if (own.delivered() + 1 != header.head()) return;  // an earlier event has not reached the sender
  const ToldMarks before = told_of(header, conversation, sender, conversation.other_than(sender));
  own.set_delivered(header.head());
  marks_moved(header, conversation, sender, before, view.time(), effects);
}

// Rule 5.
void store(const ShardView& view, const ConversationId& conversation, const log::Send& command,
           std::optional<client::Event> target, state::Header& header, Effects& effects) {
  const UserId sender(command.sender());
  const UserId other = conversation.other_than(sender);
  CHASQUI_ASSERT(conversation.has_direct_member(sender), "who is no member was refused before");
  client::Event event = next_event(view, command, header);
  const Seq seq(event.seq());
  event.set_withheld(is_withheld(header, conversation, sender) || goes_with_withheld(event, target));
  if (event.by_moderator() && target)
    event.set_withheld(target->withheld());  // the reporter may have blocked the author
  if (event.withheld()) CHASQUI_MARK("event_withheld");
  // A withheld reply has this field too, so that its sender cannot detect the block.
  event.set_replied_user(replied_user(view.level(), command, target).value());
  note_withheld(conversation, is_message(command), event, header);
  carry_out(view, conversation, command, std::move(target), event, header, effects);
  store_event(view, conversation, event, nullptr, effects);
  count(view, conversation, command, event, header);
  const bool is_first = learn_written(header, conversation, sender, view.time(), effects);
  const bool gains_trust = command.recipient().trusted() && view.level() >= levels::organizations &&
                           learn_trusted(header, conversation, other, view.time(), effects);
  const auto counts_of_user = [&](UserId user) {
    return told_counts(member(header, conversation, user).counts(), header.messages());
  };
  effects.owe(sender, conversation, Owed{.head = seq.value(), .counts = counts_of_user(sender), .opened = is_first});
  if (other != sender && !event.withheld()) {
    // Each head carries the flag, because it may overtake the first one and must not look like a request.
    const state::DirectMember& recipient = member(header, conversation, other);
    const bool trusted = gains_trust || (recipient.trusted() && !recipient.opened());
    effects.owe(other, conversation, Owed{.head = seq.value(), .counts = counts_of_user(other), .trusted = trusted});
  } else if (gains_trust) {
    effects.owe(other, conversation, Owed{.trusted = true});  // the index must agree with the header after an unblock
  }
  advance_sender(view, conversation, command, header, effects);
  Accepted accepted{seq, view.time(), false, {}, command.recipient().status() == log::ACCOUNT_SUSPENDED};
  if (is_message(command)) accepted.counts = {0, member(header, conversation, sender).read(), counts_of_user(sender)};
  effects.reply = accepted;
}

Effects send_direct(const ShardView& view, const ConversationId& conversation, const log::Send& command) {
  const UserId sender(command.sender());
  if (!conversation.has_direct_member(sender)) {
    return Effects::refused(client::PERMISSION_DENIED, not_a_member(conversation));
  }
  const DeviceId device(command.device());
  const OutboxSeq number(command.outbox_seq());
  const std::uint64_t digest = command_digest("send", conversation, command.digest());
  if (auto early = out_of_turn(view, conversation, command, digest)) return std::move(*early);

  Effects effects;
  std::optional<state::Header> stored = view.borrow_header(conversation);
  state::Header header = stored ? std::move(*stored) : new_header(conversation);
  if (command.has_recipient()) {
    learn_stance(view, header, conversation, conversation.other_than(sender), command.recipient().stance(),
                 command.recipient().version(), effects);
    learn_status(view, command.recipient(), member(header, conversation, conversation.other_than(sender)));
  }
  state::Sent answer;
  answer.set_time_ms(view.time().ms);
  answer.set_digest(digest);
  std::optional<client::Event> target;
  std::optional<std::uint32_t> refused;
  if (command.refused() != 0) refused = known_code(command.refused());
  if (!refused) refused = refuse_about(view, conversation, header, command, target);
  if (!refused) refused = refuse_blobs(view, conversation, command);
  if (refused) {
    CHASQUI_MARK("content_turned_down");
    answer.set_code(*refused);
    effects.reply = kept_refusal(answer.code(), number.next(), {});
  } else {
    store(view, conversation, command, std::move(target), header, effects);
    answer.set_seq(header.head());
  }
  if (!command.has_key()) take({view, conversation, sender, device}, std::move(answer), header, effects);
  effects.put(keys::header(view.shard(), conversation), std::move(header));
  return effects;
}

}  // namespace

Effects send(const ShardView& view, const log::Send& command) {
  const auto conversation = ConversationId::parse(command.conversation());
  const bool is_numbered = command.device() != 0 && command.outbox_seq() != 0;
  if (!conversation || command.digest().size() != bounds::digest_bytes || is_numbered == command.has_key()) {
    return Effects::refused(
        client::INVALID_ARGUMENT,
        "a send requires a 16-byte conversation ID, a non-zero device and outbox_seq, and a 32-byte digest");
  }
  const AppendEvent append = conversation->is_group() ? send_to_group : send_direct;
  return command.has_key() ? send_with_key(view, *conversation, command, append) : append(view, *conversation, command);
}

}  // namespace chasqui::shard
