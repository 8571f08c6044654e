// The handlers of the routes in routes.h. Each runs after the caller has been authorized.
#pragma once

#include <string>

#include "core/api/call.h"
#include "core/api/routes.h"
#include "proto/api.pb.h"

namespace chasqui::api {

#define CHASQUI_API_ROUTE(name, method, path, access, Request, Response, ...) \
  Task<> name(Call& call, const Request& request, Response& response);  // NOLINT(bugprone-macro-parentheses): types
CHASQUI_API_ROUTES(CHASQUI_API_ROUTE)
#undef CHASQUI_API_ROUTE

// The core has no handlers for the cluster operations, because the node's owner serves them. This fails the call.
Task<> refuse_cluster_operation(Call& call);

// Has the node's owner do something. The second function fails the call if that fails.
Task<ExternalResponse> try_external(Call& call, const ExternalRequest& request);
Task<ExternalResponse> external(Call& call, const ExternalRequest& request);

// Fails the call unless the request's password is the authenticated caller's. Wrong ones are limited (passwords.h).
Task<> verify_password(Call& call);

// Counts a request that is malformed or lacks a valid token against its address, and fails the call with `why`, or with
// RESOURCE_EXHAUSTED if the address has sent too many.
Task<> reject_stranger(Call& call, const shard::Refused& why);

// Counts a change of a setting, and any picture that it stores, against the rate limits of the caller's device.
Task<> charge_setting(Call& call, std::uint64_t picture_bytes = 0);

// Fails the call unless single sign-on is configured.
Task<> require_sso(Call& call);

// Fails the call if `value` is too long. The limits of plain request fields belong in field_limits.cc instead.
Task<> check_size(Call& call, const char* name, const std::string& value, std::size_t bytes_max);

// A link that carries `bytes` in its fragment, where they reach no server log.
void make_link(const Call& call, const char* kind, const std::string& bytes, std::int64_t expires_ms, Link& link);
// The bytes of a pasted token or link; empty if it is malformed.
[[nodiscard]] std::string link_bytes(std::string pasted);
// The scheme, host and port of a URL. The rest may be a secret.
[[nodiscard]] std::string origin_of(const std::string& url);
[[nodiscard]] std::string secret_hash(std::string_view secret);

}  // namespace chasqui::api
