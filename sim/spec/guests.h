// What a confined guest may do and know (docs/using/embedded_chat.md). The predicates hold for every other user.
#pragma once

#include <string>

#include "sim/spec/step.h"

namespace chasqui::sim::spec {

[[nodiscard]] bool is_confined(const State& state, UserId user);
// A confined guest cannot manage a group, and learns nothing of outsiders, whatever its role.
[[nodiscard]] bool manages_group(const State& state, UserId user, const ConversationId& id);
[[nodiscard]] bool may_request(const State& state, UserId user, const std::string& operation);
[[nodiscard]] bool may_know_of(const State& state, UserId user, UserId other);
[[nodiscard]] bool may_watch(const State& state, UserId user, UserId other);
[[nodiscard]] bool may_write_in(const State& state, UserId user, const ConversationId& id);
[[nodiscard]] bool may_send(const State& state, UserId user, const ConversationId& id, const client::Payload& payload);

// Leaves only the IDs of the mentioned users whom `reader` may not know of.
void conceal_mentions(const State& state, UserId reader, Message& response);

}  // namespace chasqui::sim::spec
