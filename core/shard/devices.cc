#include "core/shard/devices.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/shard/push_queue.h"

namespace chasqui::shard {

std::optional<DeviceId> device_by_secret(const ShardView& view, UserId user, const state::Account& account,
                                         std::string_view secret_hash) {
  for (const std::uint32_t id : account.devices()) {
    const state::Device* device = view.device(user, DeviceId(id));
    CHASQUI_ASSERT(device != nullptr, "each device that an account lists has a row");
    if (device->secret_hash() == secret_hash) return DeviceId(id);
  }
  return std::nullopt;
}

bool stands(const state::Account& account, DeviceId device) {
  return std::find(account.devices().begin(), account.devices().end(), device.value()) != account.devices().end();
}

DeviceId put_new_device(const ShardView& view, UserId user, state::Account& account, std::string name,
                        std::string secret_hash, Effects& effects, state::Device device) {
  // 2^32 logins of one user are more than a century of ten a second, and the count is in a field of 32 bits.
  CHASQUI_ASSERT(account.last_device() < std::numeric_limits<std::uint32_t>::max(), "device ids are never used up");
  CHASQUI_ASSERT(secret_hash.size() == bounds::digest_bytes, "a malformed secret was refused");
  account.set_last_device(account.last_device() + 1);
  account.add_devices(account.last_device());  // the highest: the list stays ascending
  const DeviceId id(account.last_device());
  device.set_name(std::move(name));
  device.set_secret_hash(std::move(secret_hash));
  device.set_created_ms(view.time().ms);
  device.set_last_seen_ms(to_the_hour(view.time()));
  effects.put(keys::device(view.shard(), user, id), std::move(device));
  return id;
}

void drop_device(const ShardView& view, UserId user, state::Account& account, DeviceId device, Effects& effects) {
  auto& devices = *account.mutable_devices();
  const auto at = std::find(devices.begin(), devices.end(), device.value());
  CHASQUI_ASSERT(at != devices.end(), "only a device that stands is dropped");
  devices.erase(at);
  drop_push_queue(view, user, account, device, effects);
  effects.remove(keys::device(view.shard(), user, device));
  effects.consequences.push_back(DeviceGone{user, device});
}

void revoke_device(const ShardView& view, UserId user, state::Account& account, DeviceId device, Effects& effects) {
  constexpr std::size_t row_bytes_max = 64 * bounds::digest_bytes;
  drop_device(view, user, account, device, effects);
  if (view.level() < levels::revocations) return;
  const std::string key = keys::revocations(view.shard(), user);
  // The view does not show what this command has already revoked.
  auto change = std::ranges::find(effects.changes, key, &Effects::Change::key);
  if (change == effects.changes.end()) {
    const std::string* stored = view.revocations(user);
    effects.put(key, stored != nullptr ? *stored : std::string());
    change = std::prev(effects.changes.end());
  }
  auto& row = std::get<std::string>(change->row.value());
  row += view.device(user, device)->secret_hash();
  if (row.size() > row_bytes_max) row.erase(0, row.size() - row_bytes_max);
}

bool is_revoked(std::string_view row, std::string_view secret_hash) {
  for (std::size_t offset = 0; offset < row.size(); offset += bounds::digest_bytes) {
    if (row.substr(offset, bounds::digest_bytes) == secret_hash) return true;
  }
  return false;
}

std::string credential_fault(std::string_view credential) {
  constexpr std::size_t credential_bytes_max = 256;  // argon2id strings of libsodium have at most 128
  if (credential.size() <= credential_bytes_max) return "";
  return absl::StrCat("a credential can have at most ", credential_bytes_max, " bytes: hash with argon2id");
}

std::string device_name_fault(std::string_view name) {
  constexpr std::uint64_t name_bytes_max = Limits{}.device_name_bytes_max;
  if (name.size() <= name_bytes_max) return "";
  return absl::StrCat("the device name has ", name.size(), " bytes, but the limit is ", name_bytes_max, ": shorten it");
}

std::string device_fault(std::string_view name, std::string_view secret_hash) {
  if (secret_hash.size() != bounds::digest_bytes) {
    return absl::StrCat("secret_hash must have ", bounds::digest_bytes, " bytes, but this one has ", secret_hash.size(),
                        ": send the BLAKE2b-256 of the secret");
  }
  return device_name_fault(name);
}

Effects no_such_user(UserId user) {
  return Effects::refused(client::NOT_FOUND, absl::StrCat("there is no user ", user.value(), ": register first"));
}

}  // namespace chasqui::shard
