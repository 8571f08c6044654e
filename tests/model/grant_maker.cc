#include "tests/model/grant_maker.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "core/shard/access.h"

namespace chasqui::model {
namespace grant_maker {
namespace {

constexpr std::uint64_t robot = 3;

std::string secret_hash(std::uint32_t draw) {
  std::string hash(32, static_cast<char>('a' + draw % 12));
  return hash;
}

// Usually one of the three newest devices that the account has had, and sometimes 0.
std::uint32_t recent_device(const RightShard& shard, std::uint64_t user, std::uint32_t draw) {
  const sim::AccountsModel::Account* account = shard.model().accounts().find(UserId(user));
  const auto last = static_cast<std::uint32_t>(account != nullptr ? account->devices.size() : 0);
  if (draw % 8 == 7) return draw / 8 % 2;
  return last - std::min(last, draw % 3);
}

std::string secret_hash_of(const RightShard& shard, std::uint64_t user, std::uint32_t device) {
  const sim::AccountsModel::Account* account = shard.model().accounts().find(UserId(user));
  if (account == nullptr) return {};
  const auto found = account->devices.find(DeviceId(device));
  return found != account->devices.end() ? found->second.secret_hash : account->security.reset_link().secret_hash();
}

void put_actor(const RightShard& shard, const Numbers& draw, state::Issuer& actor) {
  actor.set_credential(state::Issuer::DEVICE);
  actor.set_user(draw[4] % 2 == 0 ? robot : 1);
  actor.set_handle(absl::StrCat("user ", actor.user()));
  actor.set_device(recent_device(shard, actor.user(), draw[5]));
  actor.add_authorities()->set_admin_term(draw[4] / 2);
}

void put_change_of_person(const RightShard& shard, const Numbers& draw, log::AccountChange& change) {
  const bool is_on = draw[3] % 4 != 3;
  change.set_user(1 + draw[1] % 2);
  switch (draw[2] % 10) {
    case 0: change.set_set_suspended(!is_on); break;
    case 1:
    case 2: change.set_set_admin(is_on); break;
    case 3: change.set_set_identity(is_on ? secret_hash(draw[3] / 4 % 2) : ""); break;
    case 4: change.set_unlink_identity_from(recent_device(shard, change.user(), draw[3])); break;
    case 5:
      change.mutable_issue_reset()->set_secret_hash(secret_hash(draw[3]));
      change.mutable_issue_reset()->set_expires_ms(shard.time().ms + 20'000);
      break;
    case 6:
      change.mutable_redeem_reset()->set_secret_hash(secret_hash_of(shard, change.user(), 0));
      change.mutable_redeem_reset()->set_credential("credential 0");
      break;
    case 7: change.mutable_keep()->set_secret_hash(is_on ? secret_hash_of(shard, change.user(), 0) : "other"); break;
    case 8: change.set_revoke_reset(true); break;
    default: change.set_revoke_device(recent_device(shard, change.user(), draw[3]));
  }
}

void put_change_of_bot(const RightShard& shard, const Numbers& draw, log::AccountChange& change) {
  const std::uint32_t token = recent_device(shard, robot, draw[3]);
  change.set_user(robot);
  switch (draw[2] % 10) {
    case 0: change.set_set_suspended(draw[3] % 4 == 3); break;
    case 1: change.mutable_set_webhook()->set_url(draw[3] % 4 == 3 ? "" : "https://hooks.example"); break;
    case 2:
    case 3: change.set_revoke_device(token); break;
    case 4:
      change.mutable_keep()->set_token(token);
      change.mutable_keep()->set_secret_hash(draw[1] % 8 == 7 ? "other" : secret_hash_of(shard, robot, token));
      break;
    default:
      change.mutable_add_token()->set_secret_hash(secret_hash(draw[3]));
      change.mutable_add_token()->add_scopes(draw[1] % 4 == 3 ? "groups" : draw[1] % 4 == 2 ? "scim" : "admin");
  }
}

void put_new_account(const Numbers& draw, log::AccountChange& change) {
  change.set_user(4 + draw[1] % 2);
  change.mutable_create()->set_handle(absl::StrCat("staff", change.user()));
  state::Security& security = *change.mutable_create()->mutable_security();
  security.set_is_admin(draw[2] % 2 == 0);
  if (draw[3] % 2 == 0) security.mutable_reset_link()->set_secret_hash(secret_hash(0));
  if (draw[3] / 2 % 2 == 0) security.set_identity(secret_hash(1));
}

void put_login(const RightShard& shard, const Numbers& draw, log::AddDevice& login) {
  constexpr std::uint32_t lifetimes_s[] = {0, 1, 2, 3, 600, 600, 600, 601};
  login.set_user(1 + draw[1] % 2);
  login.set_secret_hash(secret_hash(draw[2]));
  if (draw[3] % 4 == 0) login.set_verified_credential(shard::credential_hash("credential 0"));
  if (draw[3] % 8 == 1) login.set_verified_identity(secret_hash(draw[4] % 2));
  if (draw[3] % 4 >= 2) login.set_linked_by(recent_device(shard, login.user(), draw[4]));
  if (draw[3] % 4 >= 2 || draw[5] % 16 == 15) login.set_link_s(lifetimes_s[draw[6] % 8]);
}

}  // namespace
}  // namespace grant_maker

std::vector<log::Command> make_grant_holders() {
  std::vector<log::Command> commands;
  for (const std::uint32_t user : {1U, 2U}) {
    log::CreateAccount& account = *commands.emplace_back().mutable_create_account();
    account.set_user(user);
    account.set_handle(user == 1 ? "ana" : "beto");
    account.set_credential(user == 1 ? "credential 0" : "!");
    account.set_secret_hash(grant_maker::secret_hash(0));
  }
  log::AccountChange& bot = *commands.emplace_back().mutable_transaction()->mutable_account();
  bot.set_user(grant_maker::robot);
  bot.mutable_create()->set_handle("robot");
  bot.mutable_create()->mutable_security()->set_is_bot(true);
  return commands;
}

log::Command any_grant_command(const RightShard& shard, const Numbers& draw) {
  log::Command command;
  const std::uint32_t what = draw[0] % 32;
  if (what == 31) {
    command.mutable_raise_level()->set_level(levels::grants);
  } else if (what < 8) {
    grant_maker::put_login(shard, draw, *command.mutable_add_device());
  } else if (what < 12) {
    log::RenewDevice& renewal = *command.mutable_renew_device();
    renewal.set_user(1 + draw[1] % 2);
    renewal.set_device(grant_maker::recent_device(shard, renewal.user(), draw[2]));
    renewal.set_secret_hash(grant_maker::secret_hash(draw[3]));
  } else {
    log::AccountChange& change = *command.mutable_transaction()->mutable_account();
    if (draw[6] % 8 != 7) grant_maker::put_actor(shard, draw, *change.mutable_actor());
    if (what == 12) grant_maker::put_new_account(draw, change);
    if (what > 12 && what < 22) grant_maker::put_change_of_person(shard, draw, change);
    if (what >= 22) grant_maker::put_change_of_bot(shard, draw, change);
  }
  return command;
}

log::Command any_embedded_command(const RightShard& shard, const Numbers& draw) {
  constexpr std::uint64_t guest = 6;
  constexpr std::uint32_t lifetimes_s[] = {3'600, 3'600, 3'600, 3'600, 2, 5, 0, 3'601};
  log::Command command;
  const std::uint32_t what = draw[0] % 32;
  if (what < 3) {
    log::AccountChange& change = *command.mutable_transaction()->mutable_account();
    change.set_user(guest);
    change.mutable_create()->set_handle("guest");
    change.mutable_create()->mutable_security()->set_application(grant_maker::robot);
    change.mutable_create()->mutable_security()->set_is_admin(draw[1] % 8 == 7);
  } else if (what < 6) {
    grant_maker::put_change_of_person(shard, draw, *command.mutable_transaction()->mutable_account());
    command.mutable_transaction()->mutable_account()->set_user(guest);
  } else if (what == 6) {
    command.mutable_set_credential()->set_user(guest);
    command.mutable_set_credential()->set_credential("credential 0");
  } else if (what == 7) {
    command.mutable_raise_level()->set_level(levels::organizations);
  } else if (what < 10) {
    command.mutable_renew_device()->set_user(guest);
    command.mutable_renew_device()->set_device(grant_maker::recent_device(shard, guest, draw[2]));
    command.mutable_renew_device()->set_secret_hash(grant_maker::secret_hash(draw[3]));
  } else {
    log::AddDevice& login = *command.mutable_add_device();
    login.set_user(what == 10 ? 1 : guest);
    login.set_secret_hash(std::string(32, static_cast<char>(draw[2])));  // enough secrets to reach the device limit
    if (what < 13) login.set_linked_by(grant_maker::recent_device(shard, login.user(), draw[4]));
    if (what == 11) return command;
    login.mutable_embedded()->mutable_issuer()->set_user(what == 13 ? 1 : grant_maker::robot);
    login.mutable_embedded()->set_lasts_s(lifetimes_s[draw[3] % 8]);
  }
  return command;
}

log::Command any_application_command(const RightShard& shard, const Numbers& draw) {
  log::Command command = any_embedded_command(shard, draw);
  if (command.has_raise_level()) command.mutable_raise_level()->set_level(levels::guests);
  if (!command.add_device().has_embedded()) return command;
  command.mutable_add_device()->mutable_embedded()->add_connected(1 + draw[4] % 3);
  if (draw[5] % 4 != 0) return command;
  const std::uint64_t user = command.add_device().user();
  log::AccountChange& change = *command.mutable_transaction()->mutable_account();
  change.set_user(draw[1] % 8 < 2 ? grant_maker::robot : user);
  change.mutable_actor()->set_user(draw[4] % 8 == 7 ? 1 : grant_maker::robot);
  change.set_by_application(change.user() == user && draw[6] % 3 != 0);
  switch (draw[1] % 8) {
    case 0:
      change.clear_actor();
      change.mutable_add_token()->set_secret_hash(grant_maker::secret_hash(draw[3]));
      change.mutable_add_token()->add_scopes("embed");
      change.set_least_mode(static_cast<state::ApplicationMode>(draw[2] % 3));
      break;
    case 1: change.set_set_confined(draw[2] % 2 == 0); break;
    case 2: draw[2] % 4 == 0 ? change.set_delete_account(true) : change.set_revoke_all(true); break;
    default: change.set_set_suspended(draw[2] % 2 == 0);
  }
  return command;
}

}  // namespace chasqui::model
