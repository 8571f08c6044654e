// The model of push subscriptions. It has no queues: I51 derives the due notifications from the messages instead.
#include "sim/model/accounts.h"

namespace chasqui::sim {

const state::PushSubscription* AccountsModel::subscription(UserId user, DeviceId id) const {
  if (!stands(user, id)) return nullptr;
  const auto& push = accounts_.at(user).devices.at(id).push;
  return push ? &*push : nullptr;
}

void AccountsModel::apply(const log::SetPush& command, const LoggedEntry& entry) {
  const UserId user(command.user());
  const DeviceId id(command.device());
  if (!stands(user, id)) return;
  auto& push = accounts_.at(user).devices.at(id).push;
  if (!command.has_subscription()) return push.reset();
  state::PushSubscription next = command.subscription();
  next.set_generation(entry.index.value());
  next.set_renewed_ms(entry.time.ms);
  if (push && push->endpoint() == next.endpoint() && push->p256dh() == next.p256dh() && push->auth() == next.auth()) {
    next.set_generation(push->generation());
    next.set_last_success_ms(push->last_success_ms());
    next.set_last_error(push->last_error());
    next.set_last_error_ms(push->last_error_ms());
  }
  push = std::move(next);
}

void AccountsModel::apply(const log::FinishPush& command, LogTime now) {
  const UserId user(command.user());
  const DeviceId id(command.device());
  if (!stands(user, id)) return;
  auto& push = accounts_.at(user).devices.at(id).push;
  if (!push || push->generation() != command.generation()) return;
  if (command.outcome() == log::FinishPush::GONE) return push.reset();
  if (command.outcome() == log::FinishPush::ACCEPTED) push->set_last_success_ms(now.ms);
  if (command.outcome() == log::FinishPush::FAILED) {
    push->set_last_error(command.error());
    push->set_last_error_ms(now.ms);
  }
}

}  // namespace chasqui::sim
