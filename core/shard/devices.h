// The devices of an account: those that stand are listed in its row, each has a row of its own, and ids are counted.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

// To the hour, so that a device that is used all day is written 24 times and tells little.
[[nodiscard]] constexpr std::int64_t to_the_hour(LogTime time) {
  return time.ms - time.ms % 3'600'000;
}

// The device that stands with this secret, if any: a login that is repeated.
[[nodiscard]] std::optional<DeviceId> device_by_secret(const ShardView& view, UserId user,
                                                       const state::Account& account, std::string_view secret_hash);
[[nodiscard]] bool stands(const state::Account& account, DeviceId device);

// Adds a device under the next id to `account` (which the caller puts) and puts its row; returns the id. There is room.
// `device` provides the other fields of the row.
DeviceId put_new_device(const ShardView& view, UserId user, state::Account& account, std::string name,
                        std::string secret_hash, Effects& effects, state::Device device = {});
// Takes a device that stands out of `account` (which the caller puts), removes its row and ends its sessions.
void drop_device(const ShardView& view, UserId user, state::Account& account, DeviceId device, Effects& effects);
// Like drop_device(), but also records the token as revoked, which makes the client erase its data.
void revoke_device(const ShardView& view, UserId user, state::Account& account, DeviceId device, Effects& effects);
// Whether `row`, the value of `U user r`, contains the hash.
[[nodiscard]] bool is_revoked(std::string_view row, std::string_view secret_hash);

inline constexpr char no_account_changes_yet[] =
    "you cannot rename a device, change a password or delete an account until all nodes of the cluster run this "
    "version: try again after the upgrade";

// What is wrong with it; empty: nothing.
[[nodiscard]] std::string credential_fault(std::string_view credential);
[[nodiscard]] std::string device_name_fault(std::string_view name);
// Of a device's name and secret.
[[nodiscard]] std::string device_fault(std::string_view name, std::string_view secret_hash);
[[nodiscard]] Effects no_such_user(UserId user);

}  // namespace chasqui::shard
