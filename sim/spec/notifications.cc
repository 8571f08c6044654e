#include "sim/spec/notifications.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "sim/spec/accounts.h"
#include "sim/spec/guests.h"
#include "sim/spec/reading.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

using Push = api::PushMessage;

bool is_muted(const State& state, const Chat& chat) {
  return chat.settings.muted_until_ms() > state.now_ms;
}

// `preview` has the fields that only devices with previews get.
void notify(State& state, Account& user, const ConversationId& id, Seq seq, Push::Kind kind,
            const Push::Chat& preview) {
  if (!state.policy.push || is_quiet(state, user)) return;
  for (auto& [number, login] : user.logins) {
    if (!login.push || !may_get_pushes(state, login) || lacks_totp(state, login, false)) continue;
    const bool has_previews = login.push->previews() && is_usable(state, login);
    Push::Chat& chat = *expect_push(state, login).add_chats();
    chat.set_conversation(id.str());
    chat.set_seq(seq.value());
    chat.set_time_ms(state.now_ms);
    chat.set_unread(state.model.unread(id, user.id).messages);
    chat.set_kind(kind);
    if (kind == Push::REACTION) chat.set_target_seq(state.model.event(id, seq)->about.value());
    if (has_previews) chat.MergeFrom(preview);
  }
}

void preview_content(const client::Payload& payload, Push::Chat& out) {
  if (payload.has_files()) {
    const std::string& type = payload.files().attachments(0).type();
    out.set_kind(type == "image/png"   ? Push::PHOTO
                 : type == "video/mp4" ? Push::VIDEO
                 : type == "audio/ogg" ? Push::AUDIO
                                       : Push::FILE);
  }
  if (payload.has_poll()) out.set_kind(Push::POLL);
  if (payload.has_contact()) out.set_kind(Push::CONTACT);
  if (payload.has_location()) out.set_kind(Push::LOCATION);
  std::string text = payload.text() + payload.files().caption() + payload.poll().question();
  std::ranges::replace(text, '\t', ' ');
  if (!text.empty()) out.set_text(text.size() > 200 ? text.substr(0, 197) + "…" : text);
}

// After a withheld edit, the two members see different edit histories. Both get a Head instead of the next edit.
bool is_seen_differently(const State& state, const ConversationId& id, Seq seq) {
  const Model::Event& edit = *state.model.event(id, seq);
  if (edit.about_kind != client::About::EDIT || edit.withheld) return false;
  for (Seq earlier = edit.about; earlier < seq; earlier = earlier.next()) {
    const Model::Event& event = *state.model.event(id, earlier);
    if (event.withheld && event.about_kind == edit.about_kind && event.about == edit.about) return true;
  }
  return false;
}

Push::Chat preview_names(State& state, const Account& user, const ConversationId& id, const Account& sender,
                         bool is_request) {
  const bool has_name = !is_request && sender.shown.has_name() && shows_profile(state, sender, user.id);
  Push::Chat preview;
  preview.set_sender(has_name ? sender.shown.name() + (sender.is_embedded() ? " (guest)" : "") : "@" + sender.handle());
  preview.set_sender_handle(sender.handle());
  if (id.is_group()) preview.set_title(state.conversations[id].title);
  return preview;
}

void notify_of_reaction(State& state, Account& user, const ConversationId& id, Seq seq) {
  const Model::Event& event = *state.model.event(id, seq);
  if (event.about_kind != client::About::REACTION || payload_of(state, id, seq).text().empty()) return;
  const Model::Event& target = *state.model.event(id, event.about);
  if (target.sender != user.id || !is_visible(state, id, event.about, user.id)) return;
  if (user.hides(id, event.about.value()) || user.blocks(event.sender) || is_muted(state, user.chats[id])) return;
  Push::Chat preview = preview_names(state, user, id, state.accounts.at(event.sender), false);
  if (event.expires_ms == 0) {
    Push::Chat quoted;
    preview_content(payload_of(state, id, target.edits_at.empty() ? event.about : target.edits_at.back()), quoted);
    const std::string& text = quoted.text();
    if (!text.empty()) preview.set_target_text(text.size() > 100 ? text.substr(0, 97) + "…" : text);
    preview.set_text(payload_of(state, id, seq).text());
  }
  notify(state, user, id, seq, Push::REACTION, preview);
}

void notify_of_message(State& state, Account& user, const ConversationId& id, Seq seq) {
  const auto notifies = [&](Seq one) {
    const Model::Event& event = *state.model.event(id, one);
    return is_message(event) && !event.sets_timer && !event.erased && is_visible(state, id, one, user.id);
  };
  const Model::Event& event = *state.model.event(id, seq);
  const Chat& chat = user.chats[id];
  if (!notifies(seq) || user.blocks(event.sender) || user.hides(id, seq.value())) return;
  if (is_muted(state, chat) && !(chat.settings.allows_mentions() && std::ranges::count(event.mentions, user.id) > 0))
    return;
  const bool is_request = gate_of(state, user, id) == client::REQUEST;
  if (is_request && chat.head >= Seq(4)) return;  // Only its first events can.
  for (std::uint64_t back = 1; is_request && back < seq.value(); ++back) {
    if (notifies(Seq(seq.value() - back))) return;  // A message request notifies once.
  }
  Push::Chat preview = preview_names(state, user, id, state.accounts.at(event.sender), is_request);
  if (!is_request && event.expires_ms == 0) preview_content(payload_of(state, id, seq), preview);
  notify(state, user, id, seq, is_request ? Push::REQUEST : Push::MESSAGE, preview);
}

}  // namespace

void expect_frame(State& state, UserId user, const client::ServerFrame& frame, std::uint32_t except_device) {
  for (const auto& [id, login] : state.accounts.at(user).logins) {
    if (login.is_connected && !login.is_link && id != except_device) *state.due.frames[{user, id}].add_frames() = frame;
  }
}

void announce_event(State& state, const ConversationId& id, Seq seq) {
  const Model::Event& event = *state.model.event(id, seq);
  for (auto& [reader, user] : state.accounts) {
    if (id.is_group() ? !state.model.group(id)->was_member(reader, seq) : !is_visible(state, id, seq, reader)) continue;
    if (reader != event.sender) notify_of_message(state, user, id, seq);
    if (reader != event.sender) notify_of_reaction(state, user, id, seq);
    user.chats[id].head = seq;
    client::ServerFrame frame;
    frame.mutable_push()->set_conversation(id.str());
    *frame.mutable_push()->mutable_event() = protocol_event(state, id, seq, reader);
    if (!is_seen_differently(state, id, seq)) expect_frame(state, reader, frame);
    if (user.is_bot() && user.is_active() && reader != event.sender) user.chats[id].backlog.insert(seq);
  }
}

void announce_invitation(State& state, Account& user, const ConversationId& id) {
  if (!is_muted(state, user.chats[id])) notify(state, user, id, user.chats[id].invited, Push::INVITATION, {});
}

void announce_join_request(State& state, const ConversationId& id, const Account& requester) {
  Push::Chat preview;
  preview.set_sender("@" + requester.handle());
  preview.set_sender_handle(requester.handle());
  preview.set_title(state.conversations[id].title);
  for (auto& [admin, user] : state.accounts) {
    if (manages_group(state, admin, id) && !is_muted(state, user.chats[id]) && !user.blocks(requester.id))
      notify(state, user, id, state.model.head(id), Push::JOIN_REQUEST, preview);
  }
}

void drain_backlog(State& state, Account& bot, api::PolledEvents& out) {
  for (auto& [id, chat] : bot.chats) {
    for (const Seq seq : std::exchange(chat.backlog, {})) {
      if (state.model.is_deleted(id, seq)) continue;
      api::WebhookEvent& item = *out.add_items();
      *item.mutable_data() = http_event(state, id, seq, bot.id, false);
      item.set_id(any_text);
      commit(state, LoggedMark{id, bot.id, seq, Seq(), false, true});
      if (bot.webhook.has_url()) continue;  // The runtime adds the rest to a webhook.
      item.set_type("conversation." + absl::AsciiStrToLower(api::Event::Type_Name(item.data().type())));
      item.set_timestamp(any_text);
    }
  }
}

void call_webhooks(State& state) {
  for (auto& [id, bot] : state.accounts) {
    if (!bot.webhook.has_url() ||
        std::ranges::all_of(bot.chats, [](const auto& chat) { return chat.second.backlog.empty(); }))
      continue;
    if (bot.webhook.url().ends_with("/ok")) {
      drain_backlog(state, bot, state.due.webhooks[bot.webhook_secret]);
      describe_users(state, state.due.webhooks[bot.webhook_secret]);
    } else {
      bot.webhook.set_last_error(any_text);
      if (bot.webhook.url().ends_with("/gone")) bot.webhook.set_is_disabled(true);
    }
  }
}

bool is_quiet(const State& state, const Account& user) {
  constexpr std::int64_t day = 1'440;
  const std::int64_t since_a_monday = (state.now_ms / 1'000 + utc_offset_s) / 60 + 3 * day;  // in minutes
  return state.now_ms < user.quiet.until_ms() ||
         std::ranges::any_of(
             user.quiet.periods(),
             [&](const client::QuietPeriod& period) {
               const std::int64_t since_start = since_a_monday - period.start_minute();
               const std::int64_t length = (day - 1 + period.end_minute() - period.start_minute()) % day + 1;
               return since_start % day < length && (period.days() >> (since_start / day % 7) & 1U) != 0;
             });
}

api::PushMessage& expect_push(State& state, Login& login) {
  api::ExternalRequest::Push& request = state.due.pushes[login.push->keys().auth()];
  *request.mutable_subscription() = *login.push;
  request.set_private_key(any_text);
  request.set_public_key(any_text);
  Push& push = *request.mutable_message();
  const Account& user = state.accounts.at(login.user);
  push.set_user(user.id.value());
  for (const auto& [id, chat] : user.chats) {
    if (!is_muted(state, chat) && gate_of(state, user, id) == client::OPEN)
      push.set_unread(push.unread() + state.model.unread(id, user.id).messages);
  }
  if (login.push->endpoint().ends_with("/gone")) login.push.reset();
  return push;
}

}  // namespace chasqui::sim::spec
