#include "sim/api/embedded_workload.h"

#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

ApiExchange operator_request_about(const std::string& handle) {
  ApiExchange exchange;
  exchange.is_operator = true;
  exchange.target = handle;
  return exchange;
}

}  // namespace

void EmbeddedWorkload::start(const Item& item) {
  Dice dice(plan_.seed, Concern::GrantActions, std::uint64_t{1} << 32 | item.object);
  if (!dice.chance(333'333)) return;
  const std::string handle = absl::StrCat("shop.", applications_.size(), "e");
  Application& application = applications_.emplace_back(Application{dice, handle});
  ApiExchange bot = operator_request_about(handle);
  bot.prepare<api::CreateBotRequest>(api::Operation::create_bot).set_handle(handle);
  clients_.call(bot, [this, &application](const ApiExchange& created) {
    ApiExchange token = operator_request_about(application.handle);
    auto& request = token.prepare<api::CreateTokenRequest>(api::Operation::create_token);
    request.set_user(application.handle);
    request.add_scopes("embed");
    request.set_confine(application.dice.chance(400'000));
    clients_.call(token,
                  [this, &application, id = UserId(created.result<api::Account>().id())](const ApiExchange& done) {
                    application.token = proof_of_token(id, done.result<api::Token>());
                    run_round(application, 4);
                  });
  });
}

// The logins of a round are concurrent, and those of all rounds usually exceed the device limit.
void EmbeddedWorkload::run_round(Application& application, int rounds_left) {
  if (healed()) return;
  for (int i = 0; i < 3; ++i) {
    ApiExchange exchange;
    exchange.token = application.token;
    exchange.prepare<api::EmbeddedLoginRequest>(api::Operation::log_in_embedded)
        .set_external_id(application.dice.chance(850'000) ? "customer-1" : "customer-2");
    clients_.call(exchange, [&application](const ApiExchange& done) {
      application.logins.push_back(done.result<api::EmbeddedLogin>());
    });
  }
  if (!application.logins.empty()) disturb(application);
  if (!application.logins.empty()) look_around(application);
  if (rounds_left == 0) return;
  world_.http_api.after(application.dice.log_roll(50, 2'000),
                        [this, &application, rounds_left] { run_round(application, rounds_left - 1); });
}

// These guests have no conversations, so each is an outsider to the others.
void EmbeddedWorkload::look_around(Application& application) {
  if (application.dice.chance(200'000)) {
    ApiExchange change = operator_request_about(application.handle);
    auto& request = change.prepare<api::ConfinementRequest>(api::Operation::set_confinement);
    request.set_user(application.handle);
    request.set_is_confined(true);
    clients_.call(change);
  }
  std::set<std::string> handles{application.handle, applications_.front().handle};
  for (const api::EmbeddedLogin& login : application.logins) handles.insert(login.handle());
  for (const std::string& handle : handles) {
    ApiExchange lookup;
    lookup.token = proof_of_embedded_login(application.logins.back());
    lookup.prepare<api::UserRequest>(api::Operation::get_profile).set_user(handle);
    clients_.call(lookup);
  }
}

void EmbeddedWorkload::disturb(Application& application) {
  const api::EmbeddedLogin& login = application.logins[application.dice.roll(0, application.logins.size() - 1)];
  ApiExchange use;
  use.token = proof_of_embedded_login(login);
  use.prepare<api::Empty>(api::Operation::get_me);
  const std::uint64_t choice = application.dice.roll(0, 7);
  if (choice > 1) return clients_.call(use);
  ApiExchange ending = operator_request_about(choice == 0 ? login.handle() : application.handle);
  if (choice == 0) {
    ending.prepare<api::UserRequest>(api::Operation::delete_user).set_user(ending.target);
  } else {
    auto& request = ending.prepare<api::DeviceRequest>(api::Operation::revoke_device);
    request.set_user(ending.target);
    request.set_device(static_cast<std::uint32_t>(application.token.device.value()));
  }
  clients_.call(ending, [this, use](const ApiExchange&) { clients_.call(use); });
}

}  // namespace chasqui::sim
