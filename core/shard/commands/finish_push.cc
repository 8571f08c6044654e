// Records the result of a push. An item that has changed since the attempt read it stays in the queue.
#include <algorithm>

#include "core/base/points.h"
#include "core/shard/commands/commands.h"
#include "core/shard/push_queue.h"
#include "core/shard/records.h"

namespace chasqui::shard {
namespace {

void finish_push_item(const log::FinishPush::Item& done, records::PushQueue& queue) {
  auto& items = *queue.mutable_items();
  const auto item = std::ranges::find(items, done.conversation(), &records::PushQueue::Item::conversation);
  if (item == items.end()) return;
  if (item->version() == done.version()) {
    items.erase(item);
    return;
  }
  CHASQUI_MARK("push_item_changed");
  item->set_after(std::max(item->after(), done.head()));
  item->set_mentions_after(std::max(item->mentions_after(), done.notified_seq()));
}

}  // namespace

Effects finish_push(const ShardView& view, const log::FinishPush& command) {
  const UserId user(command.user());
  const DeviceId device(command.device());
  const state::Device* stored = view.device(user, device);
  if (stored == nullptr || !stored->has_push()) return {};
  if (stored->push().generation() != command.generation()) {
    CHASQUI_MARK("push_result_outdated");
    return {};
  }
  if (command.outcome() == log::FinishPush::GONE) return unsubscribe(view, user, device);

  Effects effects;
  const std::string key = push_queue_key(view.shard(), user, device);
  records::PushQueue queue = find_record(view, key).value_or(records::Record()).push_queue();
  for (const log::FinishPush::Item& done : command.done()) finish_push_item(done, queue);
  state::Device row = *stored;
  if (command.outcome() == log::FinishPush::ACCEPTED) {
    row.mutable_push()->set_last_success_ms(view.time().ms);
    if (queue.failures() != 0 && !queue.items().empty())
      effects.consequences.emplace_back(WorkQueued{{Job::Push, user, device}});
    resume_pushes(queue);
  } else if (command.outcome() == log::FinishPush::FAILED) {
    row.mutable_push()->set_last_error(command.error());
    row.mutable_push()->set_last_error_ms(view.time().ms);
    if (command.retry_after_ms() != 0) {  // a failed test does not change the schedule
      queue.set_failures(queue.failures() + 1);
      queue.set_failed_ms(view.time().ms);
      queue.set_retry_after_ms(command.retry_after_ms());
    }
  }
  if (view.record(key) != nullptr) store_push_queue(key, std::move(queue), effects);
  if (command.outcome() != log::FinishPush::NOT_SENT)
    effects.put(keys::device(view.shard(), user, device), std::move(row));
  return effects;
}

}  // namespace chasqui::shard
