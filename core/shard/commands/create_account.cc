// Handle, user and first device in one command on one shard: an account exists whole or not at all. For an
// account outside cell 0, reserve_handle() has written the handle before (core/api/handles.h).
//
// A retry is told by the handle and the first device's secret: it hears the first answer, whatever id it drew this
// time.
#include "core/base/bounds.h"
#include "core/base/points.h"
#include "core/base/text.h"
#include "core/shard/access.h"
#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"
#include "core/shard/group_work.h"
#include "core/shard/handles.h"
#include "core/shard/records.h"

namespace chasqui::shard {
namespace {

bool stores_handles(const ShardView& view) {
  return !cell_of(view.shard(), view.shards());
}

// Empty: nothing is wrong with it.
std::string fault(const ShardView& view, const log::CreateAccount& command) {
  const UserId user(command.user());
  if (!is_folded_handle(command.handle())) return handle_rules();
  if (!is_valid(user)) return absl::StrCat("user ID ", command.user(), " is invalid: generate another");
  if (std::string why = credential_fault(command.credential()); !why.empty()) return why;
  if ((stores_handles(view) && shard_of_handle(command.handle(), view.shards()) != view.shard()) ||
      shard_of(user, view.shards()) != view.shard()) {
    return absl::StrCat("handle ", command.handle(), " and user ", user.value(), " do not both belong to shard ",
                        view.shard().value(), ": generate a user ID that maps to the handle's shard");
  }
  return "";
}

// The handle is taken: by an earlier copy of this very command, or by somebody else.
Effects repeat(const ShardView& view, const log::CreateAccount& command, UserId owner) {
  constexpr DeviceId first{1};
  const state::Device* device = view.device(owner, first);
  if (device != nullptr && device->secret_hash() == command.secret_hash()) {
    return Effects::only(AccountCreated{owner, first});
  }
  return handle_is_taken(command.handle());
}

Effects id_is_taken(UserId user) {
  return Effects::refused(client::ALREADY_EXISTS,
                          absl::StrCat("user ID ", user.value(), " is taken: generate another and try again"));
}

// In cell 0, the handle's row has this effect.
bool is_deleted_or_cancelled(const ShardView& view, UserId user) {
  if (stores_handles(view)) return false;
  return view.record(deleted_key(view.shard(), user)) != nullptr ||
         (view.record(cancelled_key(view.shard(), user)) != nullptr && !CHASQUI_CANARY("cancelled_account_created"));
}

// Returns the new account, which the caller writes.
state::Account claim_handle(const ShardView& view, const log::CreateAccount& command, Effects& effects) {
  if (stores_handles(view)) put_handle(view, command.handle(), UserId(command.user()), effects);
  state::Account account;
  account.set_handle(command.handle());
  account.set_credential(command.credential());
  account.set_created_ms(view.time().ms);
  return account;
}

}  // namespace

Effects create_account(const ShardView& view, const log::CreateAccount& command) {
  std::string why = fault(view, command);
  if (why.empty()) why = device_fault(command.device_name(), command.secret_hash());
  if (!why.empty()) return Effects::refused(client::INVALID_ARGUMENT, std::move(why));
  const UserId user(command.user());
  if (const state::Handle* taken = view.handle(command.handle())) return repeat(view, command, UserId(taken->user()));
  const state::Account* existing = view.account(user);
  if (existing != nullptr && !stores_handles(view) && existing->handle() == command.handle())
    return repeat(view, command, user);
  if (view.account(user) != nullptr) return id_is_taken(user);
  if (is_deleted_or_cancelled(view, user)) return handle_is_taken(command.handle());

  Effects effects;
  state::Account account = claim_handle(view, command, effects);
  state::Device origin;
  if (view.level() >= levels::grants) {
    origin.mutable_issuer()->set_credential(has_password(account) ? state::Issuer::PASSWORD
                                                                  : state::Issuer::ADMIN_SOCKET);
    if (has_password(account)) origin.set_login(state::Issuer::PASSWORD);
  }
  const DeviceId device =
      put_new_device(view, user, account, command.device_name(), command.secret_hash(), effects, origin);
  effects.put(keys::account(view.shard(), user), std::move(account));
  if (!command.groups().empty()) {
    records::GroupWork work;
    *work.mutable_groups() = command.groups();
    add_group_work(view, user, GroupWorkKind::Invitation, effects, work);
  }
  effects.reply = AccountCreated{user, device};
  return effects;
}

Effects create_managed_account(const ShardView& view, UserId user, const log::AccountChange::Create& create) {
  if (view.handle(create.handle()) != nullptr) {
    return Effects::refused(client::ALREADY_EXISTS,
                            absl::StrCat("the handle ", create.handle(), " is taken: choose another"));
  }
  log::CreateAccount command;
  command.set_handle(create.handle());
  command.set_user(user.value());
  command.set_credential("!");
  if (std::string why = fault(view, command); !why.empty())
    return Effects::refused(client::INVALID_ARGUMENT, std::move(why));
  if (view.account(user) != nullptr) return id_is_taken(user);
  if (is_deleted_or_cancelled(view, user)) return handle_is_taken(command.handle());
  Effects effects;
  state::Account account = claim_handle(view, command, effects);
  account.set_name(create.name());
  if (create.security().ByteSizeLong() > 0) *account.mutable_security() = create.security();
  effects.put(keys::account(view.shard(), user), std::move(account));
  return effects;
}

}  // namespace chasqui::shard
