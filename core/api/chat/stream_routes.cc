// The routes with which a bot shows that it is typing, and the text of its answer so far.
#include <string>
#include <utility>

#include "core/api/handlers.h"
#include "core/api/users.h"
#include "core/base/levels.h"
#include "core/shard/records.h"

namespace chasqui::api {
namespace {

// People may not stream, because a reader cannot report a text that is never stored.
Task<> relay_partial_text(Call& call, const std::string& name, const std::string& text, bool is_over) {
  if (!call.is_bot())
    co_await call.fail(client::PERMISSION_DENIED,
                       "only a bot can stream an answer: use a bot token, or send a message");
  if (call.context.level < levels::organizations) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
  const ConversationId conversation = co_await resolve_conversation(call, name, call.caller.id);
  Query query(shard_of(conversation, call.shards()));
  query.body.set_user(call.caller.id.value());
  peer::PartialTextQuery& update = *query.body.mutable_partial_text();
  update.set_conversation(conversation.str());
  update.set_text(text);
  update.set_is_over(is_over);
  co_await call.ask(std::move(query));
}

}  // namespace

Task<> stream_text(Call& call, const StreamRequest& request, Empty&) {
  return relay_partial_text(call, request.conversation(), request.text(), false);
}

Task<> cancel_stream(Call& call, const ConversationRequest& request, Empty&) {
  const std::string no_text;
  co_await relay_partial_text(call, request.conversation(), no_text, true);
}

}  // namespace chasqui::api
