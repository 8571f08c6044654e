#include "sim/invariants/i62_embedded.h"

#include <algorithm>

namespace chasqui::sim {

UserId EmbeddedLogins::confined_application_of(UserId guest) const {
  const UserId application = names_.contains(guest) ? names_.at(guest).first : UserId();
  const AccountsModel::Account* bot = accounts_.find(application);
  return bot != nullptr && bot->security.application_mode() == state::MODE_CONFINED ? application : UserId();
}

// The workload never opens an application again.
void EmbeddedLogins::check_lookup(const ApiExchange& exchange, bool was_confined) {
  const UserId application = confined_application_of(exchange.caller());
  for (const auto& [user, account] : accounts_.all()) {
    const bool is_hidden = application && user != application && user != exchange.caller();
    if (account.handle != exchange.asked<api::UserRequest>().user() || (is_hidden && !was_confined)) continue;
    const bool has_existed = names_.contains(user) || user == application;
    require(is_hidden ? !exchange.ok() : exchange.code != client::NOT_FOUND || !has_existed, exchange,
            is_hidden ? "showed an outsider to a confined guest" : "hid a user whom the guest may know of");
  }
}

void EmbeddedLogins::requested(const ApiExchange& exchange) {
  if (confined_application_of(exchange.caller())) confined_.insert(exchange.number);
  if (exchange.operation == Operation::log_in_embedded)
    requested_ids_[exchange.caller()].insert(exchange.asked<api::EmbeddedLoginRequest>().external_id());
  const auto issuer = exchange.token ? issuers_.find(exchange.token->secret_hash) : issuers_.end();
  if (issuer != issuers_.end() && !accounts_.stands(issuer->second.user, issuer->second.device))
    too_late_.insert(exchange.number);
}

void EmbeddedLogins::responded(const ApiExchange& exchange) {
  const bool was_confined = confined_.erase(exchange.number) > 0;
  if (exchange.operation == Operation::get_profile && names_.contains(exchange.caller()))
    check_lookup(exchange, was_confined);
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
