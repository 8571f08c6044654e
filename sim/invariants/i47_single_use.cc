#include "sim/invariants/i47_single_use.h"

#include <algorithm>

namespace chasqui::sim {

void SingleUse::requested(const ApiExchange& exchange) {
  if (exchange.is<api::RegisterRequest>() && exchange.needs_invitation) {
    const std::string& token = exchange.asked<api::RegisterRequest>().invitation();
    registering_[exchange.target] = revoked_.contains(token) ? "" : token;
  }
  if (exchange.is<api::LoginRequest>() && used_codes_.contains(exchange.target)) needs_code_.insert(exchange.number);
}

// Accounts count when they are committed, because the response may be lost.
void SingleUse::committed(const LoggedCommand& command, const EntryCommitted&) {
  if (const auto* account = std::get_if<LoggedAccount>(&command)) {
    if (const auto registration = registering_.extract(account->handle)) {
      require(--uses_left_[registration.mapped()] >= 0, account->handle,
              "registered with an invitation that is missing, revoked or used up");
    }
  }
  if (!std::holds_alternative<LoggedTransaction>(command)) return;
  const log::AccountChange& change = change_in(command);
  const std::string& identity = change.create().security().identity();
  if (identity.empty()) return;
  created_by_sso_.emplace(change.user());
  const auto has_it = [&](const auto& account) { return account.second.security.identity() == identity; };
  require(std::ranges::count_if(accounts_.all(), has_it) <= 1, change.create().handle(),
          "is a second account of one identity");
}

void SingleUse::responded(const ApiExchange& exchange) {
  const bool needed_code = needs_code_.erase(exchange.number) > 0;
  if (!exchange.ok()) return;
  if (needed_code) check_code(exchange, exchange.asked<api::LoginRequest>().totp());
  if (exchange.operation == Operation::confirm_totp)
    check_code(exchange, exchange.asked<api::ConfirmTotpRequest>().code());
  if (exchange.operation == Operation::sso_login) check_identity(exchange);
  if (exchange.operation == Operation::revoke_invitation)
    revoked_.insert(tokens_[exchange.asked<api::IdRequest>().id()]);
  if (exchange.operation == Operation::reset_password) {
    require(used_links_.insert(exchange.asked<api::ResetPasswordRequest>().token()).second, exchange,
            "succeeded with a used link");
  }
  if (exchange.operation == Operation::create_invitation) {
    const auto& invitation = exchange.result<api::Invitation>();
    tokens_[invitation.id()] = invitation.link().token();
    uses_left_[invitation.link().token()] = exchange.asked<api::CreateInvitationRequest>().max_uses();
  }
}

void SingleUse::check_code(const ApiExchange& exchange, const std::string& code) {
  const bool is_new = used_codes_[exchange.target].insert(code).second;
  const bool may_recur = has_clock_jumped_ && code.size() == 6;  // a clock that goes back repeats its time steps
  require(!code.empty() && (is_new || may_recur), exchange, "succeeded without an unused TOTP code");
}

void SingleUse::check_identity(const ApiExchange& exchange) {
  const UserId user(exchange.result<api::Login>().user());
  const bool is_own = subjects_.try_emplace(user, exchange.target).first->second == exchange.target;
  require(is_own && created_by_sso_.contains(user), exchange, "logged in to someone else's account");
  const auto is_live = [&](const auto& known) {
    return known.second == exchange.target && accounts_.find(known.first) != nullptr;
  };
  require(std::ranges::count_if(subjects_, is_live) <= 1, exchange, "logged in to a second account of its identity");
}

}  // namespace chasqui::sim
