#include "sim/invariants/i62_embedded.h"

#include <algorithm>

namespace chasqui::sim {

void EmbeddedLogins::requested(const ApiExchange& exchange) {
  if (exchange.operation == Operation::log_in_embedded)
    requested_ids_[exchange.caller()].insert(exchange.asked<api::EmbeddedLoginRequest>().external_id());
  const auto issuer = exchange.token ? issuers_.find(exchange.token->secret_hash) : issuers_.end();
  if (issuer != issuers_.end() && !accounts_.stands(issuer->second.user, issuer->second.device))
    too_late_.insert(exchange.number);
}

void EmbeddedLogins::responded(const ApiExchange& exchange) {
  if (too_late_.erase(exchange.number) > 0)
    require(!exchange.ok(), exchange, "succeeded on a login whose application's token had been revoked");
  if (exchange.operation != Operation::log_in_embedded || !exchange.token) return;
  require(exchange.reason != client::ErrorDetails::DEVICE_LIMIT, exchange, "failed at the device limit");
  if (!exchange.ok()) return;
  const auto& login = exchange.result<api::EmbeddedLogin>();
  const UserId user(login.user());
  issuers_[proof_of_embedded_login(login).secret_hash] = *exchange.token;
  const std::pair name(exchange.caller(), exchange.asked<api::EmbeddedLoginRequest>().external_id());
  const AccountsModel::Account* account = accounts_.find(user);  // null if it has been deleted since
  require(names_.try_emplace(user, name).first->second == name &&
              (account == nullptr || UserId(account->security.application()) == exchange.caller()),
          exchange, "logged in to someone else's account");
  const auto is_live = [&](const auto& known) {
    return known.second == name && accounts_.find(known.first) != nullptr;
  };
  require(std::ranges::count_if(names_, is_live) <= 1, exchange, "logged in to a second account of its ID");
  const auto is_own = [&](const auto& one) { return UserId(one.second.security.application()) == exchange.caller(); };
  require(std::ranges::count_if(accounts_.all(), is_own) <= std::ssize(requested_ids_[exchange.caller()]), exchange,
          "left its application with more accounts than IDs");
}

}  // namespace chasqui::sim
