// Declares one rule for each row of the route table and of the request table. The simulator does not link until a new
// row has its rule (docs/internals/specification.md).
#pragma once

#include "core/api/routes.h"
#include "core/wire/request_table.h"
#include "sim/spec/step.h"

// The gateway serves the first three itself, so the request table lacks them.
#define CHASQUI_SPECIFIED_FRAMES(X) X(kSend, send, -) X(kAck, ack, -) X(kWatch, watch, -) CHASQUI_REQUESTS(X)

namespace chasqui::sim::spec {

namespace http {
#define CHASQUI_RULE(name, method, path, access, Request, Body, ...) \
  void name(Step& step, const api::Request& request, api::Body& expected);
CHASQUI_API_ROUTES(CHASQUI_RULE)
#undef CHASQUI_RULE
}  // namespace http

namespace frames {
#define CHASQUI_RULE(kind, name, ...) \
  void name(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected);
CHASQUI_SPECIFIED_FRAMES(CHASQUI_RULE)
#undef CHASQUI_RULE
}  // namespace frames

inline void require_sso(Step& step) {
  step.stop_if(step.state.policy.sso_issuer.empty(), client::FAILED_PRECONDITION);
}

inline void require_passwords(Step& step) {
  step.stop_if(!step.state.policy.password_login, client::PERMISSION_DENIED, Reason::PASSWORD_LOGIN_DISABLED);
}

// A frame that names no conversation ID stops here.
[[nodiscard]] inline ConversationId conversation_in(Step& step, const std::string& bytes) {
  step.stop_if(!ConversationId::parse(bytes), client::INVALID_ARGUMENT);
  return *ConversationId::parse(bytes);
}

}  // namespace chasqui::sim::spec
