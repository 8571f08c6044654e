// Turns HTTP requests and admin socket requests into inputs of the node.

#include "absl/strings/str_cat.h"
#include "runtime/reactor/reactor.h"

namespace chasqui {

void Reactor::on_call_abandoned(CallId call) {
  const api::Route* route = api_.route_of(call);
  if (route != nullptr && (route->is_account_route() || route->operation == api::Operation::poll_events))
    abandon_forwarded(call);
  file_requests_.abandoned(call);
  inputs_.emplace_back(CallAbandoned{call});
}

std::optional<HttpResponse> Reactor::timeout_response(CallId call) {
  const api::Route* route = api_.route_of(call);
  if (route == nullptr || route->is_account_route()) return std::nullopt;
  return problem(14, "the request timed out and may have been applied: retry it with the same Idempotency-Key", 1'000);
}

void Reactor::on_provision(CallId call, ProvisionCall body) {
  inputs_.emplace_back(HttpCall{call, Address{}, std::move(body)});
}

void Reactor::on_exchange(CallId call, ExchangeRequest request) {
  if (owner_.withdrawal() == Withdrawal::None) return file_requests_.begin(call, std::move(request));
  server_.answer(call, problem(14, why_elsewhere() + ": try another server", 1'000));
}

void Reactor::on_api_request(CallId call, ApiRequest request) {
  const auto respond = [this, call](const HttpResponse& response) { server_.answer(call, response); };
  if (owner_.withdrawal() != Withdrawal::None)
    return respond(problem(14, why_elsewhere() + ": try another server", 1'000));
  const auto admit_body = [this, call](UserId user) { server_.admit_body(call, user); };
  std::optional<ApiCall> input = api_.begin(call, std::move(request), respond, admit_body);
  if (!input) return;
  const api::Route& route = *api_.route_of(call);
  server_.set_route(call, route.path);
  if (route.operation == api::Operation::poll_events) server_.hold(call, ms(bounds::poll_wait_s_max * 1'000));
  submit_call(*std::move(input));
}

boost::json::object Reactor::request_stats() const {
  const auto child = [](boost::json::object& parent, std::string_view name) -> boost::json::object& {
    return parent.emplace(std::string(name), boost::json::object()).first->value().as_object();
  };
  boost::json::object stats;
  for (const auto& [key, totals] : server_.request_counts()) {
    const auto& [route, method, status] = key;
    child(child(child(stats, "http_requests"), route), method)[absl::StrCat(status)] = totals.count;
    child(child(child(stats, "http_request_us"), route), method)[absl::StrCat(status)] = totals.time.ns / 1'000;
  }
  return stats;
}

void Reactor::on_operator_request(ApiRequest request, std::function<void(std::string)> done) {
  const auto address = endpoint().address();
  const std::string host = address.is_unspecified() ? "localhost"
                           : address.is_v6()        ? "[" + address.to_string() + "]"
                                                    : address.to_string();
  request.origin = absl::StrCat(config_.tls_certificate.empty() ? "http://" : "https://", host, ":", endpoint().port());
  request.is_operator = true;
  const auto respond = [done = std::move(done)](const HttpResponse& response) {
    done(absl::StrCat(R"({"status":)", response.status, R"(,"body":)", response.body.empty() ? "null" : response.body,
                      "}"));
  };
  if (auto input = api_.begin(server_.new_call(), std::move(request), respond)) submit_operator_call(*std::move(input));
}

}  // namespace chasqui
