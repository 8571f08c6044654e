// The routes that accept, block and unblock the other member of a direct conversation. Each sends a SetGate request.
#include <string>

#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"

namespace chasqui::api {
namespace {

Task<UserId> resolve_peer(Call& call, const std::string& name) {
  co_await charge_setting(call);
  const ConversationId conversation = co_await resolve_conversation(call, name, call.caller.id);
  if (conversation.is_group())
    co_await call.invalid("this route is for a direct conversation: name a user, or join or leave the group");
  if (!conversation.has_direct_member(call.caller.id))
    co_await call.fail(client::PERMISSION_DENIED, "you are not a member of that conversation: name the other user");
  if (conversation.is_with_oneself()) co_await call.invalid("you cannot block or accept yourself: name another user");
  co_return conversation.other_than(call.caller.id);
}

Task<> send_gate(Call& call, UserId other, client::Gate gate, BlockState& response) {
  client::ClientFrame frame;
  frame.mutable_set_gate()->set_user(other.value());
  frame.mutable_set_gate()->set_gate(gate);
  const Result result = co_await call.ask(frame_query(call, shard_of(call.caller.id, call.shards()), frame));
  response.set_is_blocked(result.frame.gate_set().gate() == client::BLOCKED);
  response.set_is_in_force(result.frame.gate_set().in_force());
}

}  // namespace

Task<> accept_chat(Call& call, const ConversationRequest& request, BlockState& response) {
  const UserId other = co_await resolve_peer(call, request.conversation());
  co_await send_gate(call, other, client::OPEN, response);
}

Task<> block_user(Call& call, const ConversationRequest& request, BlockState& response) {
  const UserId other = co_await resolve_peer(call, request.conversation());
  co_await send_gate(call, other, client::BLOCKED, response);
}

// The gate REQUEST ends a block, but it would also turn an accepted chat into a message request again.
Task<> unblock_user(Call& call, const ConversationRequest& request, BlockState& response) {
  const UserId other = co_await resolve_peer(call, request.conversation());
  const std::string key = keys::gate(shard_of(call.caller.id, call.shards()), call.caller.id, other);
  const std::string row = co_await get_row(call, key);
  const client::Gate gate = decode<state::Gate>(row).stance() == state::ACCEPTED ? client::OPEN : client::REQUEST;
  co_await send_gate(call, other, gate, response);
}

}  // namespace chasqui::api
