#include "runtime/json_api/api_server.h"

#include <sodium.h>
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "proto/api.pb.h"
#include "proto/client.pb.h"
#include "runtime/api/file_syntax.h"
#include "runtime/auth/password_forms.h"
#include "runtime/json_api/json_codec.h"
#include "runtime/json_api/openapi.h"
#include "runtime/json_api/request_parser.h"

namespace chasqui {
namespace {

HttpResponse with_bearer_challenge(HttpResponse response) {
  for (auto& [name, value] : response.fields) {
    if (name == "WWW-Authenticate") value = "Bearer";
  }
  return response;
}

HttpResponse error_response(const ApiAnswer& answer) {
  client::ErrorDetails details;
  (void)details.ParseFromString(answer.details);
  unsigned status = http_status(answer.code);
  if (answer.code == client::ABORTED) status = 503;  // HTTP clients retry 503, but not 409
  if (details.reason() == client::ErrorDetails::IDEMPOTENCY_KEY_REUSED) status = 422;
  const bool is_temporary = status == 503 || (status == 429 && details.reason() != client::ErrorDetails::DEVICE_LIMIT);
  const std::uint32_t retry_after_ms = is_temporary && answer.retry_after_ms == 0 ? 1'000 : answer.retry_after_ms;
  return with_bearer_challenge(problem(answer.code, answer.message, retry_after_ms, answer.details, status));
}

HttpResponse success_response(const api::Route& route, const api::Message& message) {
  if (route.access == api::Access::Hook) return {200, "text/plain", "ok", {}};  // Slack's clients compare this text
  if (route.status == 204) return {204, "", "", {}};
  HttpResponse response{route.status, "application/json", boost::json::serialize(api::to_json(message)), {}};
  if (route.status == 303) response.fields.emplace_back("Location", dynamic_cast<const api::Redirect&>(message).url());
  return response;
}

// An incoming webhook shortens a long text, because monitoring tools drop an alert that is rejected.
void truncate_text(std::string& message, std::size_t bytes_max) {
  constexpr std::string_view notice = "\n[truncated]";
  if (message.size() <= std::max(bytes_max, notice.size())) return;
  message.erase(utf8_prefix(message, bytes_max - std::min(bytes_max, notice.size())).size()).append(notice);
}

// The core never sees a password.
Secret extract_password(api::Message& message) {
  const api::FieldDescriptor* field = message.GetDescriptor()->FindFieldByName("password");
  if (field == nullptr) return {};
  std::string scratch;
  Secret password(message.GetReflection()->GetStringReference(message, field, &scratch));
  message.GetReflection()->SetString(&message, field, "");
  return password;
}

}  // namespace

std::optional<HttpResponse> ApiServer::prepare(const ApiRequest& request, ApiCall& input, Pending& pending) const {
  std::string allowed;
  if (std::string_view(request.target).substr(0, request.target.find('?')) == "/v1/openapi.json") {
    if (request.method == "GET" || request.method == "HEAD")
      return HttpResponse{200, "application/json", api::openapi_document(), {}};
    allowed = "GET";
  }
  pending.route = api::find_route(request.method, request.target, allowed);
  if (pending.route == nullptr)
    return allowed.empty() ? http_problem(404, "this path was not found") : method_not_allowed(allowed);
  const api::Route& route = *pending.route;

  const bool is_hook = route.access == api::Access::Hook;
  const std::size_t token_at = route.path.find('{');
  input.token = proof_of(
      is_hook ? "Bearer " + request.target.substr(token_at, request.target.find_first_of("/?", token_at) - token_at)
              : request.authorization);
  if (!input.token && is_hook) return http_problem(401, "the webhook's token is malformed: copy the whole URL");
  if (route.access == api::Access::Anonymous && request.body.size() > config_.limits.http_body_bytes_max) {
    return http_problem(413, absl::StrCat("the request body exceeds ", config_.limits.http_body_bytes_max, " bytes"));
  }
  if (!input.token && !request.is_operator && route.access != api::Access::Anonymous) {
    return with_bearer_challenge(
        http_problem(401, "missing or malformed credentials: send Authorization: Bearer USER.DEVICE.SECRET"));
  }
  auto message = api::parse_request(route, request.target, request.body);
  if (!message.ok()) return http_problem(400, std_view(message.status().message()));
  if (is_hook)
    truncate_text(*dynamic_cast<api::HookRequest&>(**message).mutable_text(), config_.limits.message_bytes_max);

  if (request.idempotency_key) {
    std::string_view key = *request.idempotency_key;
    if (key.size() >= 2 && key.starts_with('"') && key.ends_with('"')) key = key.substr(1, key.size() - 2);
    if (key.empty() || key.size() > 255)
      return http_problem(400, absl::StrCat("Idempotency-Key has ", key.size(), " bytes, but it must have 1 to 255"));
    input.idempotency_key = key;
  }
  pending.password = extract_password(**message);
  const std::string fault = password_length_fault(pending.password.reveal(),
                                                  route.operation == api::Operation::reset_password, config_.limits);
  if (!fault.empty()) return http_problem(400, fault);

  input.address = request.address;
  input.operation = static_cast<std::uint8_t>(route.operation);
  input.request = *std::move(message);
  input.is_operator = request.is_operator;
  input.base_url = !config_.http_public.empty()       ? config_.http_public.front()
                   : gateway::is_utf8(request.origin) ? request.origin
                                                      : "";
  return std::nullopt;
}

std::optional<ApiCall> ApiServer::begin(CallId call, ApiRequest request, Respond respond) {
  ApiCall input;
  input.call = call;
  Pending pending{nullptr, std::move(respond), {}};
  const std::optional<HttpResponse> response = prepare(request, input, pending);
  sodium_memzero(request.body.data(), request.body.size());
  if (response) {
    pending.respond(*response);
    return std::nullopt;
  }
  pending_.emplace(call, std::move(pending));
  return input;
}

void ApiServer::finish(const ApiAnswer& answer) {
  const auto finished = pending_.extract(answer.call);
  if (!finished) return;
  finished.mapped().respond(answer.code != 0 ? error_response(answer)
                                             : success_response(*finished.mapped().route, *answer.response));
}

Secret ApiServer::take_password(CallId call) {
  const auto found = pending_.find(call);
  return found == pending_.end() ? Secret() : std::move(found->second.password);
}

}  // namespace chasqui
