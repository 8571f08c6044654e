#include "runtime/json_api/api_server.h"

#include <sodium.h>
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "net/http/account_api.h"
#include "proto/api.pb.h"
#include "proto/client.pb.h"
#include "runtime/api/file_syntax.h"
#include "runtime/formats/json_codec.h"
#include "runtime/json_api/openapi.h"
#include "runtime/json_api/request_body.h"
#include "runtime/json_api/request_parser.h"
#include "runtime/services/identity/scim_response.h"

namespace chasqui {
namespace {

HttpResponse with_bearer_challenge(HttpResponse response) {
  for (auto& [name, value] : response.fields) {
    if (name == "WWW-Authenticate") value = "Bearer";
  }
  return response;
}

HttpResponse error_response(const api::Route& route, const ApiAnswer& answer) {
  if (route.is_account_route()) return problem(answer.code, answer.message, answer.retry_after_ms, answer.details);
  client::ErrorDetails details;
  (void)details.ParseFromString(answer.details);
  unsigned status = http_status(answer.code);
  if (answer.code == client::ABORTED) status = 503;  // HTTP clients retry 503, but not 409
  if (details.reason() == client::ErrorDetails::IDEMPOTENCY_KEY_REUSED) status = 422;
  const bool is_temporary = status == 503 || (status == 429 && details.reason() != client::ErrorDetails::DEVICE_LIMIT);
  const std::uint32_t retry_after_ms = is_temporary && answer.retry_after_ms == 0 ? 1'000 : answer.retry_after_ms;
  return with_bearer_challenge(problem(answer.code, answer.message, retry_after_ms, answer.details, status));
}

// Slack's clients compare the body with "ok", so anything else that the sender should know goes into a header.
HttpResponse hook_response(const api::Accepted& accepted) {
  HttpResponse response{200, "text/plain", "ok", {}};
  if (accepted.recipient_is_suspended()) response.fields.emplace_back("Chasqui-Recipient", "suspended");
  return response;
}

HttpResponse success_response(const api::Route& route, std::string_view scim_target, const api::Message& message) {
  if (route.access == api::Access::Hook) return hook_response(dynamic_cast<const api::Accepted&>(message));
  if (route.status == 204) return {204, "", "", {}};
  if (route.access == api::Access::Scim) return api::scim_response(route, scim_target, message);
  HttpResponse response{route.status, "application/json", boost::json::serialize(api::to_json(message)), {}};
  if (route.status == 303) response.fields.emplace_back("Location", dynamic_cast<const api::Redirect&>(message).url());
  return response;
}

std::optional<DeviceProof> token_of(const api::Route& route, const ApiRequest& request) {
  if (!route.needs_token()) return std::nullopt;
  if (route.access != api::Access::Hook) return proof_of(request.authorization);
  const std::size_t at = route.path.find('{');
  return proof_of("Bearer " + request.target.substr(at, request.target.find_first_of("/?", at) - at));
}

std::optional<std::string_view> idempotency_key_of(const api::Route& route, const ApiRequest& request) {
  if (!request.idempotency_key || route.is_account_route()) return std::nullopt;
  const std::string_view key = *request.idempotency_key;
  return key.size() >= 2 && key.starts_with('"') && key.ends_with('"') ? key.substr(1, key.size() - 2) : key;
}

}  // namespace

HttpResponse ApiServer::response_without_route(const ApiRequest& request, std::string allowed) {
  if (std::string_view(request.target).substr(0, request.target.find('?')) == "/v1/openapi.json") {
    if (request.method == "GET" || request.method == "HEAD") {
      if (openapi_document_.empty()) openapi_document_ = api::openapi_document(config_.limits);
      return {200, "application/json", openapi_document_, {}};
    }
    allowed = "GET";
  }
  return allowed.empty() ? http_problem(404, "this path was not found") : method_not_allowed(allowed);
}

std::optional<HttpResponse> ApiServer::reject(const api::Route& route, const ApiRequest& request) const {
  const std::uint64_t bytes_max =
      route.needs_token() ? config_.limits.api_body_bytes_max : config_.limits.http_body_bytes_max;
  if (std::max<std::uint64_t>(request.body.size(), request.unread_body_bytes) > bytes_max) {
    HttpResponse response = http_problem(413, absl::StrCat("the request body exceeds ", bytes_max, " bytes"));
    response.close = true;
    return response;
  }
  // A page of any site can make its visitors' browsers post a form, but not with this content type. Without the check,
  // it could register accounts on an internal server, or use up the wrong passwords that a visitor's address is
  // allowed.
  if (route.is_account_route() && !request.is_operator && !is_json(request.content_type))
    return http_problem(415, "the body must be application/json");
  if (const auto key = idempotency_key_of(route, request); key && (key->empty() || key->size() > 255))
    return http_problem(400, absl::StrCat("Idempotency-Key has ", key->size(), " bytes, but it must have 1 to 255"));
  return std::nullopt;
}

std::optional<ApiCall> ApiServer::begin(CallId call, ApiRequest request, Respond respond, AdmitBody admit_body) {
  std::string allowed;
  const api::Route* route = api::find_route(request.method, request.target, allowed);
  if (route == nullptr) {
    sodium_memzero(request.body.data(), request.body.size());
    const HttpResponse response = response_without_route(request, std::move(allowed));
    respond(request.target.starts_with(api::scim_path) ? api::as_scim_error(response) : response);
    return std::nullopt;
  }
  ApiCall input;
  input.call = call;
  input.address = request.address;
  input.operation = static_cast<std::uint8_t>(route->operation);
  input.token = token_of(*route, request);
  input.is_operator = request.is_operator;
  Pending pending{route, std::move(respond), reject(*route, request), {}};
  if (route->access == api::Access::Scim) pending.scim_target = request.target;
  if (pending.rejection || request.unread_body_bytes > 0) {
    sodium_memzero(request.body.data(), request.body.size());
    input.part = ApiCall::Part::Headers;
    if (!pending.rejection)
      pending.admit_body = std::bind_front(std::move(admit_body), input.token.value_or(DeviceProof()).user);
  } else {
    input.part = request.was_admitted ? ApiCall::Part::Body : ApiCall::Part::Whole;
    input.idempotency_key = idempotency_key_of(*route, request).value_or("");
    input.base_url = !config_.http_public.empty()       ? config_.http_public.front()
                     : gateway::is_utf8(request.origin) ? request.origin
                                                        : "";
    input.body =
        std::make_shared<RequestBody>(*route, std::move(request.target), std::move(request.body), config_.limits);
  }
  pending_.emplace(call, std::move(pending));
  return input;
}

void ApiServer::finish(const ApiAnswer& answer) {
  const auto finished = pending_.extract(answer.call);
  if (!finished) return;
  Pending& pending = finished.mapped();
  if (answer.code == 0 && pending.admit_body) return pending.admit_body();
  HttpResponse response = answer.code != 0    ? error_response(*pending.route, answer)
                          : pending.rejection ? *std::move(pending.rejection)
                                              : success_response(*pending.route, pending.scim_target, *answer.response);
  if (pending.route->access == api::Access::Scim && response.status >= 400) response = api::as_scim_error(response);
  if (answer.code == 0 && pending.route->needs_token()) response.sender = HttpResponse::Sender::User;
  if (answer.is_to_stranger) response.sender = HttpResponse::Sender::Stranger;
  pending.respond(response);
}

const api::Route* ApiServer::route_of(CallId call) const {
  const auto found = pending_.find(call);
  return found == pending_.end() ? nullptr : found->second.route;
}

}  // namespace chasqui
