// Predicts the frames, webhooks and push notifications that a step causes (State::due).
#pragma once

#include "sim/spec/state.h"

namespace chasqui::sim::spec {

// Each session of the user must receive the frame, except that of one device.
void expect_frame(State& state, UserId user, const client::ServerFrame& frame, std::uint32_t except_device = 0);

void announce_event(State& state, const ConversationId& id, Seq seq);
void announce_invitation(State& state, Account& user, const ConversationId& id);
void announce_join_request(State& state, const ConversationId& id, const Account& requester);

// Hands the bot all of its waiting events.
void drain_backlog(State& state, Account& bot, api::PolledEvents& out);
void call_webhooks(State& state);

[[nodiscard]] bool is_quiet(const State& state, const Account& user);
// Returns the expected push, still without chats. An endpoint that is gone loses its subscription.
api::PushMessage& expect_push(State& state, Login& login);

}  // namespace chasqui::sim::spec
