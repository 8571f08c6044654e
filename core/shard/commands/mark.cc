// A member's delivered and read marks: merged by max, cut at the head here and nowhere else, since a merge by max
// cannot be undone (R8). A read mark raises delivered, and is owed to the member's own index
// with what is unread then; others are told of it only if the member lets them.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/shard/commands/commands.h"
#include "core/shard/counts.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"
#include "core/shard/group_send.h"
#include "core/shard/receipts.h"

namespace chasqui::shard {

Effects mark(const ShardView& view, const log::Mark& command) {
  const auto conversation = ConversationId::parse(command.conversation());
  if (!conversation) {
    return Effects::refused(client::INVALID_ARGUMENT, "a mark requires a 16-byte conversation ID");
  }
  const UserId user(command.user());
  if (conversation->is_group()) return mark_in_group(view, *conversation, command);
  if (!conversation->has_direct_member(user)) {
    return Effects::refused(client::PERMISSION_DENIED, not_a_member(*conversation));
  }
  const HistoryEpoch epoch(command.history_epoch());
  if (epoch > view.history_epoch()) return unknown_epoch(view, epoch);
  const state::Header* stored = view.header(*conversation);
  const state::DirectMember* before = member(stored, *conversation, user);
  if (before == nullptr) return Effects::only(Marked{});  // nothing was ever sent: every mark is cut to 0
  const Marked now{Seq(before->delivered()), Seq(before->read())};
  const bool of_an_older_history = epoch && epoch < view.history_epoch();
  if (of_an_older_history) return Effects::only(now);

  const std::uint64_t head = stored->head();
  if (command.delivered() > head || command.read() > head) CHASQUI_MARK("ack_clamped");
  const std::uint64_t read = std::max(before->read(), std::min(command.read(), head));
  const std::uint64_t delivered = std::max({before->delivered(), std::min(command.delivered(), head), read});
  std::uint64_t read_told = before->read_told();
  if (!command.read_is_private()) read_told = std::max(read_told, std::min(command.read(), read));
  CHASQUI_ASSERT(read <= delivered, "a read mark raises delivered");
  const bool moves = read != before->read() || delivered != before->delivered() || read_told != before->read_told();
  if (!moves) return Effects::only(now);

  Effects effects;
  const std::uint64_t read_before = before->read();
  state::Header header = *view.borrow_header(*conversation);
  const bool accepts_request = command.accepts_request() && view.level() >= levels::organizations;
  if (accepts_request && learn_written(header, *conversation, user, view.time(), effects))
    effects.owe(user, *conversation, Owed{.opened = true});
  const ToldMarks told_before = told_of(header, *conversation, user, conversation->other_than(user));
  state::DirectMember& after = member(header, *conversation, user);
  after.set_read(read);
  after.set_delivered(delivered);
  after.set_read_told(read_told);
  marks_moved(header, *conversation, user, told_before, view.time(), effects);
  IndexMarks counts;
  if (read > read_before) {
    // With how many messages there are: what is withheld from the user counts as read, and no head has told of it.
    const Standing standing = standing_of(view, *conversation, header, user);
    count_from(standing, nullptr, Seq(read), *after.mutable_counts());
    counts = {0, read, told_counts(after.counts(), header.messages())};
    effects.owe(user, *conversation, {0, read, counts.counts});
  }
  effects.put(keys::header(view.shard(), *conversation), std::move(header));
  effects.reply = Marked{Seq(delivered), Seq(read), counts};
  return effects;
}

}  // namespace chasqui::shard
