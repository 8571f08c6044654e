// The model of log.Command.access_entry: "stored only if the command is accepted and changes a row".
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/model/model.h"

namespace chasqui::sim {
namespace {

// Covers all that a command with an access entry can change. Empty if the account does not exist.
std::string access_state(const AccountsModel::Account* account) {
  if (account == nullptr) return {};
  std::string text = absl::StrCat(account->handle, " ", account->credential, " ");
  for (const DeviceId device : account->logged_in()) absl::StrAppend(&text, device.value(), " ");
  return text + account->security.SerializeAsString();
}

std::size_t devices_ever_added(const AccountsModel::Account* account) {
  return account == nullptr ? 0 : account->devices.size();
}

}  // namespace

void Model::apply(const LoggedEntry& entry, const LoggedAccount& command) {
  using enum LoggedAccount::What;
  if (command.what == Create && has_lost_handle(entry, command.user, command.handle)) return;
  const std::string state_before = access_state(accounts_.find(command.user));
  const std::size_t devices_before = devices_ever_added(accounts_.find(command.user));
  accounts_.apply(command, entry.time, level_, at_most(AccountsModel::devices_max));
  const std::size_t devices = devices_ever_added(accounts_.find(command.user));
  // The refused renewal of an expired link removes that link, so only a new device shows that it was accepted.
  const bool has_effect = command.what == AddDevice || command.what == RenewDevice
                              ? devices > devices_before
                              : access_state(accounts_.find(command.user)) != state_before;
  if (level_ < 11 || !has_effect) return;
  if (!command.access_entry.key().empty()) records_[command.access_entry.key()] = command.access_entry.value();
  if (command.what == AddDevice && !command.linked_by)
    logins_[{command.user, DeviceId(devices)}] = command.access_entry.value();
}

void Model::apply(const LoggedEntry& entry, const LoggedTransaction& logged) {
  const UserId user(logged.transaction.account().user());
  const auto is_written = [&](const log::RecordWrite& write) {
    return (records_.contains(write.key()) ? records_.at(write.key()) : std::string()) == write.value();
  };
  const auto changeable_state = [&] {
    return std::pair(access_state(accounts_.find(user)), std::ranges::all_of(logged.transaction.writes(), is_written));
  };
  const auto state_before = changeable_state();
  last_result_ = {transact(entry, logged.transaction), Seq(), entry.time};
  const log::RecordWrite& access = logged.access_entry;
  if (level_ < 11 || access.key().empty() || last_result_.code != client::OK) return;
  if (logged.transaction.account().has_totp_code()) {
    possible_records_[access.key()] = access.value();
  } else if (changeable_state() != state_before) {
    records_[access.key()] = access.value();
  }
}

}  // namespace chasqui::sim
