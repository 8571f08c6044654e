#include "sim/model/accounts.h"

#include <algorithm>

#include "core/base/digest.h"

namespace chasqui::sim {
namespace {

LogTime to_the_hour(LogTime time) {
  constexpr std::int64_t hour_ms = 3'600'000;
  return {time.ms / hour_ms * hour_ms};
}

}  // namespace

std::string hash_of_picture(const std::string& picture) {
  return picture.empty() ? std::string() : std::string(view(blake2b_256(picture)));
}

void AccountsModel::add(Account& account, const std::string& name, const std::string& secret_hash, LogTime now) {
  account.devices[DeviceId(account.devices.size() + 1)] = {secret_hash, false, name, now, to_the_hour(now)};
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
    return add(account, command.name, command.secret_hash, now);
  }
  if (known == accounts_.end()) return;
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
    for (auto& [id, device] : account.devices) {
      if (command.device && id != command.device) revoke(command.user, device, level);
    }
    return;
  }
  if (command.what == LoggedAccount::What::Delete) {
    for (auto& [id, device] : account.devices) revoke(command.user, device, level);
    accounts_.erase(known);  // the handle stays taken
    return;
  }
  const auto is_known = [&](const auto& one) {
    return !one.second.is_out && one.second.secret_hash == command.secret_hash;
  };
  if (std::any_of(account.devices.begin(), account.devices.end(), is_known)) return;
  if (command.what == LoggedAccount::What::RenewDevice) {
    if (old == account.devices.end() || old->second.is_out) return;
    old->second.is_out = true;
    return add(account, old->second.name, command.secret_hash, now);
  }
  if (level >= 3 && old != account.devices.end()) revoke(command.user, old->second, level);  // AddDevice.ends_device
  const auto standing =
      std::count_if(account.devices.begin(), account.devices.end(), [](const auto& one) { return !one.second.is_out; });
  if (std::cmp_less(standing, device_limit)) add(account, command.name, command.secret_hash, now);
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
