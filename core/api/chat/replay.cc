#include "core/api/chat/replay.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/api/chat/events.h"
#include "core/api/routes.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/gateway/content.h"
#include "core/gateway/name_text.h"

namespace chasqui::api {
namespace {

// Every route that appends to an existing conversation names it in one of these two fields.
std::string conversation_field(const google::protobuf::Message& request) {
  for (const char* name : {"conversation", "to"}) {
    if (const auto* field = request.GetDescriptor()->FindFieldByName(name))
      return request.GetReflection()->GetString(request, field);
  }
  return {};
}

// Unlike resolve_conversation(), this accepts a deleted user, and does not count as a lookup: the caller learns nothing
// unless an earlier request has stored the key.
Task<std::optional<ConversationId>> keyed_conversation(Call& call) {
  const Route& route = routes()[call.input.operation];
  if (route.access == Access::Hook) co_return ConversationId::parse(call.token.hook_conversation());
  if (route.operation == Operation::create_group) co_return new_group_id(call);
  const std::string field = conversation_field(*call.input.request);
  const std::string name(gateway::without_blanks_around(field));
  if (const auto id = ConversationId::from_hex(absl::AsciiStrToLower(name))) co_return id;
  UserId other = user_in_id_reference(name);
  const absl::StatusOr<std::string> handle = gateway::fold_handle(name, call.limits());
  if (!other && handle.ok()) {
    const std::string key = handle_key(call, *handle);
    const std::string row = co_await get_row(call, key);
    other = UserId(decode<state::Handle>(row).user());
  }
  if (!other) co_return std::nullopt;
  co_return ConversationId::direct(call.caller.id, other);
}

}  // namespace

Task<> replay_first_response(Call& call, client::Error failure) {
  CHASQUI_ASSERT(call.caller.id && !call.input.idempotency_key.empty(), "only an authorized retry is replayed");
  // These say nothing about an earlier attempt, and another read would only delay the client's next one.
  if (failure.code() == client::UNAVAILABLE || failure.code() == client::ABORTED) co_await call.fail(failure);
  const std::optional<ConversationId> named = co_await keyed_conversation(call);
  if (!named) co_await call.fail(failure);
  const ConversationId conversation = named.value_or(ConversationId());
  const log::SendKey key = send_key_of(call, conversation);
  const std::string record_key = shard::record_key(shard_of(conversation, call.shards()), Table::Requests, key.id());
  const std::string row = co_await get_row(call, record_key);
  const auto record = decode<records::Record>(row);
  if (!record.has_request() || record.request().fingerprint() != key.fingerprint()) co_await call.fail(failure);
  client::Accepted first;
  first.set_seq(record.request().seq());
  first.set_time_ms(record.request().time_ms());
  first.set_again(true);
  first.set_recipient_is_suspended(record.request().recipient_is_suspended());
  call.response->Clear();
  describe_accepted(conversation, first, static_cast<Accepted&>(*call.response));
}

}  // namespace chasqui::api
