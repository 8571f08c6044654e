#include "core/api/handlers.h"

#include <algorithm>
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/gateway/content.h"
#include "core/shard/access.h"

namespace chasqui::api {

Task<> refuse_cluster_operation(Call& call) {
  co_await call.fail(client::UNIMPLEMENTED, "a core node does not serve cluster operations: use the admin socket");
}

Task<ExternalResponse> try_external(Call& call, const ExternalRequest& request) {
  ExternalRequest guest;  // Concatenated messages are merged.
  if (shard::is_embedded(call.caller.row)) guest.set_is_for_guest(true);
  co_await call.external_work(request.SerializePartialAsString() + guest.SerializePartialAsString());
  ExternalResponse response;
  if (!call.external_response || !response.ParsePartialFromString(*call.external_response)) {
    response.set_code(client::UNAVAILABLE);
    response.set_error("the other server did not respond in time: try again");
  }
  for (std::string* error : {response.mutable_error(), response.mutable_push()->mutable_error()}) {
    if (error->size() > 1'000 || !gateway::is_utf8(*error)) *error = "the other server sent an invalid response";
  }
  if (response.push().error().empty()) response.mutable_push()->clear_error();
  co_return response;
}

Task<ExternalResponse> external(Call& call, const ExternalRequest& request) {
  ExternalResponse response = co_await try_external(call, request);
  if (response.code() != 0) co_await call.fail(static_cast<client::Code>(response.code()), response.error());
  co_return response;
}

Task<> require_sso(Call& call) {
  const bool is_configured = !call.policy().sso_issuer.empty();
  if (!is_configured)
    co_await call.fail(client::FAILED_PRECONDITION,
                       "this server has no single sign-on: the operator can set oidc.issuer");
}

Task<> check_size(Call& call, const char* name, const std::string& value, std::size_t bytes_max) {
  const std::size_t size = value.size();
  if (size > bytes_max)
    co_await call.invalid(absl::StrCat(name, " has ", size, " bytes, but the limit is ", bytes_max, ": shorten it"));
}

// Hexadecimal, so that a token never starts with "-" and a double click selects all of it.
void make_link(const Call& call, const char* kind, const std::string& bytes, std::int64_t expires_ms, Link& link) {
  CHASQUI_ASSERT(bytes.size() >= 24, "a link has an ID of at least 8 bytes and a secret of 16");
  link.set_token(absl::BytesToHexString(bytes));
  link.set_url(absl::StrCat(call.input.base_url, "/#", kind, "=", link.token()));
  link.set_expires_ms(expires_ms);
}

std::string link_bytes(std::string pasted) {
  pasted.erase(0, pasted.rfind('=') + 1);
  std::erase_if(pasted, [](unsigned char c) { return !absl::ascii_isalnum(c); });
  const bool is_hex = pasted.size() % 2 == 0 && std::ranges::all_of(pasted, absl::ascii_isxdigit);
  return is_hex ? absl::HexStringToBytes(pasted) : std::string();
}

std::string origin_of(const std::string& url) {
  return url.substr(0, url.find_first_of("/?#", std::string_view("https://").size()));
}

std::string secret_hash(std::string_view secret) {
  return std::string(view(blake2b_256(secret)));
}

Task<> charge_setting(Call& call, std::uint64_t picture_bytes) {
  return call.enforce(call.context.request_rates.take_setting(call.now().mono, call.requester(), picture_bytes));
}

}  // namespace chasqui::api
