#include "core/api/chat/events.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/api/routes.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/text.h"
#include "core/client/reactions.h"

namespace chasqui::api {
namespace {

std::string degrees(std::int64_t e7) {
  return absl::StrCat(e7 < 0 ? "-" : "", std::abs(e7) / 10'000'000, ".",
                      absl::Dec(std::abs(e7) % 10'000'000, absl::kZeroPad7));
}

void describe_change(const client::GroupChange& change, Event& out) {
  out.set_type(Event::GROUP_CHANGE);
  if (const auto* kind = client::GroupChange::descriptor()->FindFieldByNumber(change.what_case()))
    out.set_change(kind->name());
  const auto& invited = change.has_create() ? change.create().invited() : change.add().invited();
  for (const std::uint64_t user : change.has_create() ? change.create().members() : change.add().users()) {
    const bool is_invited = std::ranges::count(invited, user) > 0;
    (is_invited ? out.mutable_invited()->add_array() : out.add_users())->set_id(user);
  }
  for (const std::uint64_t user : {change.remove().user(), change.set_role().user(), change.mute().user(),
                                   change.lift_ban().user(), change.answer().user()}) {
    if (user != 0) out.add_users()->set_id(user);
  }
  if (change.has_create()) out.set_text(change.create().title());
  if (change.edit().has_title()) out.set_text(change.edit().title());
  if (change.has_set_role()) out.set_role(api_role(change.set_role().role()));
  if (change.new_owner() != 0) out.mutable_new_owner()->set_id(change.new_owner());
  if (change.has_remove()) out.set_is_ban(change.remove().ban());
  if (change.has_answer()) out.set_is_admitted(change.answer().admit());
  if (change.has_set_permissions()) describe_permissions(change.set_permissions(), *out.mutable_permissions());
}

void describe_content(const ConversationId& conversation, const client::Event& event, Event& out) {
  const auto payload = decode<client::Payload>(event.payload());
  const bool is_reaction = event.about().kind() == client::About::REACTION;
  if (payload.has_text()) out.set_text(is_reaction ? client::fold_emoji(payload.text()) : payload.text());
  if (!payload.files().caption().empty()) out.set_text(payload.files().caption());
  if (payload.has_poll()) out.set_text(payload.poll().question());
  if (payload.has_contact()) out.set_text(absl::StrCat(payload.contact().name(), " ", payload.contact().phone()));
  if (payload.has_location()) {
    out.set_text(payload.location().name());
    out.set_location(absl::StrCat("geo:", degrees(payload.location().latitude_e7()), ",",
                                  degrees(payload.location().longitude_e7())));
  }
  if (payload.has_timer()) {
    out.set_type(Event::TIMER);
    out.set_timer_s(payload.timer().seconds());
  }
  if (payload.has_call() && event.has_about()) {
    out.set_outcome(absl::AsciiStrToLower(client::CallInfo::Outcome_Name(payload.call().outcome())));
    out.set_duration_s(payload.call().duration_s());
  } else if (payload.has_call()) {
    out.set_type(Event::CALL);
    out.set_has_video(payload.call().has_video());
  }
  if (payload.has_link_preview() && absl::StrContains(payload.text(), payload.link_preview().url())) {
    const client::LinkPreview& stored = payload.link_preview();
    LinkPreview& preview = *out.mutable_link_preview();
    preview.set_url(stored.url());
    preview.set_title(stored.title());
    if (!stored.description().empty()) preview.set_description(stored.description());
    if (!stored.image().empty()) preview.set_image(absl::Base64Escape(stored.image()));
  }
  *out.mutable_votes() = payload.votes();
  for (const std::uint64_t user : payload.mentions()) out.add_users()->set_id(user);
  for (const client::Attachment& file : payload.files().attachments()) {
    Attachment& attachment = *out.add_attachments();
    attachment.set_hash(file.hash());
    attachment.set_size_bytes(file.size_bytes());
    attachment.set_type(file.type());
    attachment.set_name(file.name());
    if (file.width() != 0) attachment.set_width(file.width());
    if (file.height() != 0) attachment.set_height(file.height());
    const auto path_of = [&](const std::string& hash) {
      return absl::StrCat("/v1/files/", conversation.hex(), "/", event.seq(), "/", absl::BytesToHexString(hash));
    };
    attachment.set_url(path_of(file.hash()));
    if (const std::string& small = file.rendition().hash(); std::ranges::count(event.blobs(), small) > 0)
      attachment.set_rendition_url(path_of(small));
  }
}

client::ClientFrame send_frame(Call& call, const ConversationId& conversation, client::Payload payload) {
  payload.set_nonce(call.random().bytes(bounds::nonce_bytes));
  client::ClientFrame frame;
  frame.mutable_send()->set_conversation(conversation.str());
  frame.mutable_send()->set_payload(payload.SerializeAsString());
  return frame;
}

Query keyed_query(Call& call, const ConversationId& conversation, const client::ClientFrame& frame) {
  Query query = frame_query(call, shard_of(conversation, call.shards()), frame);
  query.body.mutable_send_key()->set_id(call.random().bytes(16));
  query.body.mutable_send_key()->set_by_bot(call.is_bot());
  if (call.input.token)
    query.body.mutable_send_key()->set_device(static_cast<std::uint32_t>(call.input.token->device.value()));
  return query;
}

}  // namespace

Query history_query(const Call& call, const ConversationId& conversation, Seq after, std::uint32_t limit, bool newest) {
  client::ClientFrame frame;
  frame.mutable_history()->set_conversation(conversation.str());
  frame.mutable_history()->set_after_seq(after.value());
  frame.mutable_history()->set_limit(limit);
  frame.mutable_history()->set_newest(newest);
  frame.mutable_history()->set_sparse(true);
  return frame_query(call, shard_of(conversation, call.shards()), frame);
}

Query group_query(const Call& call, const ConversationId& conversation) {
  client::ClientFrame frame;
  frame.mutable_describe_group()->set_conversation(conversation.str());
  return frame_query(call, shard_of(conversation, call.shards()), frame);
}

Query send_query(Call& call, const ConversationId& conversation, client::Payload payload) {
  return keyed_query(call, conversation, send_frame(call, conversation, std::move(payload)));
}

log::SendKey send_key_of(const Call& call, const ConversationId& conversation) {
  const std::string& key = call.input.idempotency_key;
  const Digest digest = blake2b_256(shard::big_endian_64(call.caller.id.value()) + conversation.str(), key);
  // The half that is not stored salts the fingerprint, which outlives a deleted message.
  const std::string salt = absl::StrCat(text(view(digest).substr(16)), text(routes()[call.input.operation].name));
  log::SendKey send_key;
  send_key.set_id(std::string(view(digest).substr(0, 16)));
  send_key.set_fingerprint(first_8(view(blake2b_256(salt, call.input.request->SerializePartialAsString()))));
  return send_key;
}

ConversationId new_group_id(const Call& call) {
  const std::string& key = call.input.idempotency_key;
  return ConversationId::group(call.caller.id, key.empty() ? call.random().next_64() : first_8(view(blake2b_256(key))));
}

void describe_accepted(const ConversationId& conversation, const client::Accepted& accepted, Accepted& out) {
  out.set_conversation(conversation.str());
  out.set_seq(accepted.seq());
  out.set_time_ms(accepted.time_ms());
  out.set_is_replay(accepted.again());
  if (accepted.recipient_is_suspended()) out.set_recipient_is_suspended(true);
}

Task<> append_event(Call& call, const ConversationId& conversation, client::Payload payload, Accepted& response,
                    log::SendKey details) {
  CHASQUI_ASSERT(call.caller.id && routes()[call.input.operation].appends_event(),
                 "only a user appends events, through a route that takes an Idempotency-Key");
  const client::ClientFrame frame = send_frame(call, conversation, std::move(payload));
  co_await call.enforce(call.context.request_rates.take_send(call.now().mono, call.requester(), frame.send()));
  Query query = keyed_query(call, conversation, frame);
  query.body.mutable_send_key()->MergeFrom(details);
  if (!call.input.idempotency_key.empty()) query.body.mutable_send_key()->MergeFrom(send_key_of(call, conversation));
  CHASQUI_ASSERT(query.body.send_key().id().size() == 16,
                 "a send has a key, so that it can be repeated after a leader change");
  const Result result = co_await call.ask(std::move(query));
  describe_accepted(conversation, result.frame.accepted(), response);
}

Task<client::Event> find_event(Call& call, const ConversationId& conversation, Seq seq) {
  client::Event event;
  if (!seq) co_return event;
  const Result page = co_await call.ask(history_query(call, conversation, Seq(seq.value() - 1), 1));
  const auto& events = page.frame.history().events();
  if (!events.empty() && Seq(events[0].seq()) == seq && !events[0].withheld()) event = events[0];
  co_return event;
}

Task<EditedEvent> fetch_event(Call& call, const ConversationId& conversation, Seq seq) {
  client::Event event = co_await find_event(call, conversation, seq);
  if (event.seq() == 0)
    co_await call.fail(client::NOT_FOUND, absl::StrCat("message ", seq.value(), " was not found in this conversation"));
  CHASQUI_ASSERT(Seq(event.seq()) == seq && !event.withheld(),
                 "only the requested event is returned, and only if it is visible");
  client::Event edit = co_await find_event(call, conversation, Seq(event.edited_by()));
  EditedEvent found{std::move(event), std::move(edit)};
  co_return found;
}

void describe_event(const ConversationId& conversation, const client::Event& event, const client::Event& edit,
                    Event& out) {
  out.set_conversation(conversation.str());
  out.set_is_group(conversation.is_group());
  out.set_seq(event.seq());
  out.set_time_ms(event.time_ms());
  out.mutable_sender()->set_id(event.sender());
  out.set_is_edited(event.edits() > 0);
  out.set_is_erased(event.erased_by() != 0 || event.expired());
  if (event.by_moderator()) out.set_by_moderator(true);
  if (event.mentions_everyone()) out.set_mentions_everyone(true);
  if (event.about().kind() == client::About::REPLY) out.set_reply_to(event.about().seq());
  if (event.replied_user() != 0) out.set_replied_user(event.replied_user());
  if (Event::Type type{}; Event::Type_Parse(client::About::Kind_Name(event.about().kind()), &type)) {
    out.set_type(type);
    out.set_target_seq(event.about().seq());
  }
  if (event.withdraws_invitation()) out.set_withdraws_invitation(true);
  if (event.has_change()) return describe_change(event.change(), out);
  describe_content(conversation, edit.seq() != 0 ? edit : event, out);
  // An edit changes none of these. Below feature level 12, a client could replace a poll's question with a text.
  const auto original = decode<client::Payload>(event.payload());
  if (event.expires_ms() != 0) out.set_expires_ms(event.expires_ms());
  if (original.forwards() != 0) out.set_is_forwarded(true);
  if (original.has_poll()) out.set_choices_max(event.poll_choices_max());
  *out.mutable_options() = original.poll().options();
}

Role api_role(client::GroupRole role) {
  return Role_IsValid(role) ? static_cast<Role>(role) : MEMBER;
}

void describe_permissions(const client::GroupPermissions& permissions, GroupPermissions& out) {
  out.set_send(api_role(permissions.send()));
  out.set_edit(api_role(permissions.edit()));
  out.set_add(api_role(permissions.add()));
  out.set_history_to_newcomers(permissions.history_to_newcomers());
}

}  // namespace chasqui::api
