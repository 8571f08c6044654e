#include "sim/invariants/i46_access.h"

#include <algorithm>

namespace chasqui::sim {
namespace {

// Derived from the path and the method, so that a wrong access column in the route table is detected.
std::string scope_by_path(const api::Route& route) {
  if (route.path.starts_with("/v1/admin/")) return "admin";
  if (route.path.starts_with("/v1/embedded/users")) return "guests";
  if (route.path.starts_with("/v1/embedded/")) return "embed";
  if (route.path.starts_with("/v1/hooks/")) return "hook";
  if (route.path == "/v1/events") return "messages:read";
  if (route.path.starts_with("/v1/scim/")) return "scim";
  if (route.path.starts_with("/v1/groups")) return "groups";
  if (route.path.ends_with("/stream")) return "messages:write";
  if (route.path.find("/messages") != std::string_view::npos)
    return route.method == "GET" ? "messages:read" : "messages:write";
  return route.path == "/v1/me" ? "profiles" : "not for bots";
}

bool carries_out(const log::AccountChange& change, const ApiExchange& exchange) {
  using enum api::Operation;
  if (exchange.operation == suspend_user) return change.set_suspended();
  if (exchange.operation == delete_user) return change.has_delete_account();
  if (exchange.operation == reset_password) return change.redeem_reset().credential() == exchange.password;
  if (exchange.operation == create_token)
    return std::ranges::is_permutation(change.add_token().scopes(), exchange.asked<api::CreateTokenRequest>().scopes());
  return change.has_set_admin() && change.set_admin() == exchange.asked<api::SetAdminRequest>().is_admin();
}

}  // namespace

bool ApiAccess::is_allowed(const ApiExchange& exchange) const {
  if (exchange.is<api::LoginRequest>()) {
    const AccountsModel::Account* account = accounts_.find(accounts_.owner_of(exchange.target));
    return account != nullptr && !account->security.is_suspended() && account->credential == exchange.password;
  }
  const bool is_anonymous = !exchange.operation || exchange.operation == Operation::sso_login ||
                            exchange.operation == Operation::reset_password;
  if (is_anonymous || exchange.is_operator) return true;
  const DeviceProof token = exchange.token.value_or(DeviceProof());
  if (!accounts_.stands(token.user, token.device) ||
      !accounts_.is_secret_of(token.user, token.device, token.secret_hash))
    return false;
  const AccountsModel::Account& account = *accounts_.find(token.user);
  const AccountsModel::Device& device = account.devices.at(token.device);
  if (device.link_expires_ms != 0) return false;
  const std::string scope = scope_by_path(api::route_of(*exchange.operation));
  if (!account.security.is_bot())
    return scope == "admin" ? account.security.is_admin()
                            : scope != "hook" && scope != "embed" && scope != "guests" && scope != "scim";
  return exchange.operation == Operation::get_me ? device.hook_conversation.empty()
                                                 : std::ranges::count(device.scopes, scope) > 0;
}

bool ApiAccess::ends_with_issuer(const DeviceProof& token) const {
  if (!accounts_.stands(token.user, token.device)) return false;
  const AccountsModel::Device& device = accounts_.find(token.user)->devices.at(token.device);
  return std::ranges::count(device.scopes, "admin") > 0 || device.expires_ms != 0;
}

void ApiAccess::requested(const ApiExchange& exchange) {
  const AccountsModel::Account* target = accounts_.find(accounts_.owner_of(exchange.target));
  const bool allowed = is_allowed(exchange);
  open_[exchange.number] = {exchange, target != nullptr ? target->logged_in() : std::vector<DeviceId>(), allowed,
                            !allowed};
}

void ApiAccess::committed(const LoggedCommand& command, const EntryCommitted&) {
  if (!std::holds_alternative<LoggedTransaction>(command) && !std::holds_alternative<LoggedAccount>(command)) return;
  const log::AccountChange& change = change_in(command);
  for (auto& [number, open] : open_) {
    (is_allowed(open.exchange) ? open.was_allowed : open.was_denied) = true;
    if (UserId(change.user()) == accounts_.owner_of(open.exchange.target) && carries_out(change, open.exchange))
      open.is_committed = true;
  }
}

void ApiAccess::responded(const ApiExchange& exchange) {
  const auto found = open_.extract(exchange.number);
  const Open& open = found.mapped();
  // An admin token and an embedded login also end with their issuers, which I56 and I62 check.
  if (exchange.token && ((exchange.code == client::UNAUTHENTICATED && !ends_with_issuer(*exchange.token)) ||
                         exchange.reason == client::ErrorDetails::MISSING_SCOPE)) {
    require(open.was_denied, exchange, "was refused although its token was valid");
  }
  if (!exchange.ok()) return;
  require(open.was_allowed, exchange, "succeeded without a valid token, scope, role or password");
  check_effect(open, exchange);
  for (const api::Event& event : exchange.result<api::EventPage>().items()) {
    require(model_.sees(exchange.conversation, exchange.caller(), Seq(event.seq())), exchange,
            "returned an event that the caller may not read");
  }
  // The model gives no device to a login that a suspension or a new password has overtaken.
  const auto& login = exchange.result<api::Login>();
  if (const AccountsModel::Account* account = accounts_.find(UserId(login.user()))) {
    require(account->devices.contains(DeviceId(login.device())), exchange,
            "logged in although the account does not allow it");
  }
}

void ApiAccess::check_effect(const Open& open, const ApiExchange& exchange) {
  using enum api::Operation;
  const auto works = [&](DeviceId device) { return accounts_.stands(accounts_.owner_of(exchange.target), device); };
  const bool ends_all =
      exchange.operation == suspend_user || exchange.operation == delete_user || exchange.operation == reset_password;
  if (ends_all || exchange.operation == set_admin || exchange.operation == create_token)
    require(open.is_committed, exchange, "was acknowledged but is not committed");
  if (ends_all) require(std::ranges::none_of(open.old_devices, works), exchange, "left a token valid");
  if (exchange.operation == revoke_device)
    require(!works(DeviceId(exchange.asked<api::DeviceRequest>().device())), exchange, "left the token valid");
}

}  // namespace chasqui::sim
