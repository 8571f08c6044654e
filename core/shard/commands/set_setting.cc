// Changes one entry of an account's settings (docs/decisions/0060-account-settings.md).
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/commands/commands.h"
#include "core/shard/records.h"
#include "core/wire/account_settings.h"

namespace chasqui::shard {
namespace {

// The upper half counts the changes. The lower half is a hash of them, because a restored server reuses counts.
std::uint64_t next_settings_version(std::uint64_t version, const client::Setting& change) {
  const std::uint64_t hash = xxh3_64(absl::StrCat(version, "/", change.name(), "/", change.key(), "/", change.value()));
  return ((version >> 32) + 1) << 32 | static_cast<std::uint32_t>(hash);
}

client::AccountSettings stored_settings(const ShardView& view, UserId user, std::uint64_t version) {
  client::AccountSettings settings;
  if (version == 0) return settings;
  const std::string* row = view.settings(user);
  const bool is_readable = row != nullptr && settings.ParseFromString(*row);
  CHASQUI_ASSERT(is_readable && settings.version() == version, "an account has the version of its settings");
  return settings;
}

bool exceeds_setting_quota(const client::AccountSettings& settings, const log::SetSetting& command) {
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;
  for (const client::Setting& entry : settings.entries()) {
    if (entry.name() != command.name()) continue;
    ++entries;
    bytes += entry.key().size() + entry.value().size();
  }
  return entries > command.entries_max() || bytes > command.bytes_max();
}

}  // namespace

Effects set_setting(const ShardView& view, const log::SetSetting& command) {
  if (view.level() < levels::account_settings)
    return Effects::refused(client::FAILED_PRECONDITION, no_administration_yet);
  if (command.name().empty()) return Effects::refused(client::INVALID_ARGUMENT, "the setting has no name");
  const UserId user(command.user());
  const state::Account* stored = view.account(user);
  if (stored == nullptr) return Effects::refused(client::NOT_FOUND, "there is no such account");
  const std::uint64_t version = stored->settings_version();
  client::SettingsUpdate update;
  if (command.has_if_version() && command.if_version() != version) {
    update.set_version(version);
    return Effects::only(SettingsResult{user, serialize(update)});
  }

  client::Setting& change = *update.mutable_change();
  change.set_name(command.name());
  change.set_key(command.key());
  change.set_value(command.value());
  client::AccountSettings settings = stored_settings(view, user, version);
  wire::put_setting(change, settings);
  if (!change.value().empty() && exceeds_setting_quota(settings, command)) {
    return Effects::refused(client::FAILED_PRECONDITION,
                            absl::StrCat("the setting \"", command.name(), "\" holds at most ", command.entries_max(),
                                         " entries and ", command.bytes_max(), " bytes: remove some entries first"));
  }
  CHASQUI_ASSERT(wire::has_canonical_entries(settings), "settings are sorted, unique and not empty");

  // Even a change to the same value gets a new version, which invalidates the delayed requests before it.
  settings.set_version(next_settings_version(version, change));
  update.set_previous_version(version);
  update.set_version(settings.version());
  state::Account account = *stored;
  account.set_settings_version(settings.version());
  const SettingsResult result{user, serialize(update)};
  Effects effects = Effects::only(result);
  effects.put(keys::account(view.shard(), user), std::move(account));
  effects.put(keys::settings(view.shard(), user), serialize(settings));
  effects.consequences.emplace_back(result);
  return effects;
}

}  // namespace chasqui::shard
