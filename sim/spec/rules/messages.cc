// The rules for sending and changing messages, and for what is relayed without being stored.
#include <algorithm>
#include <string>
#include "core/base/digest.h"

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "sim/spec/accounts.h"
#include "sim/spec/guests.h"
#include "sim/spec/notifications.h"
#include "sim/spec/reading.h"
#include "sim/spec/rules/rules.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

using client::About;

void send_text(Step& step, const ConversationId& id, const std::string& text, std::optional<bool> everyone,
               client::Payload payload, api::Accepted& expected) {
  payload.has_files() ? payload.mutable_files()->set_caption(text) : payload.set_text(text);
  const auto mention = [&](UserId user) {
    if (is_member(step.state, id, user) && std::ranges::count(payload.mentions(), user.value()) == 0)
      payload.add_mentions(user.value());
  };
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    if (word.empty() || word.front() != '@') continue;
    for (const auto& [user, account] : step.state.accounts) {
      if (word.substr(1) == account.handle()) mention(user);
    }
  }
  payload.set_mentions_everyone(id.is_group() && everyone.value_or(absl::StrContains(text, "@everyone")));
  if (everyone.value_or(false) && id.has_direct_member(step.caller_id())) mention(id.other_than(step.caller_id()));
  send_over_http(step, id, payload, expected);
}

void send_about(Step& step, const api::MessageRequest& request, About::Kind kind, api::Accepted& expected) {
  send_over_http(step, step.conversation(request.conversation()), payload_about(kind, request.seq()), expected);
}

void stream(Step& step, const std::string& name, const std::string& text, bool is_over) {
  State& state = step.state;
  step.refuse_if(!step.caller().is_bot(), client::PERMISSION_DENIED);
  const ConversationId id = step.conversation(name);
  step.stop_if(!is_member(state, id, step.caller_id()), client::PERMISSION_DENIED);
  step.refuse_if(id.is_group() && state.model.group(id)->refuses_message(step.caller_id(), {state.now_ms}, {}) != 0,
                 client::PERMISSION_DENIED);
  step.refuse_if(!state.model.head(id), client::FAILED_PRECONDITION);
  step.accept();
  client::ServerFrame frame;
  client::PartialText& partial = *frame.mutable_partial_text();
  partial.set_conversation(id.str());
  partial.set_user(step.caller_id().value());
  partial.set_after_seq(state.model.head(id).value());
  partial.set_text(text);
  partial.set_digest(first_8(hash_of(text)));
  partial.set_is_over(is_over);
  for (const auto& [reader, account] : state.accounts) {
    if (is_member(state, id, reader) && (id.is_group() || !account.blocks(step.caller_id())))
      expect_frame(state, reader, frame);
  }
}

}  // namespace

void http::send_message(Step& step, const api::SendRequest& request, api::Accepted& expected) {
  const ConversationId id = step.conversation(request.to());
  client::Payload payload =
      request.has_reply_to() ? payload_about(About::REPLY, request.reply_to()) : client::Payload();
  step.assume(request.attachments().empty() || !step.caller().is_bot() || step.login->scopes.contains("files"));
  for (const api::Attachment& attachment : request.attachments()) {
    client::Attachment& file = *payload.mutable_files()->add_attachments();
    file.ParseFromString(attachment.SerializeAsString());  // the field numbers are the same
    file.set_size_bytes(upload_bytes);
    if (file.type().empty()) file.set_type("application/octet-stream");
  }
  if (const api::LinkPreview& preview = request.link_preview(); request.has_link_preview()) {
    payload.mutable_link_preview()->ParseFromString(preview.SerializeAsString());
    step.refuse_if(!absl::StrContains(request.text(), preview.url()), client::INVALID_ARGUMENT);
    step.refuse_if(!absl::Base64Unescape(preview.image(), payload.mutable_link_preview()->mutable_image()),
                   client::INVALID_ARGUMENT);
  }
  send_text(step, id, request.text(),
            request.has_mentions_everyone() ? std::optional(request.mentions_everyone()) : std::nullopt, payload,
            expected);
}

void http::post_hook(Step& step, const api::HookRequest& request, api::Accepted& expected) {
  send_text(step, step.login->hook, request.text(), request.mentions_everyone(), {}, expected);
}

void http::send_poll(Step& step, const api::PollRequest& request, api::Accepted& expected) {
  client::Payload payload =
      request.has_reply_to() ? payload_about(About::REPLY, request.reply_to()) : client::Payload();
  client::Poll& poll = *payload.mutable_poll();
  poll.set_question(request.question());
  poll.set_choices_max(request.choices_max());
  *poll.mutable_options() = request.options();
  send_over_http(step, step.conversation(request.to()), payload, expected);
}

void http::edit_message(Step& step, const api::TextRequest& request, api::Accepted& expected) {
  const ConversationId id = step.conversation(request.conversation());
  require_event(step, id, request.seq());
  const client::Payload& current = edited_payload(step.state, id, Seq(request.seq()), step.caller_id());
  step.refuse_if(!current.has_text() && !current.has_files() && !current.has_sealed(), client::FAILED_PRECONDITION);
  client::Payload payload = payload_about(About::EDIT, request.seq());
  if (current.has_files()) *payload.mutable_files() = current.files();
  if (current.has_link_preview() && absl::StrContains(request.text(), current.link_preview().url()))
    *payload.mutable_link_preview() = current.link_preview();
  send_text(step, id, request.text(), std::nullopt, payload, expected);
}

void http::delete_message(Step& step, const api::MessageRequest& request, api::Accepted& expected) {
  send_about(step, request, About::DELETION, expected);
}

void http::set_reaction(Step& step, const api::ReactionRequest& request, api::Accepted& expected) {
  client::Payload payload = payload_about(About::REACTION, request.seq());
  payload.set_text(trimmed(request.text()));
  send_over_http(step, step.conversation(request.conversation()), payload, expected);
}

void http::delete_reaction(Step& step, const api::MessageRequest& request, api::Accepted& expected) {
  send_about(step, request, About::REACTION, expected);
}

void http::set_vote(Step& step, const api::VoteRequest& request, api::Accepted& expected) {
  client::Payload payload = payload_about(About::VOTE, request.seq());
  for (const std::uint32_t vote : std::set(request.votes().begin(), request.votes().end())) payload.add_votes(vote);
  send_over_http(step, step.conversation(request.conversation()), payload, expected);
}

void http::delete_vote(Step& step, const api::MessageRequest& request, api::Accepted& expected) {
  send_about(step, request, About::VOTE, expected);
}

void http::pin_message(Step& step, const api::MessageRequest& request, api::Accepted& expected) {
  send_about(step, request, About::PIN, expected);
}

void http::unpin_message(Step& step, const api::MessageRequest& request, api::Accepted& expected) {
  send_about(step, request, About::UNPIN, expected);
}

void http::set_timer(Step& step, const api::TimerRequest& request, api::Accepted& expected) {
  client::Payload payload;
  payload.mutable_timer()->set_seconds(request.timer_s());
  send_over_http(step, step.conversation(request.conversation()), payload, expected);
}

void frames::send(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const ConversationId id = conversation_in(step, frame.send().conversation());
  Draft draft{id, step.caller_id(), {}, step.login->id, OutboxSeq(frame.send().outbox_seq())};
  draft.payload.ParseFromString(frame.send().payload());
  step.refuse_if(id.is_group() ? draft.payload.has_call() : draft.payload.has_change(), client::INVALID_ARGUMENT);
  const Account* peer =
      id.has_direct_member(draft.sender) ? &step.state.accounts.at(id.other_than(draft.sender)) : nullptr;
  // I68 checks calls. Here they are only content, and must not ring on a subscribed device.
  step.assume(!draft.payload.has_call() || peer == nullptr ||
              (peer->id != draft.sender &&
               std::ranges::none_of(peer->logins, [](const auto& one) { return one.second.push.has_value(); })));
  client::Accepted& accepted = *expected.mutable_accepted();
  accepted.set_seq(send_event(step, draft).value());
  accepted.set_conversation(id.str());
  accepted.set_outbox_seq(draft.number.value());
  accepted.set_time_ms(step.state.now_ms);
  accepted.set_recipient_is_suspended(peer != nullptr && !peer->is_active());
}

void http::stream_text(Step& step, const api::StreamRequest& request, api::Empty&) {
  stream(step, request.conversation(), request.text(), false);
}

void http::cancel_stream(Step& step, const api::ConversationRequest& request, api::Empty&) {
  stream(step, request.conversation(), "", true);
}

void frames::relay_signal(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const ConversationId id = conversation_in(step, frame.call_signal().conversation());
  step.refuse_if(id.is_group() || id.is_with_oneself() || frame.call_signal().device() == 0, client::INVALID_ARGUMENT);
  step.refuse_if(!id.has_direct_member(step.caller_id()), client::PERMISSION_DENIED);
  step.accept();
  expected.mutable_signal_sent();
  const Account& peer = step.state.accounts.at(id.other_than(step.caller_id()));
  const std::uint32_t device = frame.call_signal().device();
  if (gate_of(step.state, peer, id) != client::OPEN || !peer.has_login(device) || peer.logins.at(device).is_link)
    return;
  client::CallSignal& signal = *step.state.due.frames[{peer.id, device}].add_frames()->mutable_call_signal() =
      frame.call_signal();
  signal.set_device(step.login->id);
}

// During a watch, every connected user types in each of the watcher's conversations.
void frames::watch(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const std::set<std::uint64_t> users(frame.watch().users().begin(), frame.watch().users().end());
  step.assume(std::ssize(users) == frame.watch().users_size());
  step.accept();
  expected.mutable_presences();
  for (const std::uint64_t user : users) {
    const Account& watched = step.state.accounts.at(UserId(user));
    client::Presence& presence = *expected.mutable_presences()->add_presences();
    presence.set_user(user);
    if (!shows_presence(step.state, watched, step.caller())) continue;
    presence.set_is_online(watched.is_online());
    for (const client::Presence& actual : step.actual(expected).presences().presences()) {
      const bool has_left =
          actual.user() == user && !presence.is_online() && watched.left_ms > step.state.restarted_ms + 80'000;
      require(!has_left || actual.last_seen_ms() > watched.left_ms - 60'000,
              "a user was last seen before their session ended");
    }
    if (!presence.is_online() || watched.id == step.caller_id()) continue;
    bool is_over = false;
    for (const auto& [id, chat] : step.caller().chats) {
      is_over = !is_over;
      if (!is_member(step.state, id, watched.id) || !is_member(step.state, id, step.caller_id())) continue;
      if (!may_write_in(step.state, watched.id, id)) continue;
      client::Typing& typing =
          *step.state.due.frames[{step.caller_id(), step.login->id}].add_frames()->mutable_typing();
      typing.set_conversation(id.str());
      typing.set_user(user);
      typing.set_is_over(is_over);
    }
  }
}

}  // namespace chasqui::sim::spec
