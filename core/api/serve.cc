// Authenticates and authorizes a request by its row of the route table, then parses it and calls its handler.
#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/api/chat/replay.h"
#include "core/api/confinement.h"
#include "core/api/entry_points.h"
#include "core/api/field_limits.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/address.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

// Counts a request once, however many checks it fails.
Task<> charge_address(Call& call) {
  if (call.input.is_operator || call.input.part == ApiCall::Part::Body || std::exchange(call.is_counted, true))
    co_return;
  const std::optional<shard::Refused> refused = call.context.senders.count(call.now().mono, call.input.address);
  if (!refused) co_return;
  call.is_stranger = true;
  co_await call.fail_at_limit(LimitId::api_token_burst, refused->message, refused->retry_after_ms);
}

bool is_single_sign_on(Operation operation) {
  return operation == Operation::start_sso || operation == Operation::sso_callback || operation == Operation::sso_login;
}

// A whole office signs on from one address. Older versions applied the general limit, which an operator may have
// raised.
Task<> charge_single_sign_on(Call& call) {
  if (call.input.is_operator) co_return;
  const Limits& limits = call.limits();
  const auto rate = gateway::Rate::per_token_ms(limits.sso_address_burst, limits.sso_address_refill_ms)
                        .at_least(gateway::Rate::per_token_ms(limits.api_token_burst, limits.api_token_refill_ms));
  co_await call.charge_per_address(LimitId::sso_address_burst, rate, "single sign-on requests from this IP address");
}

Task<> charge_token(Call& call, const Route& route) {
  // An identity provider or an import sends a whole directory in one go.
  const bool imports = route.operation == Operation::create_user &&
                       (call.caller.row.security().is_admin() || shard::has_scope(call.token, shard::admin_scope));
  if (imports || (route.access == Access::Scim && shard::has_scope(call.token, shard::scim_scope))) {
    const auto bulk = gateway::Rate::per_token_ms(call.limits().scim_token_burst, call.limits().scim_token_refill_ms);
    return call.charge(LimitId::scim_token_burst, call.token.secret_hash(), bulk,
                       imports ? "accounts created with this token" : "SCIM requests with this token");
  }
  // Partial text has a bucket of its own, so that it cannot use up the request that sends the finished answer.
  if (call.is_bot() && route.operation == Operation::stream_text) {
    const auto updates =
        gateway::Rate::per_token_ms(call.limits().partial_token_burst, call.limits().partial_token_refill_ms);
    return call.charge(LimitId::partial_token_burst, call.token.secret_hash(), updates,
                       "updates of partial text with this token");
  }
  const auto rate = gateway::Rate::per_token_ms(call.limits().api_token_burst, call.limits().api_token_refill_ms);
  return call.charge(LimitId::api_token_burst, call.token.secret_hash(), rate, "requests with this token");
}

shard::Refused no_valid_token(const Call& call, const Route& route) {
  const char* why = "the token is invalid or has been revoked: log in again, or create a new bot token";
  if (!call.input.token) {
    why = route.access == Access::Hook
              ? "the webhook's token is malformed: copy the whole URL"
              : "missing or malformed credentials: send Authorization: Bearer USER.DEVICE.SECRET";
  }
  return {client::UNAUTHENTICATED, why, {}};
}

// Shows administrators which tokens are in use, to the hour.
Task<> touch_token(Call& call, const DeviceProof& proof) {
  Query query(shard_of(proof.user, call.shards()));
  log::TouchDevice& touch = *query.body.mutable_command()->mutable_touch_device();
  touch.set_user(proof.user.value());
  touch.set_device(static_cast<std::uint32_t>(proof.device.value()));
  touch.set_network(network_of(call.input.address));
  co_await call.try_ask(std::move(query));
}

Task<> check_token_issuer(Call& call) {
  const bool is_in_force = co_await apply_token_issuer(call);
  if (!is_in_force) co_await call.fail(shard::token_ended(call.token));
}

// Every request reads the token from its shard's leader, so a revocation takes effect when it commits.
Task<> authenticate(Call& call, const Route& route) {
  const DeviceProof proof = call.input.token.value_or(DeviceProof());
  if (is_valid(proof.user) && proof.device.value() <= std::numeric_limits<std::uint32_t>::max()) {
    Query query(shard_of(proof.user, call.shards()));
    query.body.mutable_get()->add_keys(keys::device(query.shard, proof.user, proof.device));
    query.body.mutable_get()->add_keys(keys::account(query.shard, proof.user));
    const Result found = co_await call.ask(std::move(query));
    if (found.rows.rows_size() == 2 && call.token.ParseFromString(found.rows.rows(0).value()) &&
        equal_in_constant_time(call.token.secret_hash(), proof.secret_hash)) {
      call.caller = {proof.user, decode<state::Account>(found.rows.rows(1).value())};
      call.context.senders.set_valid(proof, true);
      if (call.input.part != ApiCall::Part::Body) co_await charge_token(call, route);
      if (shard::ends_with_issuer(call.token)) co_await check_token_issuer(call);
      if (call.now().wall.ms - call.token.last_seen_ms() > 3'660'000) co_await touch_token(call, proof);
      co_return;
    }
  }
  call.context.senders.set_valid(proof, false);
  co_await reject_stranger(call, no_valid_token(call, route));
}

std::optional<shard::Refused> refuse_access(const Call& call, const Route& route) {
  const Access access = route.access;
  CHASQUI_ASSERT(call.caller.id, "access is decided after authentication");
  const auto denied = [](const char* why) { return shard::Refused{client::PERMISSION_DENIED, why, {}}; };
  const bool is_hook = !call.token.hook_conversation().empty();
  if (access == Access::AnyToken && call.is_bot() && !is_hook) return std::nullopt;
  const shard::TokenUse use{.scope = scope_of(access),
                            .precedes_totp = access == Access::AnyToken || access == Access::TotpSetup,
                            .lasts_like_pushes = route.operation == Operation::log_out};
  if (auto refused = shard::refuse_token(call.token, call.caller.row, use, call.policy(), call.now().wall))
    return refused;
  if (call.confined_to && !confinement::decide({call.caller.id, call.confined_to}, route.operation).is_listed)
    return confinement::denial();
  if (access == Access::Hook && !is_hook)
    return denied("this token does not belong to an incoming webhook: create one for a bot");
  if (access == Access::Scim && !call.is_bot())
    return denied("a person's login is not valid for SCIM: create a bot token with the scope scim");
  if (access == Access::Embed && !call.is_bot())
    return denied("only an application can log in its users: use a bot token with the embed scope");
  if (access == Access::Guests && !call.is_bot())
    return denied("only an application can manage its users: use a bot token with the guests scope");
  if (access == Access::Operator)
    return denied("this route is available only through the admin socket: run the command on a server");
  if (access == Access::Admin && !call.is_bot() && !call.caller.row.security().is_admin()) {
    return denied("this route requires the administrator role: ask an administrator to grant it");
  }
  return std::nullopt;
}

Task<> handler_of(Call& call, Operation operation) {
  switch (operation) {
#define CHASQUI_API_ROUTE(name, method, path, access, Request, Response, ...) \
  case Operation::name:                                                       \
    return name(call, static_cast<const api::Request&>(*call.input.request),  \
                static_cast<api::Response&>(*call.response));
    CHASQUI_API_ROUTES(CHASQUI_API_ROUTE)
#undef CHASQUI_API_ROUTE
#define CHASQUI_API_ROUTE(name, ...) case Operation::name:
    CHASQUI_CLUSTER_ROUTES(CHASQUI_API_ROUTE)
#undef CHASQUI_API_ROUTE
    return refuse_cluster_operation(call);
  }
  return {};
}

Task<> authorize(Call& call, const Route& route) {
  if (!route.needs_token()) {
    // Such a route has no large bodies, so the owner is about to reject a request of which it passes only the headers.
    call.is_stranger = call.input.part == ApiCall::Part::Headers;
    // A well-formed login has limits of its own, which invalid tokens do not use up.
    if (is_single_sign_on(route.operation) && !call.is_stranger) {
      co_await charge_single_sign_on(call);
    } else if (!route.is_account_route() || call.is_stranger) {
      co_await charge_address(call);
    }
  } else if (!call.input.is_operator) {
    co_await authenticate(call, route);
    const std::optional<shard::Refused> refused = refuse_access(call, route);
    if (refused) co_await call.fail(*refused);
  } else if (route.access != Access::Admin && route.access != Access::Operator) {
    co_await call.fail(client::PERMISSION_DENIED, "this route acts as a user: call it over HTTP with a token");
  }
  CHASQUI_ASSERT(!route.needs_token() || call.input.is_operator != bool{call.caller.id},
                 "a protected handler runs for either a user or the operator");
}

Task<> parse_body(Call& call) {
  auto parsed = call.input.body->parse();
  if (parsed.ok()) {
    call.input.request = *std::move(parsed);
    co_return;
  }
  const shard::Refused malformed{client::INVALID_ARGUMENT, std::string(parsed.status().message()), {}};
  if (call.caller.id) co_await call.fail(malformed);  // it has been counted against the token
  co_await reject_stranger(call, malformed);
}

}  // namespace

Task<> reject_stranger(Call& call, const shard::Refused& why) {
  call.is_stranger = true;
  co_await charge_address(call);
  co_await call.fail(why);
}

Task<> serve(Call& call) {
  constexpr const char* unsupported = "this server does not support this request";
  if (call.input.operation >= routes().size()) co_await call.fail(client::UNIMPLEMENTED, unsupported);
  const Route* route = &routes()[call.input.operation];
  co_await authorize(call, *route);
  if (call.input.part == ApiCall::Part::Headers) co_return;
  if (call.input.body) co_await parse_body(call);
  if (!call.input.request || call.input.request->GetDescriptor() != route->request->GetDescriptor())
    co_await call.fail(client::UNIMPLEMENTED, unsupported);
  const absl::Status within_limits = check_fields(*call.input.request, call.limits());
  if (!within_limits.ok()) co_await call.fail(within_limits);
  call.response.reset(route->response->New());
  CHASQUI_ASSERT(static_cast<std::size_t>(route->operation) == call.input.operation,
                 "the route table is in the order of the operations");
  if (route->appends_event() && call.caller.id && !call.input.idempotency_key.empty())
    call.recovery = replay_first_response;
  co_await handler_of(call, route->operation);
  if (!route->appends_event()) co_await fill_handles(call, *call.response);
}

}  // namespace chasqui::api
