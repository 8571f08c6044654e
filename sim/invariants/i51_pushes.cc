#include "sim/invariants/i51_pushes.h"

#include <algorithm>

#include "core/base/digest.h"
#include "core/base/keys.h"
#include "sim/api/push_endpoint.h"
#include "sim/virtual_node.h"

namespace chasqui::sim {
namespace {

std::string token_hash_of(std::string_view url) {
  constexpr std::string_view app = "app://phone/";
  return std::string(view(blake2b_256(url.substr(url.starts_with(app) ? app.size() : 0))));
}

}  // namespace

std::string Pushes::target_name(UserId user, DeviceId device) {
  return absl::StrCat("device ", device.value(), " of user ", user.value());
}

bool Pushes::can_notify(const Model::Event& event) {
  return !event.is_change && !event.sets_timer &&
         (event.about_kind == client::About::NOTHING || event.about_kind == client::About::REPLY);
}

bool Pushes::is_muted(UserId user, const ConversationId& conversation, Seq seq, Clock clock) const {
  constexpr std::int64_t century_ms = 3'155'760'000'000;
  const client::ChatSettings& settings = model_.chat_settings(user, conversation);
  if (settings.muted_until_ms() == 0) return false;
  if (settings.allows_mentions() && !is_reaction(conversation, seq) &&
      std::ranges::count(model_.event(conversation, seq)->mentions, user) > 0)
    return false;
  const std::int64_t elapsed_ms = now_ / millisecond;
  const std::int64_t error_ms = has_clock_jumped_ || has_clock_frozen_ ? century_ms : 5'000 + elapsed_ms / 16;
  return wall_at_start_ms + elapsed_ms + (clock == Clock::Latest ? error_ms : -error_ms) < settings.muted_until_ms();
}

template <class Predicate>
void Pushes::cancel(UserId user, Predicate is_cancelled) {
  if (!subscribers_.contains(user)) return;
  for (auto& [id, target] : subscribers_.at(user).targets) std::erase_if(target.due, is_cancelled);
}

void Pushes::committed(const LoggedCommand& command, const EntryCommitted& entry) {
  if (const auto* send = std::get_if<LoggedSend>(&command)) return follow_messages(send->conversation);
  if (const auto* notice = std::get_if<LoggedNotice>(&command)) return follow_index(*notice);
  if (const auto* account = std::get_if<LoggedAccount>(&command)) return follow_subscriptions(account->user);
  if (const auto* logged = std::get_if<LoggedTransaction>(&command)) {
    follow_token_owners(logged->transaction);
    return follow_subscriptions(UserId(change_in(command).user()));
  }
  if (const auto* set = std::get_if<LoggedSubscription>(&command)) {
    const UserId user(set->command.user());
    subscribers_[user].shard = entry.entry.shard;
    Target& target = subscribers_[user].targets[DeviceId(set->command.device())];
    if (!set->command.has_subscription()) target.due.clear();
    const std::string& url = set->command.subscription().endpoint();
    committed_urls_.emplace(user, url);
    require(!url.starts_with("app://") || token_owners_.contains(token_hash_of(url)),
            absl::StrCat("user ", user.value()), "has subscribed with an app's token that nobody owns");
    follow_subscriptions(user);
  } else if (const auto* result = std::get_if<LoggedPushResult>(&command)) {
    const UserId user(result->command.user());
    const DeviceId device(result->command.device());
    Target& target = subscribers_[user].targets[device];
    require(target.changed_at.has_value(), target_name(user, device), "has a push command but has never subscribed");
    if (result->command.outcome() != log::FinishPush::GONE || result->command.generation() != target.generation) return;
    require(
        has_clock_jumped_ || target.was_displaced || PushEndpoint::parse(target.url).kind == PushEndpoint::Kind::Gone,
        target_name(user, device), "lost its subscription although its endpoint is not gone");
    target.due.clear();
    follow_subscriptions(user);
  } else {
    follow_preferences(command);
  }
}

void Pushes::follow_preferences(const LoggedCommand& command) {
  if (const auto* quiet = std::get_if<LoggedQuiet>(&command))
    cancel(UserId(quiet->command.user()), [](const Due&) { return true; });
  if (const auto* set = std::get_if<LoggedSetting>(&command);
      set != nullptr && set->command.name() == "reaction_alerts") {
    const UserId user(set->command.user());
    if (subscribers_.contains(user)) subscribers_.at(user).setting_changed_at = now_;
    cancel(user, [&](const Due& due) { return is_reaction(due.conversation, due.seq); });
  }
  if (const auto* hide = std::get_if<LoggedHide>(&command); hide != nullptr && subscribers_.contains(hide->user))
    subscribers_.at(hide->user).chats[hide->conversation].changed_at = now_;
  if (const auto* chat = std::get_if<LoggedChat>(&command); chat != nullptr && subscribers_.contains(chat->user)) {
    if (!chat->change.has_muted_until_ms() && !chat->change.has_allows_mentions()) return;
    subscribers_.at(chat->user).chats[chat->conversation].changed_at = now_;
    cancel(chat->user, [&](const Due& due) { return due.conversation == chat->conversation; });
  }
  if (const auto* gate = std::get_if<LoggedGate>(&command); gate != nullptr && subscribers_.contains(gate->user)) {
    subscribers_.at(gate->user).gate_changed_at[gate->other] = now_;
    if (gate->stance == state::ACCEPTED) return;
    cancel(gate->user, [&](const Due& due) { return model_.event(due.conversation, due.seq)->sender == gate->other; });
  }
}

void Pushes::observed(const Fact& fact) {
  if (const auto* taken = fact.get_if<FrameTaken>()) return follow_attention(*taken);
  if (const auto* left = fact.get_if<FrameLeft>();
      left != nullptr && left->frame->has_pong() && subscribers_.contains(left->user)) {
    for (auto& [id, target] : subscribers_.at(left->user).targets)
      target.is_active |= target.report == std::tuple(left->node, left->session, left->frame->request_id());
  }
  if (const auto* call = fact.get_if<PushServiceCalled>()) return check_push(call->node, *call->attempt);
  if (const auto* step = fact.get_if<OperatorStep>()) has_clock_frozen_ |= step->step == "frozen_clock";
  if (const auto* changed = fact.get_if<LeadChanged>()) {  // Attention is only in the leader's memory.
    for (auto& [user, subscriber] : subscribers_) {
      for (auto& [id, target] : subscriber.targets) target.is_active &= subscriber.shard.shard != changed->shard;
    }
  }
  if (const auto* started = fact.get_if<NodeStarted>()) {
    for (auto& [user, subscriber] : subscribers_) {
      for (auto& [id, target] : subscriber.targets) target.senders.erase(started->node);
    }
  }
}

void Pushes::follow_subscriptions(UserId user) {
  if (!subscribers_.contains(user)) return;
  for (auto& [id, target] : subscribers_.at(user).targets) {
    const state::PushSubscription* found = accounts_.subscription(user, id);
    const auto& push = found != nullptr ? *found : state::PushSubscription::default_instance();
    if (push.generation() == target.generation && push.previews() == target.previews) continue;
    if (push.generation() != target.generation)
      target.was_displaced = displaced_at(user, id, push.endpoint()).has_value();
    if (target.was_displaced) target.due.clear();
    target.url = push.endpoint();
    target.generation = push.generation();
    target.previews = push.previews();
    target.is_prompt = PushEndpoint::parse(target.url).kind == PushEndpoint::Kind::Prompt;
    target.changed_at = now_;
    if (found == nullptr) target.due.clear();
  }
}

void Pushes::follow_token_owners(const log::Transaction& transaction) {
  for (const log::RecordWrite& write : transaction.writes()) {
    records::Record record;
    if (!record.ParseFromString(write.value()) || !record.has_push_token_owner()) continue;
    const records::PushTokenOwner& owner = record.push_token_owner();
    token_owners_[keys::parse(write.key()).value().name] = {UserId(owner.user()), DeviceId(owner.device()), now_};
    for (auto& [user, subscriber] : subscribers_) {
      for (auto& [id, target] : subscriber.targets) {
        if (!displaced_at(user, id, target.url)) continue;
        target.was_displaced = true;
        target.due.clear();
      }
    }
  }
}

std::optional<Time> Pushes::displaced_at(UserId user, DeviceId device, const std::string& url) const {
  const auto owner = token_owners_.find(token_hash_of(url));
  if (owner == token_owners_.end() || (owner->second.user == user && owner->second.device == device))
    return std::nullopt;
  return owner->second.since;
}

void Pushes::follow_messages(const ConversationId& conversation) {
  for (Seq& seq = followed_[conversation]; seq < model_.head(conversation);) {
    seq = seq.next();
    const Model::Event& event = *model_.event(conversation, seq);
    if (is_reaction(conversation, seq)) follow_reaction(conversation, seq);
    if (subscribers_.empty() || !can_notify(event)) continue;
    // Writing many messages resets the unread count (decision 0014).
    cancel(event.sender, [&](const Due& due) {
      return due.conversation == conversation && !is_reaction(conversation, due.seq) &&
             model_.unread(conversation, event.sender).messages == 0;
    });
    for (const UserId user : model_.audience(conversation, seq)) {
      if (user == event.sender || !subscribers_.contains(user)) continue;
      const auto& gates = model_.conversation(conversation)->gates;
      const bool trusts = gates.contains(user) && gates.at(user).trusts;
      const bool is_request = !conversation.is_group() && !trusts && !model_.index_entry(user, conversation).opened &&
                              accounts_.stance(user, event.sender) != state::ACCEPTED;
      if (!is_request || seq == model_.next_for(conversation, user, Seq())) add_due(user, conversation, seq);
    }
  }
}

void Pushes::follow_index(const LoggedNotice& notice) {
  const bool is_first_invitation = notice.invited && invited_.emplace(notice.user, notice.conversation).second;
  if (!subscribers_.contains(notice.user)) return;
  const Model::IndexEntry entry = model_.index_entry(notice.user, notice.conversation);
  Chat& chat = subscribers_.at(notice.user).chats[notice.conversation];
  chat.indexed.try_emplace(std::max(entry.head, entry.invited), Moment{now_, model_.erased()});
  if (std::exchange(chat.read, entry.read) != entry.read) chat.read_at = now_;
  if (is_first_invitation) add_due(notice.user, notice.conversation, notice.invited);
}

// A device that is active after a message has displayed it.
void Pushes::follow_attention(const FrameTaken& taken) {
  if (!taken.frame->has_attention() || !subscribers_.contains(taken.user)) return;
  Subscriber& subscriber = subscribers_.at(taken.user);
  Target& target = subscriber.targets[taken.id];
  target.is_active = false;  // until the response shows that the report has reached the leader
  target.report = {};
  if (!taken.frame->attention().is_active()) return;
  target.report = {taken.node, taken.session, taken.frame->request_id()};
  subscriber.active_at = target.active_at = now_;
  target.due.clear();
}

void Pushes::add_due(UserId user, const ConversationId& conversation, Seq seq) {
  const Model::Event* event = model_.event(conversation, seq);
  if (event == nullptr || accounts_.stance(user, event->sender) == state::BLOCKED ||
      is_muted(user, conversation, seq, Clock::Earliest))
    return;
  const AccountsModel::Account* account = accounts_.find(user);
  if (account != nullptr && (account->quiet.until_ms() != 0 || !account->quiet.periods().empty())) return;  // see I64
  for (auto& [id, target] : subscribers_.at(user).targets) {
    const Time report_delay_max = target.is_prompt ? second : 60 * second;
    const bool may_be_active = target.active_at && now_ < *target.active_at + report_delay_max;
    if (!target.url.empty() && !may_be_active && !displaced_at(user, id, target.url))
      target.due.push_back({conversation, seq, now_});
  }
}

// None of these conditions can be undone. The others cancel a notification when they begin.
bool Pushes::is_still_due(UserId user, const Due& due) const {
  const Model::Event& event = *model_.event(due.conversation, due.seq);
  if (event.is_change) {  // an invitation, which must still be open
    const Model::IndexEntry entry = model_.index_entry(user, due.conversation);
    return std::max(entry.head, entry.invitation_ended) < due.seq;
  }
  if (is_reaction(due.conversation, due.seq) && !is_reaction_still_due(user, due)) return false;
  const GroupModel* group = model_.group(due.conversation);
  return !event.erased && model_.marks(due.conversation, user).read < due.seq &&
         !model_.is_hidden(user, due.conversation, due.seq) && (group == nullptr || !group->left_after(user, due.seq));
}

std::string Pushes::outstanding() const {
  if (has_clock_jumped_) return {};  // notifications and subscriptions may have expired
  for (const auto& [user, subscriber] : subscribers_) {
    for (const auto& [id, target] : subscriber.targets) {
      const PushEndpoint::Kind kind = PushEndpoint::parse(target.url).kind;
      if (kind == PushEndpoint::Kind::Dead || kind == PushEndpoint::Kind::Rejecting) continue;
      for (const Due& due : target.due) {
        if (is_still_due(user, due))
          return absl::StrCat(target_name(user, id), " was never notified of ", event_name(due.conversation, due.seq));
      }
    }
  }
  return {};
}

}  // namespace chasqui::sim
