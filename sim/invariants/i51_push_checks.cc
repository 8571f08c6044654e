// The part of I51 that checks each push, the responses of the push routes, and the stored subscriptions.
#include <algorithm>

#include "absl/strings/escaping.h"
#include "core/base/keys.h"
#include "core/shard/push_queue.h"
#include "sim/api/push_endpoint.h"
#include "sim/disk/sim_store.h"
#include "sim/invariants/i51_pushes.h"

namespace chasqui::sim {

void Pushes::check_push(std::uint32_t node, const PushAttempt& attempt) {
  const api::PushMessage& message = attempt.push.message();
  const UserId user(message.user());
  const DeviceId device = PushEndpoint::parse(attempt.push.subscription().endpoint()).device;
  const std::string subject = target_name(user, device);
  Target& target = subscribers_[user].targets[device];
  require(target.changed_at.has_value(), subject, "got a push but has never subscribed");
  require(message.chats().empty() == message.is_test() && message.chats_size() <= 5, subject,
          "got a push with the wrong number of chats");
  check_key(user, absl::WebSafeBase64Escape(attempt.push.public_key()));
  if (message.is_test() || !target.changed_at) return;

  Sender& sender = target.senders[node];
  check_rate(sender, subject);
  for (const api::PushMessage::Chat& chat : message.chats())
    check_chat(user, target, attempt.push.subscription(), chat, sender.last);
  sender.last = {now_, model_.erased()};
  if (attempt.is_processed) cover(user, device, message);
}

void Pushes::check_key(UserId user, const std::string& key) {
  require(!key.empty() && public_keys_.try_emplace(user, key).first->second == key,
          absl::StrCat("the VAPID key for user ", user.value()), "is missing or has changed");
}

// A node's clock may run fast, and one push may have taken its token long before it is sent.
void Pushes::check_rate(Sender& sender, const std::string& subject) {
  if (limits_.rate_entries_max < Limits{}.rate_entries_max) return;  // a small table forgets its buckets
  const Time interval = static_cast<Time>(limits_.push_device_refill_ms) * millisecond * 9 / 10;
  sender.bucket_full_at = std::max(sender.bucket_full_at, now_) + interval;
  require(sender.bucket_full_at - now_ <= static_cast<Time>(limits_.push_device_burst + 1) * interval, subject,
          "got pushes too quickly");
}

void Pushes::check_chat(UserId user, const Target& target, const api::SetPushRequest& used,
                        const api::PushMessage::Chat& chat, Moment previous) {
  if (chat.kind() == api::PushMessage::JOIN_REQUEST) return;  // I65 checks it.
  const auto conversation = ConversationId::parse(chat.conversation()).value_or(ConversationId());
  const Seq seq(chat.seq());
  const std::string subject = absl::StrCat("user ", user.value(), " was notified of ", event_name(conversation, seq));
  const auto& indexed = subscribers_.at(user).chats[conversation].indexed;
  const auto listed = indexed.lower_bound(seq);
  const Model::Event* event = model_.event(conversation, seq);
  if (event == nullptr || listed == indexed.end())
    return require(false, subject, "although the index does not list it");
  // A repeated invitation can replace the one that the server has decided on.
  const bool is_invitation = chat.kind() == api::PushMessage::INVITATION;
  const Moment first = is_invitation ? indexed.begin()->second : listed->second;
  const Moment decided = first.at > previous.at ? first : previous;

  const bool is_settled = target.changed_at < decided.at;
  require(!is_settled || used.endpoint() == target.url, subject, "after the subscription had ended");
  const std::optional<Time> displaced =
      displaced_at(user, PushEndpoint::parse(used.endpoint()).device, used.endpoint());
  require(!displaced || *displaced >= decided.at || has_clock_jumped_, subject,
          "on a phone that another login has registered since");
  if (!used.previews() || (is_settled && !target.previews))
    require(!chat.has_text() && !chat.has_sender() && !chat.has_sender_handle() && !chat.has_title(), subject,
            "with a preview although previews are off");
  if (is_invitation || chat.kind() == api::PushMessage::REQUEST || event->expires_ms != 0)
    require(!chat.has_text(), subject, "with the text of a request or a disappearing message");
  if (is_invitation) return require(invited_.contains({user, conversation}), subject, "without being invited");
  const bool reacts = is_reaction(conversation, seq);
  require((chat.kind() == api::PushMessage::REACTION) == reacts &&
              Seq(chat.target_seq()) == (reacts ? event->about : Seq()),
          subject, "with the wrong kind or target");
  require(chat.has_text() || !chat.has_target_text(), subject, "with a quotation although it may have no text");
  const char* reason = why_forbidden(user, conversation, seq, decided);
  require(reason == nullptr, subject, reason);
  for (const auto& [id, other] : subscribers_.at(user).targets) {
    if (target.is_prompt && other.is_active && *other.active_at + second < first.at)
      require(now_ > *other.active_at + 19 * second, subject, "while a device was active");
  }
}

const char* Pushes::why_forbidden(UserId user, const ConversationId& conversation, Seq seq, Moment decided) {
  Subscriber& subscriber = subscribers_.at(user);
  const Chat& chat = subscriber.chats[conversation];
  const Model::Event& event = *model_.event(conversation, seq);
  const GroupModel* group = model_.group(conversation);
  if (event.sender == user) return "although it is the user's own";
  const bool reacts = is_reaction(conversation, seq);
  if (!reacts && !can_notify(event)) return "although it is not a message";
  if (const char* reason = reacts ? why_reaction_forbidden(user, conversation, seq, decided) : nullptr) return reason;
  if (!model_.sees(conversation, user, seq) || (group != nullptr && !group->was_member(user, seq)))
    return "although it is not for this user";
  if (event.erased && event.erased_as <= decided.erased) return "although it was erased";
  if (chat.read >= seq && chat.read_at < decided.at) return "although it was read";
  if (accounts_.stance(user, event.sender) == state::BLOCKED && subscriber.gate_changed_at[event.sender] < decided.at)
    return "although its sender was blocked";
  if (chat.changed_at >= decided.at) return nullptr;
  if (model_.is_hidden(user, conversation, reacts ? event.about : seq)) return "although it was hidden";
  return is_muted(user, conversation, seq, Clock::Latest) ? "although the chat was muted" : nullptr;
}

void Pushes::cover(UserId user, DeviceId device, const api::PushMessage& message) {
  constexpr Time deadline = 7 * second;  // above the refill interval, and below the timeout of a dead endpoint
  Subscriber& subscriber = subscribers_.at(user);
  Target& target = subscriber.targets.at(device);
  // A push may wait for an active device, or for the response of the device's previous endpoint.
  const Time unhindered =
      std::max(subscriber.active_at ? *subscriber.active_at + 40 * second : 0, *target.changed_at + 10 * second);
  std::erase_if(target.due, [&](const Due& due) {
    const auto chat = std::ranges::find(message.chats(), due.conversation.str(), &api::PushMessage::Chat::conversation);
    bool is_covered = message.more() > 0;
    if (chat != message.chats().end()) {
      const bool reacts = is_reaction(due.conversation, due.seq);
      is_covered = (chat->kind() == api::PushMessage::REACTION) == reacts ? Seq(chat->seq()) >= due.seq : reacts;
    }
    if (is_covered && target.is_prompt && is_still_due(user, due)) {
      require(now_ <= std::max(due.since, unhindered) + deadline,
              absl::StrCat(target_name(user, device), " was notified of ", event_name(due.conversation, due.seq)),
              "too late");
    }
    return is_covered;
  });
}

void Pushes::responded(const ApiExchange& exchange) {
  if (!exchange.ok()) return;
  if (exchange.operation == Operation::get_push)
    check_key(exchange.caller(), exchange.result<api::PushStatus>().public_key());
  if (exchange.operation == Operation::set_push)
    require(committed_urls_.contains({exchange.caller(), exchange.target}), exchange,
            "was acknowledged but is not committed");
}

void Pushes::found_shard(const ShardRowsFound& rows) {
  for (const auto& [user, subscriber] : subscribers_) {
    if (subscriber.shard.shard != rows.shard) continue;
    for (const auto& [id, target] : subscriber.targets) {
      const std::string subject = absl::StrCat("at node ", rows.node, ", ", target_name(user, id));
      const state::PushSubscription* push = accounts_.subscription(user, id);
      state::Account account;
      state::Device device;
      const bool is_right = account.ParseFromString(rows.store->get(keys::account(rows.shard, user)).value_or("")) &&
                            device.ParseFromString(rows.store->get(keys::device(rows.shard, user, id)).value_or("")) &&
                            std::ranges::count(account.push_devices(), id.value()) == (push != nullptr ? 1 : 0) &&
                            device.push().SerializeAsString() == (push != nullptr ? push->SerializeAsString() : "");
      require(is_right, subject, "has the wrong subscription");
      require(push != nullptr || !rows.store->get(shard::push_queue_key(rows.shard, user, id)), subject,
              "has a queue but no subscription");
    }
  }
}

}  // namespace chasqui::sim
