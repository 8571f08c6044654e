// The reference model of account settings. It keeps every version, so that a checker can verify any copy.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/ids.h"
#include "proto/client.pb.h"
#include "proto/log.pb.h"

namespace chasqui::sim {

class SettingsModel {
 public:
  struct Revision {
    client::SettingsUpdate update;  // that led to it
    client::AccountSettings settings;
  };

  // The account must exist. Returns the response, or nullopt if the setting is full.
  std::optional<client::SettingsUpdate> apply(const log::SetSetting& command);

  // By version. It begins with the empty version 0, and outlives the account.
  [[nodiscard]] const std::map<std::uint64_t, Revision>& history(UserId user) const;
  [[nodiscard]] const client::AccountSettings& latest(UserId user) const {
    return history(user).rbegin()->second.settings;
  }

 private:
  std::map<std::uint64_t, Revision> unchanged_{{0, {}}};
  std::map<UserId, std::map<std::uint64_t, Revision>> histories_;
};

}  // namespace chasqui::sim
