// Advances a pending record, and removes it unless more work has arrived in the meantime.
#include <algorithm>

#include "core/shard/commands/commands.h"
#include "core/shard/records.h"

namespace chasqui::shard {
namespace {

void advance_pending(const ShardView& view, const log::FinishWork& command, records::Pending& pending) {
  const bool has_moved = command.done() > pending.done();
  pending.set_done(std::max(pending.done(), command.done()));
  if (view.level() < levels::organizations) return;
  if (has_moved) {
    pending.clear_failures();
    pending.clear_error();
    pending.clear_failed_ms();
  }
  if (command.error().empty() || command.done() != pending.done()) return;  // the failed event may have been skipped
  pending.set_failures(pending.failures() + 1);
  pending.set_error(command.error());
  pending.set_failed_ms(view.time().ms);
}

}  // namespace

Effects finish_work(const ShardView& view, const log::FinishWork& command) {
  const UserId user(command.user());
  const std::string key = pending_key(view.shard(), user, command.conversation());
  std::optional<records::Record> record = find_record(view, key);
  if (!record) return {};
  const bool has_polling = view.level() >= levels::organizations;
  // A restore reuses seqs, and a late poll must not finish the work of a webhook or of a deleted bot.
  if (has_polling && command.poll_epoch() != 0 &&
      (HistoryEpoch(command.poll_epoch()) != view.history_epoch() || !record->pending().is_for_polling()))
    return {};
  Effects effects;
  advance_pending(view, command, *record->mutable_pending());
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
  if (has_polling && !command.gone_secret().empty() && command.gone_secret() == webhook.secret())
    webhook.set_is_disabled(true);
  effects.put(keys::account(view.shard(), user), std::move(account));
  return effects;
}

}  // namespace chasqui::shard
