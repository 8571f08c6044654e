#include "sim/spec/operations.h"

#include "sim/spec/accounts.h"
#include "sim/spec/guests.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

template <auto rule, class Asked, class Body>
void call_rule(Step& step, const Message& request, Message& expected) {
  rule(step, static_cast<const Asked&>(request), static_cast<Body&>(expected));
}

void predict_retry(Step& step, const Request& request, Message& expected) {
  step.accept();
  expected.CopyFrom(*request.first_response);
  if (!request.operation->route->appends_event()) return;
  auto& accepted = static_cast<api::Accepted&>(expected);
  accepted.set_is_replay(true);
  // The invited users are read again, which the caller may no longer be allowed to do.
  accepted.clear_invited();
  step.actual(accepted).clear_invited();
}

}  // namespace

bool Operation::only_reads() const {
  constexpr std::string_view prefixes[] = {"ws.ask_",    "ws.get_",        "ws.describe_", "ws.preview_", "ws.history",
                                           "ws.look_up", "ws.receipts_of", "ws.marks",     "ws.sync"};
  if (route != nullptr) return route->method == "GET";
  return std::ranges::any_of(prefixes, [this](std::string_view prefix) { return name.starts_with(prefix); });
}

std::vector<Operation> all_operations() {
  using client::ClientFrame;
  std::vector<Operation> all;
  const auto add = [&all](const char* name, const api::Route* route, int field, decltype(Operation::rule) rule) {
    all.push_back({name, route, ClientFrame::descriptor()->FindFieldByNumber(field), rule});
  };
#define CHASQUI_RULE(name, method, path, access, Asked, Body, ...) \
  add(#name, &api::route_of(api::Operation::name), 0, call_rule<http::name, api::Asked, api::Body>);
  CHASQUI_API_ROUTES(CHASQUI_RULE)
#undef CHASQUI_RULE
#define CHASQUI_RULE(kind, name, ...) \
  add("ws." #name, nullptr, ClientFrame::kind, call_rule<frames::name, ClientFrame, client::ServerFrame>);
  CHASQUI_SPECIFIED_FRAMES(CHASQUI_RULE)
#undef CHASQUI_RULE
  return all;
}

std::unique_ptr<Message> apply_rule(Step& step, const Request& request) {
  const Operation& operation = *request.operation;
  std::unique_ptr<Message> expected(operation.route != nullptr ? operation.route->response->New()
                                                               : new client::ServerFrame());
  step.is_operator = request.is_operator;
  try {
    if (operation.route == nullptr && step.login->is_link && is_usable(step.state, *step.login)) {
      step.assume(operation.name == "ws.renew_device" &&
                  !lacks_totp(step.state, *step.login, false));  // I56 checks the rest.
    } else {
      authorize(step, operation.access(), operation.route == nullptr,
                operation.route != nullptr && operation.route->operation == api::Operation::log_out);
    }
    step.stop_if(!may_request(step.state, step.caller_id(), operation.name), client::PERMISSION_DENIED,
                 Reason::CONFINED);
    step.stop_if(request.is_malformed, client::INVALID_ARGUMENT);
    request.first_response ? predict_retry(step, request, *expected) : operation.rule(step, *request.body, *expected);
    step.accept();
  } catch (const Step::Stop&) {
    return nullptr;
  }
  describe_users(step.state, *expected);
  conceal_mentions(step.state, step.caller_id(), *expected);
  return expected;
}

}  // namespace chasqui::sim::spec
