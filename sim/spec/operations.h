// Every route and every WebSocket request, each with its rule.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/api/routes.h"
#include "sim/spec/step.h"

namespace chasqui::sim::spec {

struct Operation {
  std::string name;                    // "ws." precedes that of a WebSocket request
  const api::Route* route = nullptr;   // either this
  const Field* frame_field = nullptr;  // or this
  void (*rule)(Step& step, const Message& request, Message& expected) = nullptr;

  [[nodiscard]] bool only_reads() const;
  [[nodiscard]] api::Access access() const { return route != nullptr ? route->access : api::Access::Person; }
};

[[nodiscard]] std::vector<Operation> all_operations();

struct Request {
  const Operation* operation = nullptr;
  std::shared_ptr<Message> body;
  Login* login = nullptr;
  bool is_operator = false;
  ConversationId conversation;  // the one that its fields name
  std::string idempotency_key;
  bool is_malformed = false;                      // an otherwise valid request with one field outside its limits
  std::shared_ptr<const Message> first_response;  // if it is a retry of a successful request
};

// Runs the request's rule. Returns the expected response, or null after a refusal or a dry run.
std::unique_ptr<Message> apply_rule(Step& step, const Request& request);

}  // namespace chasqui::sim::spec
