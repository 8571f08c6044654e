// What administrators do to users and bots.
#include "sim/api/workload.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

void ApiWorkload::create_bot() {
  ApiExchange exchange = as_administrator(new_handle("bot"));
  exchange.prepare<api::CreateBotRequest>(Operation::create_bot).set_handle(exchange.target);
  clients_.call(exchange, [this](const ApiExchange& done) {
    Account& bot = remember(done.result<api::Account>().id(), done.target, true);
    create_token(bot);
    set_webhook(bot, true);
  });
}

void ApiWorkload::create_token(Account& bot) {
  ApiExchange exchange = as_administrator(bot.handle);
  auto& request = about_user<api::CreateTokenRequest>(exchange, Operation::create_token);
  for (const char* scope : {"messages:read", "messages:write", "groups", "profiles", "admin"}) {
    if (dice_.chance(700'000)) request.add_scopes(scope);
  }
  clients_.call(exchange, [&bot](const ApiExchange& done) {
    bot.tokens.push_back(proof_of_token(bot.id, done.result<api::Token>()));
  });
}

void ApiWorkload::create_hook() {
  Account& bot = any_account(true);
  ApiExchange exchange = as_administrator(bot.handle);
  exchange.conversation = any_conversation(bot.id);
  about_user<api::CreateHookRequest>(exchange, Operation::create_hook).set_to(exchange.conversation.hex());
  clients_.call(exchange, [this, &bot](const ApiExchange& done) {
    ApiExchange post;
    post.token = proof_of_token(bot.id, done.result<api::Token>());
    post.conversation = done.conversation;
    bot.tokens.insert(bot.tokens.begin(), *post.token);  // to be revoked, and to be tried on other routes
    for (int i = 0; i < 2; ++i) {
      set_new_key(post);
      post.text = unique("alert");
      post.prepare<api::HookRequest>(Operation::post_hook).set_text(post.text);
      call_later(post);
    }
  });
}

void ApiWorkload::set_webhook(const Account& bot, bool is_on) {
  ApiExchange exchange = as_administrator(bot.handle);
  if (is_on) {
    about_user<api::SetWebhookRequest>(exchange, Operation::set_webhook).set_url("https://hooks.example/" + bot.handle);
  } else {
    about_user<api::UserRequest>(exchange, Operation::delete_webhook);
  }
  clients_.call(exchange);
}

void ApiWorkload::try_old_access(Account& account) {
  ApiExchange exchange = as_user(account.id);
  exchange.prepare<api::Empty>(Operation::get_me);
  if (exchange.token) clients_.call(exchange);
  if (!account.passwords.empty()) log_in(account);
}

void ApiWorkload::suspend() {
  suspend_account(any_of(accounts_));
}

void ApiWorkload::suspend_account(Account& account) {
  ApiExchange exchange = as_administrator(account.handle);
  about_user<api::SuspendRequest>(exchange, Operation::suspend_user);
  try_old_access(account);
  clients_.call(exchange, [this, &account](const ApiExchange&) { try_old_access(account); });
  about_user<api::UserRequest>(exchange, Operation::restore_user);
  if (dice_.chance(700'000)) call_later(exchange);
}

// Malicious users have WebSocket sessions, and no checker expects messages to reach them. I19 watches the sessions.
void ApiWorkload::suspend_connected_user() {
  if (world_.hostiles.size() == 0) return;
  Hostile& hostile = *any_of(world_.hostiles);
  if (!hostile.device.has_account) return;
  ApiExchange exchange = as_administrator(hostile.device.credentials.handle);
  about_user<api::SuspendRequest>(exchange, Operation::suspend_user);
  clients_.call(exchange, [this, &hostile, device = hostile.device.credentials.device](const ApiExchange& done) {
    std::vector<Fact> facts;
    world_.nodes.taps().front().revoked(hostile.scene.user, device, facts);
    see_all(facts);
    ApiExchange restoration = as_administrator(done.target);
    about_user<api::UserRequest>(restoration, Operation::restore_user);
    clients_.call(restoration, [this, &hostile](const ApiExchange&) { world_.hostiles.join_anew(hostile); });
  });
}

void ApiWorkload::revoke() {
  const Account& account = any_account(dice_.chance(500'000));
  ApiExchange probe = as_user(account.id);
  if (!probe.token) return;
  probe.prepare<api::Empty>(Operation::get_me);
  ApiExchange exchange = as_administrator(account.handle);
  about_user<api::DeviceRequest>(exchange, Operation::revoke_device)
      .set_device(static_cast<std::uint32_t>(probe.token->device.value()));
  clients_.call(exchange, [this, probe](const ApiExchange&) { clients_.call(probe); });
}

void ApiWorkload::set_role() {
  const Account& account = any_account(false);
  ApiExchange probe = as_user(account.id);
  probe.prepare<api::Empty>(Operation::get_retention);
  ApiExchange exchange = as_administrator(account.handle);
  about_user<api::SetAdminRequest>(exchange, Operation::set_admin).set_is_admin(dice_.chance(500'000));
  clients_.call(exchange, [this, probe](const ApiExchange&) { clients_.call(probe); });
}

void ApiWorkload::delete_user() {
  Account& account = any_of(accounts_);
  ApiExchange exchange = as_administrator(account.handle);
  about_user<api::UserRequest>(exchange, Operation::delete_user);
  write_to_leaver(account, exchange, [this, &account](const ApiExchange&) { try_old_access(account); });
}

void ApiWorkload::list() {
  ApiExchange exchange = as_administrator("");
  if (dice_.chance(600'000)) {
    exchange.prepare<api::ListAuditRequest>(Operation::list_audit)
        .set_limit(static_cast<std::uint32_t>(dice_.roll(1, 60)));
  } else {
    exchange.prepare<api::ListUsersRequest>(Operation::list_users).set_q("staff");
  }
  clients_.call(exchange);
}

}  // namespace chasqui::sim
