// The routes that send, change and read messages.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/api/chat/chats.h"
#include "core/api/chat/events.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/seq_ranges.h"
#include "core/client/mentions.h"
#include "core/client/reactions.h"
#include "core/gateway/name_text.h"

namespace chasqui::api {
namespace {

client::Payload payload_about(client::About::Kind kind, std::uint64_t seq) {
  client::Payload payload;
  payload.mutable_about()->set_kind(kind);
  payload.mutable_about()->set_seq(seq);
  return payload;
}

// An edit is hidden together with its message.
Seq message_of(const client::Event& event) {
  return Seq(event.about().kind() == client::About::EDIT ? event.about().seq() : event.seq());
}

// Only members are mentioned, so that mentions do not reveal which handles exist.
Task<> add_mentions(Call& call, const ConversationId& conversation, const std::string& text, client::Payload& payload) {
  std::vector<client::PossibleHandles> places = client::named_in(text);
  if (places.empty()) co_return;
  places.resize(std::min<std::size_t>(places.size(), bounds::mentions_max));
  std::vector<std::string> wanted;
  for (const auto& handles : places) {
    for (const std::string& handle : handles) wanted.push_back(handle_key(call, handle));
  }
  RowMap rows = co_await get_rows(call, wanted, true);
  client::GroupDescription group;
  if (conversation.is_group()) {
    const Result described = co_await call.try_ask(group_query(call, conversation));
    group = described.frame.group();
  }
  for (const auto& handles : places) {
    bool is_member = false;
    for (const std::string& handle : handles) {
      const std::uint64_t user = decode<state::Handle>(rows[handle_key(call, handle)]).user();
      if (!conversation.has_direct_member(UserId(user)) &&
          std::ranges::count(group.members(), user, &client::GroupMember::user) == 0)
        continue;
      if (std::ranges::count(payload.mentions(), user) == 0) payload.add_mentions(user);
      is_member = true;
      break;
    }
    if (!is_member && conversation.is_group() && client::may_mean_everyone(handles))
      payload.set_mentions_everyone(true);
  }
}

// In a direct conversation, everyone is the recipient.
void set_everyone(UserId sender, const ConversationId& conversation, bool is_mentioned, client::Payload& payload) {
  payload.set_mentions_everyone(is_mentioned && conversation.is_group());
  if (!is_mentioned || !conversation.has_direct_member(sender)) return;
  const std::uint64_t recipient = conversation.other_than(sender).value();
  const bool has_room = std::cmp_less(payload.mentions_size(), bounds::mentions_max);
  if (has_room && std::ranges::count(payload.mentions(), recipient) == 0) payload.add_mentions(recipient);
}

// `everyone` overrides what the text says about @everyone.
Task<> send_text(Call& call, const ConversationId& conversation, const std::string& text, std::optional<bool> everyone,
                 client::Payload payload, Accepted& response) {
  const bool has_files = payload.has_files();
  if (text.empty() && !has_files) co_await call.invalid("the message is empty: set its \"text\" field");
  has_files ? payload.mutable_files()->set_caption(text) : payload.set_text(text);
  co_await add_mentions(call, conversation, text, payload);
  if (everyone) set_everyone(call.caller.id, conversation, *everyone, payload);
  CHASQUI_ASSERT(std::cmp_less_equal(payload.mentions_size(), bounds::mentions_max), "further mentions are plain text");
  co_await append_event(call, conversation, std::move(payload), response);
}

// Readers see the size before they download the file. If the conversation lacks a file, its shard refuses the send.
Task<> set_uploaded_sizes(Call& call, const ConversationId& conversation, client::Files& files) {
  const auto key_of = [shard = shard_of(conversation, call.shards()), conversation](const client::Attachment& file) {
    return keys::blob(shard, file.hash(), conversation);
  };
  std::vector<std::string> wanted;
  for (const client::Attachment& file : files.attachments()) {
    if (file.hash().size() != bounds::digest_bytes) co_return;  // the shard's leader explains the mistake
    wanted.push_back(key_of(file));
  }
  const RowMap rows = co_await get_rows(call, wanted);
  for (client::Attachment& file : *files.mutable_attachments()) {
    if (const auto row = rows.find(key_of(file)); row != rows.end())
      file.set_size_bytes(decode<state::Blob>(row->second).size_bytes());
  }
}

Task<> append_to(Call& call, const std::string& name, client::Payload payload, Accepted& response) {
  const ConversationId conversation = co_await resolve_conversation(call, name, call.caller.id);
  co_await append_event(call, conversation, std::move(payload), response);
}

}  // namespace

Task<> send_message(Call& call, const SendRequest& request, Accepted& response) {
  const ConversationId conversation = co_await resolve_conversation(call, request.to(), call.caller.id);
  client::Payload payload =
      request.has_reply_to() ? payload_about(client::About::REPLY, request.reply_to()) : client::Payload();
  for (const Attachment& attachment : request.attachments()) {
    client::Attachment& file = *payload.mutable_files()->add_attachments();
    file.set_hash(attachment.hash());
    file.set_size_bytes(attachment.size_bytes());
    file.set_type(attachment.has_type() ? attachment.type() : "application/octet-stream");
    file.set_name(attachment.name());
    file.set_width(attachment.width());
    file.set_height(attachment.height());
  }
  if (payload.has_files()) co_await set_uploaded_sizes(call, conversation, *payload.mutable_files());
  if (request.has_link_preview()) {
    if (!absl::StrContains(request.text(), request.link_preview().url()))
      co_await call.invalid("the text does not contain the link preview's URL: add the link, or omit the preview");
    client::LinkPreview& preview = *payload.mutable_link_preview();
    preview.set_url(request.link_preview().url());
    preview.set_title(request.link_preview().title());
    preview.set_description(request.link_preview().description());
    if (!absl::Base64Unescape(request.link_preview().image(), preview.mutable_image()))
      co_await call.invalid("the link preview's image is not valid base64: encode it, or omit it");
  }
  std::optional<bool> everyone;
  if (request.has_mentions_everyone()) everyone = request.mentions_everyone();
  co_await send_text(call, conversation, request.text(), everyone, std::move(payload), response);
}

Task<> post_hook(Call& call, const HookRequest& request, Accepted& response) {
  CHASQUI_ASSERT(!call.token.hook_conversation().empty(), "only the token of an incoming webhook reaches this route");
  const ConversationId conversation = ConversationId::parse(call.token.hook_conversation()).value_or(ConversationId());
  // A webhook often quotes other people's text, such as a commit message, so a plain @everyone does not count.
  client::Payload payload;
  co_await send_text(call, conversation, request.text(), request.mentions_everyone(), std::move(payload), response);
}

Task<> send_poll(Call& call, const PollRequest& request, Accepted& response) {
  client::Payload payload =
      request.has_reply_to() ? payload_about(client::About::REPLY, request.reply_to()) : client::Payload();
  payload.mutable_poll()->set_question(request.question());
  *payload.mutable_poll()->mutable_options() = request.options();
  payload.mutable_poll()->set_choices_max(request.choices_max());
  return append_to(call, request.to(), std::move(payload), response);
}

Task<> edit_message(Call& call, const TextRequest& request, Accepted& response) {
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  const EditedEvent target = co_await fetch_event(call, conversation, Seq(request.seq()));
  const auto current = decode<client::Payload>((target.edit.seq() != 0 ? target.edit : target.event).payload());
  if (current.has_poll() || current.has_location() || current.has_contact() || current.has_timer() ||
      current.has_call()) {
    co_await call.fail(
        client::FAILED_PRECONDITION,
        absl::StrCat("message ", request.seq(),
                     " is a poll, location, contact, timer or call, which a text cannot replace: send a new one"));
  }
  client::Payload payload = payload_about(client::About::EDIT, request.seq());
  if (current.has_files()) *payload.mutable_files() = current.files();  // the edit changes only the caption
  if (current.has_link_preview() && absl::StrContains(request.text(), current.link_preview().url()))
    *payload.mutable_link_preview() = current.link_preview();
  co_await send_text(call, conversation, request.text(), std::nullopt, std::move(payload), response);
}

Task<> delete_message(Call& call, const MessageRequest& request, Accepted& response) {
  return append_to(call, request.conversation(), payload_about(client::About::DELETION, request.seq()), response);
}

Task<> set_reaction(Call& call, const ReactionRequest& request, Accepted& response) {
  client::Payload payload = payload_about(client::About::REACTION, request.seq());
  payload.set_text(client::fold_emoji(gateway::without_blanks_around(request.text())));
  return append_to(call, request.conversation(), std::move(payload), response);
}

Task<> delete_reaction(Call& call, const MessageRequest& request, Accepted& response) {
  return append_to(call, request.conversation(), payload_about(client::About::REACTION, request.seq()), response);
}

Task<> set_vote(Call& call, const VoteRequest& request, Accepted& response) {
  client::Payload payload = payload_about(client::About::VOTE, request.seq());
  const std::set<std::uint32_t> ascending(request.votes().begin(), request.votes().end());
  payload.mutable_votes()->Add(ascending.begin(), ascending.end());
  return append_to(call, request.conversation(), std::move(payload), response);
}

Task<> delete_vote(Call& call, const MessageRequest& request, Accepted& response) {
  return append_to(call, request.conversation(), payload_about(client::About::VOTE, request.seq()), response);
}

Task<> pin_message(Call& call, const MessageRequest& request, Accepted& response) {
  return append_to(call, request.conversation(), payload_about(client::About::PIN, request.seq()), response);
}

Task<> unpin_message(Call& call, const MessageRequest& request, Accepted& response) {
  return append_to(call, request.conversation(), payload_about(client::About::UNPIN, request.seq()), response);
}

Task<> set_timer(Call& call, const TimerRequest& request, Accepted& response) {
  client::Payload payload;
  payload.mutable_timer()->set_seconds(request.timer_s());
  return append_to(call, request.conversation(), std::move(payload), response);
}

Task<> preview_link(Call& call, const LinkPreviewRequest& request, LinkPreview& response) {
  if (!call.policy().link_previews)
    co_await call.fail(client::PERMISSION_DENIED,
                       "link previews are off on this server: ask its operator to set link_previews.enabled");
  ExternalRequest work;
  work.set_link_preview(std::string(absl::StripAsciiWhitespace(request.url())));
  const auto rate =
      gateway::Rate::per_token_ms(call.limits().link_preview_user_burst, call.limits().link_preview_user_refill_ms);
  co_await call.charge(LimitId::link_preview_user_burst, call.caller.row.handle(), rate, "link previews");
  ExternalResponse fetched = co_await external(call, work);
  response = std::move(*fetched.mutable_link_preview());
}

Task<> get_message(Call& call, const MessageRequest& request, Event& response) {
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  const EditedEvent found = co_await fetch_event(call, conversation, Seq(request.seq()));
  const std::string key = chat_key(call, conversation);
  const std::string row = co_await get_row(call, key);
  if (decode_chat(row).hidden.contains(message_of(found.event)))
    co_await call.fail(client::NOT_FOUND, absl::StrCat("you have deleted message ", request.seq(), " for yourself"));
  describe_event(conversation, found.event, found.edit, response);
}

// The cursor is "<" or ">" for the direction, and the seq at which the previous page ended.
Task<> list_messages(Call& call, const HistoryRequest& request, EventPage& response) {
  if (request.has_after() && request.has_before())
    co_await call.invalid("after and before read in opposite directions: pass only one of them");
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  const std::string position = co_await decode_cursor(call, request.cursor());
  if (!position.empty() && position.size() != 9) co_await call.invalid("the cursor belongs to another list");
  const bool newest = position.empty() ? !request.has_after() : position[0] == '<';
  const Seq bound(position.empty() ? std::max(request.after(), request.before()) : first_8(position.substr(1)));
  client::ClientFrame ask_hidden;
  ask_hidden.mutable_ask_hidden()->set_conversation(conversation.str());
  std::vector<Query> queries;
  queries.push_back(history_query(call, conversation, bound, request.limit(), newest));
  queries.push_back(frame_query(call, shard_of(call.caller.id, call.shards()), ask_hidden));
  std::vector<Result> results = co_await call.ask_all(std::move(queries));
  auto& events = *results[0].frame.mutable_history()->mutable_events();
  if (events.empty()) co_return;
  if (newest) std::reverse(events.begin(), events.end());
  const SeqRanges hidden = SeqRanges::from(results[1].frame.hidden().ranges()).value_or(SeqRanges());
  std::uint64_t last = 0;
  std::uint64_t edit_bytes = 0;
  for (const client::Event& event : events) {
    last = event.seq();
    if (event.withheld() || hidden.contains(message_of(event))) continue;
    const client::Event edit = co_await find_event(call, conversation, Seq(event.edited_by()));
    describe_event(conversation, event, edit, *response.add_items());
    edit_bytes += edit.payload().size();
    if (edit_bytes >= call.limits().page_bytes_max) break;
  }
  if (newest ? last > 1 : last < results[0].frame.history().head())
    response.set_next_cursor(encode_cursor((newest ? "<" : ">") + shard::big_endian_64(last)));
}

}  // namespace chasqui::api
