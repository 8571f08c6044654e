#include "core/api/chat/chats.h"

#include "absl/strings/str_cat.h"
#include "core/api/chat/events.h"
#include "core/api/handlers.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/wire/chat_settings.h"

namespace chasqui::api {
namespace {

// The seq of the last event that the caller can see. Withheld events never reach the caller's index.
Task<Seq> last_visible_seq(Call& call, const ConversationId& conversation) {
  const std::string key = index_key(call, conversation);
  const std::string entry = co_await get_row(call, key);
  const Result page = co_await call.ask(history_query(call, conversation, Seq(), 8, true));
  Seq last(decode<state::Index>(entry).head());
  for (const client::Event& event : page.frame.history().events()) {
    if (!event.withheld()) last = std::max(last, Seq(event.seq()));
  }
  co_return last;
}

// Sends a Hide or a ChangeChat. The index lags behind a message that was just accepted, so NOT_FOUND is retried
// briefly.
Task<client::HiddenEvents> write_chat(Call& call, const client::ClientFrame& frame) {
  CHASQUI_ASSERT(frame.has_hide() || frame.change_chat().has_if_hides(),
                 "a write that may be repeated is idempotent or conditional");
  for (int attempt = 1;; ++attempt) {
    const Result result = co_await call.try_ask(frame_query(call, shard_of(call.caller.id, call.shards()), frame));
    if (result.ok()) co_return result.frame.hidden();
    if (result.code() != client::NOT_FOUND || attempt == 5) co_await call.fail(result.frame.error());
    co_await call.sleep(std::int64_t{25} << attempt);
  }
}

// The change is conditional, so that a delayed copy of it cannot undo a later request.
Task<client::ChatSettings> change_settings(Call& call, const ConversationId& conversation, client::ChangeChat change) {
  const std::string key = index_key(call, conversation);
  const std::string entry = co_await get_row(call, key);
  change.set_conversation(conversation.str());
  change.set_if_hides(decode<state::Index>(entry).hides());
  client::ClientFrame frame;
  *frame.mutable_change_chat() = std::move(change);
  for (int attempt = 1;; ++attempt) {
    const client::HiddenEvents stored = co_await write_chat(call, frame);
    if (!stored.is_conflict()) co_return stored.settings();
    if (attempt == 64) co_await call.fail(client::ABORTED, "other requests keep changing this chat: try again");
    frame.mutable_change_chat()->set_if_hides(stored.hides());
  }
}

Task<> read_up_to(Call& call, const ConversationId& conversation, Seq seq, bool is_clearing) {
  Query query(shard_of(conversation, call.shards()));
  log::Mark& mark = *query.body.mutable_command()->mutable_mark();
  mark.set_conversation(conversation.str());
  mark.set_user(call.caller.id.value());
  mark.set_read(seq.value());
  mark.set_read_is_private(call.caller.row.reads_private());
  const Result result = co_await call.try_ask(std::move(query));
  const bool has_left = result.code() == client::PERMISSION_DENIED;  // a former member can still clear the chat
  if (!result.ok() && !(is_clearing && has_left)) co_await call.fail(result.frame.error());

  const std::string key = chat_key(call, conversation);
  const std::string row = co_await get_row(call, key);
  client::ChangeChat change;
  change.set_is_marked_unread(false);
  if (decode_chat(row).settings.is_marked_unread()) co_await change_settings(call, conversation, change);
}

Task<> clear_messages(Call& call, const std::string& name, bool deletes_chat) {
  co_await charge_setting(call);
  const ConversationId conversation = co_await resolve_conversation(call, name, call.caller.id);
  const Seq last = co_await last_visible_seq(call, conversation);
  if (!last) co_return;
  client::ClientFrame frame;
  frame.mutable_hide()->set_conversation(conversation.str());
  frame.mutable_hide()->set_first_seq(1);
  frame.mutable_hide()->set_last_seq(last.value());
  // The change goes first, because it is the step that a cluster with an older node refuses.
  if (deletes_chat) co_await change_settings(call, conversation, wire::chat_deletion(conversation, last));
  co_await write_chat(call, frame);
  co_await read_up_to(call, conversation, last, true);
}

Task<> read_settings(Call& call, const ConversationId& conversation, ChatSettings& response) {
  const std::string key = index_key(call, conversation);
  const std::string entry = co_await get_row(call, key);
  if (entry.empty()) {  // the index may lag behind a first message
    const Result page = co_await call.try_ask(history_query(call, conversation, Seq(), 1));
    const auto& events = page.frame.history().events();
    if (events.empty()) co_await call.fail(client::NOT_FOUND, "this chat has no messages yet, or it does not exist");
  }
  const std::vector<ChatToDescribe> chats{{conversation, index_marks_of(decode<state::Index>(entry)), &response}};
  co_await describe_chats(call, chats);
}

void describe_settings(const Call& call, const client::ChatSettings& settings, ChatSettings& out) {
  out.set_is_muted(wire::is_muted(settings, call.now().wall.ms));
  if (out.is_muted() && settings.muted_until_ms() < wire::muted_indefinitely_ms)
    out.set_muted_until_ms(settings.muted_until_ms());
  out.set_allows_mentions(settings.allows_mentions());
  out.set_is_archived(settings.is_archived());
  out.set_is_pinned(settings.is_pinned());
  out.set_is_marked_unread(settings.is_marked_unread());
  *out.mutable_starred() = settings.starred();
}

}  // namespace

std::string index_key(const Call& call, const ConversationId& conversation) {
  return keys::index(shard_of(call.caller.id, call.shards()), call.caller.id, conversation);
}

std::string chat_key(const Call& call, const ConversationId& conversation) {
  return keys::hidden(shard_of(call.caller.id, call.shards()), call.caller.id, conversation);
}

shard::ChatRow decode_chat(const std::string& row) {
  const auto hidden = decode<state::Hidden>(row);
  return {SeqRanges::from(hidden.ranges()).value_or(SeqRanges()), decode<client::ChatSettings>(hidden.settings())};
}

Task<> describe_chats(Call& call, const std::vector<ChatToDescribe>& chats) {
  std::vector<std::string> wanted(chats.size());
  std::ranges::transform(chats, wanted.begin(),
                         [&](const ChatToDescribe& chat) { return chat_key(call, chat.conversation); });
  RowMap rows = co_await get_rows(call, wanted);

  // The events since a deletion may be only reactions or edits. The deleted event's count of messages shows that.
  std::vector<const ChatToDescribe*> uncertain;
  std::vector<Query> queries;
  for (const ChatToDescribe& chat : chats) {
    const client::ChatSettings settings = decode_chat(rows[chat_key(call, chat.conversation)]).settings;
    describe_settings(call, settings, *chat.out);
    if (settings.deleted_seq() == 0) continue;
    chat.out->set_is_deleted(chat.marks.head <= settings.deleted_seq());
    if (chat.out->is_deleted()) continue;
    uncertain.push_back(&chat);
    queries.push_back(history_query(call, chat.conversation, Seq(settings.deleted_seq() + 1), 1, true));
  }
  const std::vector<Result> pages = co_await call.try_ask_all(std::move(queries), 1'000);
  CHASQUI_ASSERT(pages.size() == uncertain.size(), "each uncertain chat has one page");
  for (std::size_t i = 0; i < pages.size(); ++i) {
    for (const client::Event& last : pages[i].frame.history().events())
      uncertain[i]->out->set_is_deleted(last.messages() >= uncertain[i]->marks.counts.messages);
  }
}

Task<> get_chat(Call& call, const ConversationRequest& request, ChatSettings& response) {
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  co_await read_settings(call, conversation, response);
}

Task<> edit_chat(Call& call, const EditChatRequest& request, ChatSettings& response) {
  if (request.has_mute_for_s() && request.has_is_muted() && !request.is_muted())
    co_await call.invalid("with mute_for_s, is_muted must not be false: to unmute, pass only is_muted");
  co_await charge_setting(call);
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  client::ChangeChat change;
  if (request.has_is_muted()) change.set_muted_until_ms(request.is_muted() ? wire::muted_indefinitely_ms : 0);
  if (request.has_mute_for_s())
    change.set_muted_until_ms(call.now().wall.ms + std::int64_t{1'000} * request.mute_for_s());
  if (request.has_allows_mentions()) change.set_allows_mentions(request.allows_mentions());
  if (request.has_is_archived()) change.set_is_archived(request.is_archived());
  if (request.has_is_pinned()) change.set_is_pinned(request.is_pinned());
  if (request.has_is_marked_unread()) change.set_is_marked_unread(request.is_marked_unread());
  co_await change_settings(call, conversation, change);
  co_await read_settings(call, conversation, response);
}

Task<> clear_chat(Call& call, const ConversationRequest& request, Empty&) {
  return clear_messages(call, request.conversation(), false);
}

Task<> delete_chat(Call& call, const ConversationRequest& request, Empty&) {
  return clear_messages(call, request.conversation(), true);
}

Task<> mark_read(Call& call, const MessageRequest& request, Empty&) {
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  co_await read_up_to(call, conversation, Seq(request.seq()), false);
}

Task<> star_message(Call& call, const MessageRequest& request, Empty&) {
  co_await charge_setting(call);
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  const client::Event event = co_await find_event(call, conversation, Seq(request.seq()));
  if (is_readable_message(event)) {
    client::ChangeChat change;
    change.add_star(request.seq());
    const client::ChatSettings settings = co_await change_settings(call, conversation, change);
    if (std::ranges::binary_search(settings.starred(), request.seq())) co_return;  // otherwise it is hidden
  }
  co_await call.fail(client::NOT_FOUND,
                     absl::StrCat("this conversation has no message ", request.seq(), ", or it was deleted"));
}

Task<> unstar_message(Call& call, const MessageRequest& request, Empty&) {
  co_await charge_setting(call);
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  client::ChangeChat change;
  change.add_unstar(request.seq());
  co_await change_settings(call, conversation, change);
}

}  // namespace chasqui::api
