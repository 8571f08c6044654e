// Creates, renews, replaces or removes a device's push subscription. Pending notifications move to a new endpoint.
#include <algorithm>

#include "core/base/levels.h"
#include "core/shard/commands/commands.h"
#include "core/shard/push_queue.h"
#include "core/shard/records.h"

namespace chasqui::shard {

Effects set_push(const ShardView& view, const log::SetPush& command) {
  if (view.level() < levels::push) return Effects::refused(client::UNAVAILABLE, no_administration_yet);
  const UserId user(command.user());
  const DeviceId device(command.device());
  const state::Device* stored = view.device(user, device);
  if (stored == nullptr) return Effects::refused(client::NOT_FOUND, "this device is logged out: log in again");
  if (!command.has_subscription()) return unsubscribe(view, user, device);

  Effects effects;
  const state::PushSubscription& wanted = command.subscription();
  state::Device row = *stored;
  state::PushSubscription& push = *row.mutable_push();
  if (!stored->has_push() || !is_same_endpoint(push, wanted)) {
    push = wanted;
    push.set_generation(view.index().value());
    const std::string key = push_queue_key(view.shard(), user, device);
    if (std::optional<records::Record> record = find_record(view, key)) {
      resume_pushes(*record->mutable_push_queue());
      store_push_queue(key, record->push_queue(), effects);
      effects.consequences.emplace_back(WorkQueued{{Job::Push, user, device}});
    }
  }
  push.set_previews(wanted.previews());
  push.set_generic_text(wanted.generic_text());
  push.set_origin(wanted.origin());
  push.set_renewed_ms(view.time().ms);
  if (!stored->has_push()) {
    state::Account account = *view.account(user);
    account.add_push_devices(command.device());
    std::ranges::sort(*account.mutable_push_devices());
    effects.put(keys::account(view.shard(), user), std::move(account));
  }
  effects.put(keys::device(view.shard(), user, device), std::move(row));
  return effects;
}

}  // namespace chasqui::shard
