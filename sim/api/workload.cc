#include "sim/api/workload.h"

#include <array>

#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

void ApiWorkload::start(const Item& item) {
  dice_ = Dice(plan_.seed, Concern::ApiActions, item.object);
  if (item.kind == ItemKind::Retention) {
    ApiExchange exchange;
    exchange.is_operator = true;
    auto& request = exchange.prepare<api::Retention>(Operation::set_retention);
    request.set_period_s(static_cast<std::uint32_t>(item.size));
    request.set_confirm_short_period(true);
    return clients_.call(exchange);
  }
  const bool lacks_accounts = accounts_.size() < 4 && (last_unique_ < 16 || dice_.chance(100'000));
  if (lacks_accounts) return dice_.chance(500'000) ? create_user() : create_bot();
  if (accounts_.empty()) return;
  struct Action {
    std::uint64_t percent;
    void (ApiWorkload::*run)();
  };
  static constexpr Action actions[] = {{30, &ApiWorkload::send},          {5, &ApiWorkload::change_message},
                                       {4, &ApiWorkload::create_group},   {6, &ApiWorkload::change_members},
                                       {4, &ApiWorkload::read_history},   {2, &ApiWorkload::rename},
                                       {6, &ApiWorkload::report},         {1, &ApiWorkload::create_user},
                                       {2, &ApiWorkload::invite},         {3, &ApiWorkload::sign_on},
                                       {3, &ApiWorkload::reset_password}, {2, &ApiWorkload::set_up_totp},
                                       {1, &ApiWorkload::create_bot},     {2, &ApiWorkload::create_hook},
                                       {3, &ApiWorkload::suspend},        {1, &ApiWorkload::suspend_connected_user},
                                       {3, &ApiWorkload::revoke},         {3, &ApiWorkload::set_role},
                                       {2, &ApiWorkload::delete_user},    {4, &ApiWorkload::list}};
  std::uint64_t choice = dice_.roll(0, 99);
  for (const Action& action : actions) {
    if (choice < action.percent) return (this->*action.run)();
    choice -= action.percent;
  }
  Account& account = any_account(dice_.chance(400'000));
  if (!account.is_bot) return log_in(account);
  if (dice_.chance(700'000)) return create_token(account);
  set_webhook(account, dice_.chance(700'000));
}

// The last letter keeps a handle distinct from those that single sign-on derives by appending a number.
std::string ApiWorkload::unique(const char* prefix) {
  return absl::StrCat(prefix, ".", ++last_unique_, "x");
}

std::string ApiWorkload::unique_in(const std::string& scope, const char* prefix) {
  return absl::StrCat(prefix, ".", ++last_in_scope_[{scope, prefix}]);
}

// The key that creates a group also counts as used in that group, so it has a prefix of its own.
void ApiWorkload::set_new_key(ApiExchange& exchange) {
  const bool creates_group = exchange.conversation == ConversationId();
  exchange.idempotency_key = unique_in(absl::StrCat(exchange.caller().value(), " ", exchange.conversation.hex()),
                                       creates_group ? "creation" : "key");
}

std::string ApiWorkload::new_handle(const char* prefix) {
  if (last_handle_.empty() || dice_.chance(850'000)) last_handle_ = unique(prefix);
  return last_handle_;
}

std::string ApiWorkload::any_name() {
  static constexpr std::array names{"Ana Quispe", "Ana Mamani", "Beto Quispe", "ana quispe", "Staff"};
  return any_of(names);
}

ApiWorkload::Account& ApiWorkload::any_account(bool prefers_bot) {
  for (int tries = 0;; ++tries) {
    Account& account = any_of(accounts_);
    if (tries == 8 || (account.is_bot == prefers_bot && model().accounts().find(account.id) != nullptr)) return account;
  }
}

UserId ApiWorkload::any_user() {
  const UserId person = any_of(world_.people);
  if (person && dice_.chance(450'000)) return person;
  return dice_.chance(400'000) ? any_account(true).id : any_of(accounts_).id;
}

ApiExchange ApiWorkload::as_user(UserId user) {
  ApiExchange exchange;
  const auto account = std::ranges::find(accounts_, user, &Account::id);
  if (account != accounts_.end() && !account->tokens.empty()) exchange.token = usually_last(account->tokens);
  for (const auto& device : world_.devices) {
    if (device->has_account && device->credentials.user == user) return exchange_of(*device);
  }
  return exchange;
}

// The operator, an administrator, or someone who probably has no such right.
ApiExchange ApiWorkload::as_administrator(const std::string& target) {
  std::vector<UserId> administrators;
  for (const auto& [user, account] : model().accounts().all()) {
    if (account.security.is_admin()) administrators.push_back(user);
  }
  ApiExchange exchange;
  if (!administrators.empty() && dice_.chance(500'000)) exchange = as_user(any_of(administrators));
  if (!accounts_.empty() && dice_.chance(120'000)) exchange = as_user(any_user());
  exchange.is_operator = !exchange.token;
  exchange.target = target;
  return exchange;
}

void ApiWorkload::call_later(const ApiExchange& exchange) {
  world_.http_api.after(dice_.log_roll(100, 20'000), [this, exchange] { clients_.call(exchange); });
}

}  // namespace chasqui::sim
