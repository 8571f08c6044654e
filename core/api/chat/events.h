// Reads and appends the events of a conversation through the same requests as a WebSocket session.
#pragma once

#include <optional>

#include "core/api/call.h"
#include "core/wire/message_kinds.h"
#include "proto/api.pb.h"

namespace chasqui::api {

[[nodiscard]] Query history_query(const Call& call, const ConversationId& conversation, Seq after, std::uint32_t limit,
                                  bool newest = false);
[[nodiscard]] Query group_query(const Call& call, const ConversationId& conversation);
// A send with a random key. The caller may change the key and the user.
[[nodiscard]] Query send_query(Call& call, const ConversationId& conversation, client::Payload payload);

// The ID and the fingerprint that the request's Idempotency-Key has in that conversation.
[[nodiscard]] log::SendKey send_key_of(const Call& call, const ConversationId& conversation);
// The ID of the group that the request creates. A retry with an Idempotency-Key gets the same one.
[[nodiscard]] ConversationId new_group_id(const Call& call);
void describe_accepted(const ConversationId& conversation, const client::Accepted& accepted, Accepted& out);

// Sends for the caller, within the caller's rate limits and under the request's Idempotency-Key.
Task<> append_event(Call& call, const ConversationId& conversation, client::Payload payload, Accepted& response,
                    log::SendKey details = {});

// Whether the event is a message or a reply that is neither erased nor withheld.
[[nodiscard]] inline bool is_readable_message(const client::Event& event) {
  return wire::is_message(event.about()) && !event.payload().empty();
}

// Returns an event with seq 0 if `seq` is 0 or the caller cannot see it.
Task<client::Event> find_event(Call& call, const ConversationId& conversation, Seq seq);

struct EditedEvent {
  client::Event event;
  client::Event edit;  // the latest; its seq is 0 if there is none
};
// Fails the call with NOT_FOUND if the caller cannot see the event.
Task<EditedEvent> fetch_event(Call& call, const ConversationId& conversation, Seq seq);

// The content comes from `edit` unless its seq is 0.
void describe_event(const ConversationId& conversation, const client::Event& event, const client::Event& edit,
                    Event& out);

[[nodiscard]] Role api_role(client::GroupRole role);
void describe_permissions(const client::GroupPermissions& permissions, GroupPermissions& out);

}  // namespace chasqui::api
