#include "sim/model/accounts.h"

#include <algorithm>

#include "core/base/digest.h"

namespace chasqui::sim {
namespace {

LogTime to_the_hour(LogTime time) {
  constexpr std::int64_t hour_ms = 3'600'000;
  return {time.ms / hour_ms * hour_ms};
}

bool has_secret(const AccountsModel::Account& account, const std::string& secret_hash) {
  return std::ranges::any_of(
      account.devices, [&](const auto& one) { return !one.second.is_out && one.second.secret_hash == secret_hash; });
}

// log.proto, AddDevice: the checks of level 11 for a secret that no device has.
client::Code refusal_of_grant(const AccountsModel::Account& account, const LoggedAccount& command) {
  if (!command.verified_identity.empty() && command.verified_identity != account.security.identity())
    return client::PERMISSION_DENIED;
  if (command.link_s > 600 || (command.link_s != 0 && !command.linked_by)) return client::INVALID_ARGUMENT;
  const auto has_used_it = [&](DeviceId id) {
    const DeviceId link = account.devices.at(id).from_link;
    return link && account.devices.at(link).secret_hash == command.secret_hash;
  };
  return std::ranges::any_of(account.logged_in(), has_used_it) ? client::FAILED_PRECONDITION : client::OK;
}

// log.proto, AddDevice.embedded: "The only way into an embedded account."
client::Code refusal_of_embedding(const AccountsModel::Account& account, const LoggedAccount& command) {
  const std::uint64_t application = account.security.application();
  if (!command.embedded) return application == 0 ? client::OK : client::FAILED_PRECONDITION;
  if (application == 0 || application != command.embedded->issuer().user()) return client::PERMISSION_DENIED;
  const bool is_valid = command.embedded->lasts_s() >= 1 && command.embedded->lasts_s() <= 3'600 && !command.linked_by;
  return is_valid ? client::OK : client::INVALID_ARGUMENT;
}

void set_origin(AccountsModel::Device& device, state::Issuer::Credential credential) {
  device.issuer.emplace().set_credential(credential);
  if (credential == state::Issuer::PASSWORD || credential == state::Issuer::IDENTITY) device.login = credential;
}

}  // namespace

std::string hash_of_picture(const std::string& picture) {
  return picture.empty() ? std::string() : std::string(view(blake2b_256(picture)));
}

AccountsModel::Device& AccountsModel::add(Account& account, const std::string& name, const std::string& secret_hash,
                                          LogTime now) {
  return account.devices[DeviceId(account.devices.size() + 1)] = {secret_hash, false, name, now, to_the_hour(now)};
}

void AccountsModel::revoke(UserId user, Device& device, std::uint32_t level) {
  if (std::exchange(device.is_out, true) || level < 9) return;
  std::string& hashes = revocations_[user];
  if (hashes.size() == 64 * device.secret_hash.size()) hashes.erase(0, device.secret_hash.size());
  hashes += device.secret_hash;
}

// log.proto: "refused if the handle or the id is taken", "idempotent by secret_hash", "RESOURCE_EXHAUSTED at 10
// devices"; a renewal is "in one step: remove `device`, add another in its place"; "seen, to the hour".
void AccountsModel::apply(const LoggedAccount& command, LogTime now, std::uint32_t level, std::uint64_t device_limit) {
  const auto known = accounts_.find(command.user);
  if (command.what == LoggedAccount::What::Create) {
    if (known != accounts_.end() || handles_.contains(command.handle)) return;
    Account& account = accounts_[command.user];
    account.handle = command.handle;
    account.credential = command.credential;
    account.created = now;
    handles_[command.handle] = command.user;
    Device& first = add(account, command.name, command.secret_hash, now);
    if (level >= 11)
      set_origin(first, command.credential.size() > 1 ? state::Issuer::PASSWORD : state::Issuer::ADMIN_SOCKET);
    return;
  }
  if (known == accounts_.end() || overtaken(command, level) != client::OK) return;
  Account& account = known->second;
  const auto old = account.devices.find(command.device);
  if (command.what == LoggedAccount::What::RemoveDevice) {
    if (old != account.devices.end()) revoke(command.user, old->second, level);
    return;
  }
  if (command.what == LoggedAccount::What::TouchDevice) {
    if (old != account.devices.end()) old->second.seen = std::max(old->second.seen, to_the_hour(now));
    return;
  }
  const bool adds_device =
      command.what == LoggedAccount::What::AddDevice || command.what == LoggedAccount::What::RenewDevice;
  if (!adds_device && level < 4) return;  // the next three commands need feature level 4
  if (command.what == LoggedAccount::What::NameDevice) {
    if (old != account.devices.end() && !old->second.is_out) old->second.name = command.name;
    return;
  }
  if (command.what == LoggedAccount::What::SetCredential) {
    account.credential = command.credential;
    account.security.clear_reset_link();
    for (auto& [id, device] : account.devices) {
      if (command.device && id != command.device) revoke(command.user, device, level);
    }
    return;
  }
  if (command.what == LoggedAccount::What::Delete)
    return erase(command.user, command.leaves_groups && level >= 9, level);
  if (has_secret(account, command.secret_hash)) return;
  if (command.what == LoggedAccount::What::AddDevice) return add_device(command, now, level, device_limit);
  if (stands(command.user, command.device)) renew_device(command, now, level);
}

void AccountsModel::renew_device(const LoggedAccount& command, LogTime now, std::uint32_t level) {
  Account& account = accounts_.at(command.user);
  const bool is_refused = is_dead_link(command.user, command.device, now);
  Device& old = account.devices.at(command.device);
  old.is_out = true;
  if (is_refused) return;
  Device& added = add(account, old.name, command.secret_hash, now);
  added.inherited_login_ms = level >= 9 ? old.login_ms() : 0;
  added.issuer = old.issuer;
  added.login = old.login;
  added.expires_ms = old.expires_ms;
  added.from_link = old.link_expires_ms != 0 ? command.device : old.from_link;
}

bool AccountsModel::is_dead_link(UserId user, DeviceId id, LogTime now) const {
  if (!stands(user, id)) return false;
  const Device& device = accounts_.at(user).devices.at(id);
  return device.link_expires_ms != 0 &&
         (device.link_expires_ms <= now.ms || !stands(user, DeviceId(device.issuer.value().device())));
}

void AccountsModel::add_device(const LoggedAccount& command, LogTime now, std::uint32_t level,
                               std::uint64_t device_limit) {
  Account& account = accounts_.at(command.user);
  const auto login_ms = [&](DeviceId id) { return account.devices.at(id).login_ms(); };
  if (level >= 3 && stands(command.user, command.device))
    revoke(command.user, account.devices.at(command.device), level);
  for (const DeviceId id : account.logged_in()) account.devices.at(id).is_out = is_dead_link(command.user, id, now);
  if (const std::vector<DeviceId> logins = account.logged_in(); command.embedded && logins.size() >= device_limit) {
    const auto expired =
        std::ranges::find_if(logins, [&](DeviceId id) { return account.devices.at(id).expires_ms <= now.ms; });
    const auto unused = std::ranges::find_if(logins, [&](DeviceId id) {
      return level < 17 || std::ranges::count(command.embedded->connected(), id.value()) == 0;
    });
    account.devices.at(expired != logins.end()  ? *expired
                       : unused != logins.end() ? *unused
                                                : logins.front())
        .is_out = true;
  }
  if (level >= 9 && command.expired_before_ms != 0 && account.logged_in().size() >= device_limit) {
    const DeviceId oldest = std::ranges::min(account.logged_in(), {}, login_ms);
    account.devices.at(oldest).is_out = login_ms(oldest) < command.expired_before_ms;
  }
  if (account.logged_in().size() >= device_limit) return;
  Device& added = add(account, command.name, command.secret_hash, now);
  if (level >= 9 && command.linked_by) added.inherited_login_ms = login_ms(command.linked_by);
  if (level < 11) return;
  if (command.embedded) {
    added.issuer = command.embedded->issuer();
    added.expires_ms = now.ms + std::int64_t{1'000} * command.embedded->lasts_s();
  } else if (command.linked_by) {
    set_origin(added, state::Issuer::DEVICE);
    added.issuer->set_device(static_cast<std::uint32_t>(command.linked_by.value()));
    added.login = account.devices.at(command.linked_by).login;
    if (command.link_s != 0) added.link_expires_ms = now.ms + std::int64_t{1'000} * command.link_s;
  } else if (!command.verified_identity.empty()) {
    set_origin(added, state::Issuer::IDENTITY);
  } else if (command.verified_credential != 0) {
    set_origin(added, state::Issuer::PASSWORD);
  }
}

client::Code AccountsModel::overtaken(const LoggedAccount& command, std::uint32_t level) const {
  using enum LoggedAccount::What;
  if (level < 9 || (command.what != AddDevice && command.what != SetCredential && command.what != Delete))
    return client::OK;
  const Account& account = accounts_.at(command.user);
  if (command.what == SetCredential && account.security.application() != 0) return client::FAILED_PRECONDITION;
  if (account.security.is_suspended()) return client::PERMISSION_DENIED;
  const bool is_retry = command.what == SetCredential && command.credential == account.credential;
  if (!is_retry && command.verified_credential != 0 &&
      command.verified_credential != (xxh3_64(account.credential) | 1)) {
    return client::UNAUTHENTICATED;
  }
  if (command.what != AddDevice || has_secret(account, command.secret_hash)) return client::OK;
  if (const client::Code code = refusal_of_embedding(account, command); code != client::OK) return code;
  if (const client::Code code = refusal_of_grant(account, command); level >= 11 && code != client::OK) return code;
  const bool may_add = !command.linked_by || (stands(command.user, command.linked_by) &&
                                              account.devices.at(command.linked_by).link_expires_ms == 0);
  return may_add ? client::OK : client::PERMISSION_DENIED;
}

std::vector<DeviceId> AccountsModel::Account::logged_in() const {
  std::vector<DeviceId> ids;
  for (const auto& [id, device] : devices) {
    if (!device.is_out) ids.push_back(id);
  }
  return ids;
}

const AccountsModel::Account* AccountsModel::find(UserId user) const {
  const auto known = accounts_.find(user);
  return known == accounts_.end() ? nullptr : &known->second;
}

UserId AccountsModel::owner_of(const std::string& handle) const {
  const auto known = handles_.find(handle);
  return known == handles_.end() ? UserId() : known->second;
}

void AccountsModel::apply(const LoggedPrivacy& command) {
  const auto known = accounts_.find(command.user);
  if (known == accounts_.end()) return;
  Settings& settings = known->second.settings;
  if (command.presence) settings.presence = static_cast<client::Audience>(*command.presence);
  if (command.adds) settings.adds = static_cast<client::Audience>(*command.adds);
  if (command.read_receipts) settings.reads_private = !*command.read_receipts;
  if (command.profile) settings.profile = static_cast<client::Audience>(*command.profile);
}

client::Code AccountsModel::apply(const log::SetQuiet& command) {
  constexpr std::int64_t year_9999_ms = 253'402'300'799'000;
  client::Quiet quiet;
  if (!quiet.ParseFromString(command.quiet()) || quiet.version() == 0 || quiet.until_ms() < 0 ||
      quiet.until_ms() > year_9999_ms || quiet.periods_size() > 14 || quiet.time_zone().size() > 64 ||
      quiet.periods().empty() != quiet.time_zone().empty())
    return client::INVALID_ARGUMENT;
  for (const client::QuietPeriod& period : quiet.periods()) {
    if (period.days() == 0 || period.days() > 127 || std::max(period.start_minute(), period.end_minute()) >= 24 * 60)
      return client::INVALID_ARGUMENT;
  }
  const auto known = accounts_.find(UserId(command.user()));
  if (known == accounts_.end()) return client::NOT_FOUND;
  client::Quiet& stored = known->second.quiet;
  if (quiet.version() > stored.version()) stored = quiet;
  return stored.SerializeAsString() == command.quiet() ? client::OK : client::ABORTED;
}

void AccountsModel::apply(const LoggedProfile& command) {
  const auto known = accounts_.find(command.user);
  if (known == accounts_.end()) return;
  if (command.name) known->second.profile.name = *command.name;
  if (command.picture) known->second.profile.picture = *command.picture;
}

bool AccountsModel::is_secret_of(UserId user, DeviceId id, std::string_view secret_hash) const {
  const auto known = accounts_.find(user);
  if (known == accounts_.end()) return false;
  const auto device = known->second.devices.find(id);
  return device != known->second.devices.end() && device->second.secret_hash == secret_hash;
}

bool AccountsModel::stands(UserId user, DeviceId id) const {
  const auto known = accounts_.find(user);
  if (known == accounts_.end()) return false;
  const auto device = known->second.devices.find(id);
  return device != known->second.devices.end() && !device->second.is_out;
}

std::string AccountsModel::handle(UserId user) const {
  const auto known = accounts_.find(user);
  return known == accounts_.end() ? std::string() : known->second.handle;
}

std::uint32_t AccountsModel::stance(UserId user, UserId other) const {
  const auto said = stances_.find({user, other});
  return said == stances_.end() ? 0 : said->second;
}

const AccountsModel::Settings& AccountsModel::settings(UserId user) const {
  static const Settings usual;
  const auto known = accounts_.find(user);
  return known == accounts_.end() ? usual : known->second.settings;
}

}  // namespace chasqui::sim
