#include "sim/model/account_settings.h"

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"

namespace chasqui::sim {

const std::map<std::uint64_t, SettingsModel::Revision>& SettingsModel::history(UserId user) const {
  const auto found = histories_.find(user);
  return found == histories_.end() ? unchanged_ : found->second;
}

std::optional<client::SettingsUpdate> SettingsModel::apply(const log::SetSetting& command) {
  const UserId user(command.user());
  const client::AccountSettings& before = latest(user);
  Revision next;
  next.update.set_version(before.version());
  if (command.has_if_version() && command.if_version() != before.version()) return next.update;

  client::Setting& change = *next.update.mutable_change();
  change.set_name(command.name());
  change.set_key(command.key());
  change.set_value(command.value());
  std::map<std::string, std::map<std::string, client::Setting>> by_name;
  for (const client::Setting& entry : before.entries()) by_name[entry.name()][entry.key()] = entry;
  auto& changed = by_name[change.name()];
  if (change.value().empty()) {
    changed.erase(change.key());
  } else {
    changed[change.key()] = change;
    std::uint64_t bytes = 0;
    for (const auto& [key, entry] : changed) bytes += key.size() + entry.value().size();
    if (changed.size() > command.entries_max() || bytes > command.bytes_max()) return std::nullopt;
  }
  for (const auto& [name, entries] : by_name) {
    for (const auto& [key, entry] : entries) *next.settings.add_entries() = entry;
  }

  constexpr std::uint64_t step = 0x1'0000'0000;
  const std::string hashed = absl::StrCat(before.version(), "/", change.name(), "/", change.key(), "/", change.value());
  const std::uint64_t version = history(user).size() * step + xxh3_64(hashed) % step;
  next.update.set_previous_version(before.version());
  next.update.set_version(version);
  next.settings.set_version(version);
  histories_.try_emplace(user, unchanged_).first->second[version] = next;
  return next.update;
}

}  // namespace chasqui::sim
