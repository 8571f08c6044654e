#include "sim/api/scim_workload.h"

#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

ApiExchange scim_operator_request(const std::string& handle) {
  ApiExchange exchange;
  exchange.is_operator = true;
  exchange.target = handle;
  return exchange;
}

}  // namespace

void ScimWorkload::start(const Item& item) {
  Dice dice(plan_.seed, Concern::ScimActions, item.object);
  if (!dice.chance(500'000)) return;
  Directory& directory = directories_.emplace_back(Directory{dice, absl::StrCat("scim", directories_.size())});
  ApiExchange creation = scim_operator_request(directory.bot);
  creation.prepare<api::CreateBotRequest>(api::Operation::create_bot).set_handle(directory.bot);
  clients_.call(creation, [this, &directory](const ApiExchange& created) {
    const UserId bot(created.result<api::Account>().id());
    ApiExchange issue = scim_operator_request(directory.bot);
    auto& request = issue.prepare<api::CreateTokenRequest>(api::Operation::create_token);
    request.set_user(directory.bot);
    request.add_scopes("scim");
    clients_.call(issue, [this, &directory, bot](const ApiExchange& done) {
      directory.token = proof_of_token(bot, done.result<api::Token>());
      step(directory, 24);
    });
  });
}

// A step does not wait for the previous one.
void ScimWorkload::step(Directory& directory, int left) {
  if (left == 0 || healed()) return;
  const std::string external_id = absl::StrCat(directory.bot, ".id", directory.dice.roll(1, 2));
  const auto known = directory.people.find(external_id);
  const std::uint64_t choice = directory.dice.roll(0, 99);
  if (choice < 10) {
    log_in(external_id);
  } else if (choice < 25 || known == directory.people.end()) {
    provision(directory, external_id);
  } else if (choice < 70) {
    change(directory, known->second);
  } else {
    administer(directory, external_id, known->second);
  }
  if (directory.dice.chance(600'000)) change_group(directory);
  world_.http_api.after(directory.dice.log_roll(1, 1'000), [this, &directory, left] { step(directory, left - 1); });
}

void ScimWorkload::provision(Directory& directory, const std::string& external_id) {
  ApiExchange exchange;
  exchange.token = directory.token;
  auto& attributes = *exchange.prepare<api::ScimCreateRequest>(api::Operation::create_scim_user).mutable_attributes();
  attributes.set_external_id(external_id);
  attributes.set_user_name(absl::StrCat(directory.bot, ".name", directory.dice.roll(1, 3)));
  attributes.set_active(directory.dice.chance(800'000));
  clients_.call(exchange, [&directory, external_id](const ApiExchange& done) {
    const auto& user = done.result<api::ScimUser>();
    directory.people[external_id] = {absl::StrCat(user.id()), user.handle()};
  });
}

void ScimWorkload::change(Directory& directory, const Person& person) {
  const Directory& other = directories_[directory.dice.roll(0, directories_.size() - 1)];
  ApiExchange exchange;
  exchange.token = other.token.user && directory.dice.chance(200'000) ? other.token : directory.token;
  if (directory.dice.chance(100'000)) {
    exchange.prepare<api::ScimIdRequest>(api::Operation::delete_scim_user).set_id(person.id);
    return clients_.call(exchange);
  }
  auto& request = exchange.prepare<api::ScimUpdateRequest>(api::Operation::patch_scim_user);
  request.set_id(person.id);
  request.mutable_attributes()->set_active(directory.dice.chance(600'000));
  if (directory.dice.chance(400'000))
    request.mutable_attributes()->set_user_name(absl::StrCat(directory.bot, ".name", directory.dice.roll(1, 3)));
  clients_.call(exchange);
}

void ScimWorkload::change_group(Directory& directory) {
  api::ScimGroupChange change;
  change.set_display_name(absl::StrCat("Team ", directory.dice.roll(1, 2)));
  for (const auto& [external_id, person] : directory.people)
    directory.dice.chance(500'000) ? change.add_added(person.id) : change.add_removed(person.id);
  ApiExchange exchange;
  exchange.token = directory.token;
  if (directory.group.empty()) {
    *exchange.prepare<api::ScimGroupCreateRequest>(api::Operation::create_scim_group).mutable_change() = change;
  } else {
    auto& request = exchange.prepare<api::ScimGroupUpdateRequest>(api::Operation::patch_scim_group);
    request.set_id(directory.group);
    *request.mutable_change() = change;
  }
  clients_.call(exchange,
                [&directory](const ApiExchange& done) { directory.group = done.result<api::ScimGroup>().id(); });
}

void ScimWorkload::administer(Directory& directory, const std::string& external_id, const Person& person) {
  ApiExchange exchange = scim_operator_request(person.handle);
  const std::uint64_t choice = directory.dice.roll(0, 9);
  if (choice < 4) {
    exchange.prepare<api::SuspendRequest>(api::Operation::suspend_user).set_user(person.handle);
  } else if (choice < 8) {
    const api::Operation operation = choice < 7 ? api::Operation::restore_user : api::Operation::unassign_scim;
    exchange.prepare<api::UserRequest>(operation).set_user(person.handle);
  } else {
    auto& request = exchange.prepare<api::AssignScimRequest>(api::Operation::assign_scim);
    request.set_user(person.handle);
    request.set_bot(directory.bot);
    request.set_external_id(external_id);
  }
  clients_.call(exchange);
}

// I47 checks that an identity has one account, whether this login or the client creates it.
void ScimWorkload::log_in(const std::string& external_id) {
  ApiExchange exchange;
  exchange.target = external_id;
  auto& request = exchange.prepare<api::SsoLoginRequest>(api::Operation::sso_login);
  request.set_code(absl::StrCat(external_id, "/", external_id));
  request.set_code_verifier("verifier");
  request.set_device_name("browser");
  request.set_secret_hash(std::string(view(blake2b_256(absl::StrCat("scim login ", ++logins_)))));
  clients_.call(exchange);
}

}  // namespace chasqui::sim
