// Advances a pending record, and removes it unless more work has arrived in the meantime.
#include <algorithm>

#include "core/shard/commands/commands.h"
#include "core/shard/records.h"

namespace chasqui::shard {

Effects finish_work(const ShardView& view, const log::FinishWork& command) {
  const UserId user(command.user());
  const std::string key = pending_key(view.shard(), user, command.conversation());
  std::optional<records::Record> record = find_record(view, key);
  if (!record) return {};
  Effects effects;
  record->mutable_pending()->set_done(std::max(record->pending().done(), command.done()));
  record->pending().done() >= record->pending().head() ? effects.remove(key) : effects.put(key, serialize(*record));

  const state::Account* stored = view.account(user);
  if (stored == nullptr || !stored->security().has_webhook()) return effects;
  state::Account account = *stored;
  state::Webhook& webhook = *account.mutable_security()->mutable_webhook();
  if (command.has_delivered()) webhook.set_last_success_ms(view.time().ms);
  if (!command.error().empty()) {
    webhook.set_last_error(command.error());
    webhook.set_last_error_ms(view.time().ms);
  }
  effects.put(keys::account(view.shard(), user), std::move(account));
  return effects;
}

}  // namespace chasqui::shard
