// Carries logins, privacy settings, blocks and hidden messages over from the latest state.
#include <algorithm>

#include "core/restore/steps.h"
#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"
#include "core/shard/records.h"

namespace chasqui::restore {
namespace {

// Without the account, single sign-on would create it again, unsuspended.
void create_suspended_account(Editor& editor, ShardId shard, UserId user, const state::Account& latest) {
  // A username never passes from one account to another, so an earlier holder was a reservation that has been released.
  if (const std::string key = keys::handle(shard, latest.handle()); editor.state().store.get(key)) editor.remove(key);
  log::AccountChange::Create create;
  create.set_handle(latest.handle());
  *create.mutable_security() = latest.security();
  editor.apply(shard, [&](const shard::ShardView& view, shard::Effects& effects) {
    effects = shard::create_managed_account(view, user, create);
  });
}

}  // namespace

void reapply_account(Editor& editor, const Plan& plan, UserId user, Reapplied& counts) {
  const ShardId shard = shard_of(user, editor.state().shards);
  const auto latest = plan.latest->get<state::Account>(keys::account(shard, user));
  if (!editor.state().store.get(keys::account(shard, user))) {
    if (latest && latest->security().is_suspended()) create_suspended_account(editor, shard, user, *latest);
    return;
  }
  editor.apply(shard, [&](const shard::ShardView& view, shard::Effects& effects) {
    if (!latest && !plan.skips_deletions) {
      effects = shard::erase_account(view, user, true);
      ++counts.deletions;
      return;
    }
    state::Account account = *view.account(user);
    for (const std::uint32_t device : account.devices()) {
      if (!latest || !shard::stands(*latest, DeviceId(device))) ++counts.devices;
      effects.remove(keys::device(shard, user, DeviceId(device)));
    }
    account.clear_devices();
    account.clear_push_devices();
    if (!latest && account.has_security()) {  // the deletion is undone, but it may hide earlier restrictions
      account.mutable_security()->clear_is_admin();
      account.mutable_security()->clear_reset_link();
      account.mutable_security()->clear_webhook();
      account.mutable_security()->clear_is_suspended_by_application();
      if (account.security().has_scim()) account.mutable_security()->mutable_scim()->clear_owns_suspension();
    }
    const auto tombstone = plan.latest->get<records::Record>(shard::deleted_key(shard, user));
    if (!latest && tombstone && tombstone->was_suspended()) account.mutable_security()->set_is_suspended(true);
    if (latest) {
      // The later devices come too, because a device that has replaced its token is one of them.
      for (const std::uint32_t device : latest->devices()) {
        const std::string key = keys::device(shard, user, DeviceId(device));
        const auto row = plan.latest->get<state::Device>(key);
        if (!row) continue;
        effects.put(key, *row);
        account.add_devices(device);
        if (row->has_push()) account.add_push_devices(device);
      }
      if (account.credential() != latest->credential()) ++counts.passwords;
      account.set_credential(latest->credential());
      account.clear_security();
      if (latest->has_security()) *account.mutable_security() = latest->security();
      account.set_last_device(std::max(account.last_device(), latest->last_device()));
      account.set_presence(latest->presence());
      account.set_adds(latest->adds());
      account.set_profile(latest->profile());
      account.set_reads_private(latest->reads_private());
      account.set_privacy_changes(latest->privacy_changes());
      account.set_quiet(latest->quiet());
      if (auto settings = plan.latest->store.get(keys::settings(shard, user)); settings && !plan.skips_deletions) {
        account.set_settings_version(latest->settings_version());
        effects.put(keys::settings(shard, user), *std::move(settings));
      }
      if (!plan.skips_deletions && latest->name().empty()) account.clear_name();
      if (!plan.skips_deletions && latest->picture_hash().empty()) {
        account.clear_picture_hash();
        effects.remove(keys::picture(shard, user));
      }
    }
    effects.put(keys::account(shard, user), std::move(account));
  });
}

bool block(Editor& editor, UserId user, UserId other) {
  const ShardId shard = shard_of(user, editor.state().shards);
  auto account = editor.state().get<state::Account>(keys::account(shard, user));
  auto gate = editor.state().get<state::Gate>(keys::gate(shard, user, other)).value_or(state::Gate());
  if (!account || gate.stance() == state::BLOCKED) return false;
  if (gate.stance() == state::NOTHING_SAID) account->set_gates(account->gates() + 1);
  gate.set_stance(state::BLOCKED);
  gate.set_version(editor.first_index());
  editor.put(keys::gate(shard, user, other), std::move(gate));
  editor.put(keys::account(shard, user), *std::move(account));
  return true;
}

// Hidden ranges only grow, so the latest row contains the restored one. The rebuild cuts it at the restore point.
void reapply_hidden(Editor& editor, const keys::Parsed& key, const state::Hidden& latest) {
  editor.put(keys::hidden(key.shard, key.user, key.conversation), latest);
}

}  // namespace chasqui::restore
