#include "core/shard/sender_row.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/few.h"
#include "core/base/points.h"
#include "core/base/text.h"
#include "core/shard/direct.h"
#include "core/shard/effects.h"
#include "core/shard/view.h"

namespace chasqui::shard {
namespace {

int window() {
  return static_cast<int>(CHASQUI_FEW(bounds::outbox_window));
}

// Rows are ascending by device; a new one goes to its place.
state::SenderRow& row_of(state::DirectMember& member, DeviceId device) {
  auto& rows = *member.mutable_senders();
  int at = 0;
  while (at < rows.size() && rows[at].device() < device.value()) ++at;
  if (at < rows.size() && rows[at].device() == device.value()) return rows[at];
  rows.Add()->set_device(static_cast<std::uint32_t>(device.value()));
  std::rotate(rows.pointer_begin() + at, rows.pointer_end() - 1, rows.pointer_end());
  return rows[at];
}

void append_results(const state::SenderRow& latest, state::SenderRow& older) {
  older.MergeFrom(latest);
  older.mutable_sent()->DeleteSubrange(0, std::max(0, older.sent_size() - window()));
}

// Makes room among the windows for that of the sender: the member's longest silent other device forgets its answers.
void bound_windows(const DirectSender& sender, state::DirectMember& member, Effects& effects) {
  int kept = 0;
  state::SenderRow* silent = nullptr;
  for (state::SenderRow& row : *member.mutable_senders()) {
    if (row.sent().empty()) continue;
    ++kept;
    if (row.device() == sender.device.value()) continue;
    if (silent == nullptr || row.sent().rbegin()->time_ms() < silent->sent().rbegin()->time_ms()) silent = &row;
  }
  if (kept <= CHASQUI_FEW(sender_windows_max - 1) + 1) return;  // more than there are devices (add_device.cc)
  CHASQUI_ASSERT(silent != nullptr, "of more windows than one, at least one is another device's");
  silent->clear_sent();
  const DeviceId device(silent->device());
  if (sender.view.sender(sender.conversation, sender.user, device) != nullptr) {
    effects.remove(keys::sender(sender.view.shard(), sender.conversation, sender.user, device));
  }
}

}  // namespace

std::uint64_t command_digest(std::string_view kind, const ConversationId& conversation,
                             std::string_view payload_digest) {
  const std::string bytes = absl::StrCat(text(kind), text(conversation.bytes()), text(payload_digest));
  return first_8(view(blake2b_256(bytes)));
}

const state::SenderRow* find_sender(const state::DirectMember& member, DeviceId device) {
  for (const state::SenderRow& row : member.senders()) {
    if (row.device() == device.value()) return &row;
  }
  return nullptr;
}

OutboxSeq next_outbox_seq(const state::SenderRow* row) {
  return OutboxSeq(row == nullptr ? 0 : row->last()).next();
}

const state::Sent* answered(const state::SenderRow& row, OutboxSeq number) {
  CHASQUI_ASSERT(number.value() <= row.last(), "only a number that was taken has an answer");
  const std::uint64_t back = row.last() - number.value();
  const auto kept = static_cast<std::uint64_t>(row.sent_size());
  if (back >= kept) return nullptr;
  return &row.sent(static_cast<int>(kept - 1 - back));
}

bool is_full(const state::SenderRow* row) {
  return row != nullptr && row->sent_size() >= header_results_max;
}

state::SenderRow with_older_results(const DirectSender& sender, const state::SenderRow& latest) {
  const state::SenderRow* older = sender.view.sender(sender.conversation, sender.user, sender.device);
  if (older == nullptr) return latest;
  state::SenderRow all = *older;
  append_results(latest, all);
  return all;
}

void take(const DirectSender& sender, state::Sent answer, state::Header& header, Effects& effects) {
  state::DirectMember& own = member(header, sender.conversation, sender.user);
  state::SenderRow& latest = row_of(own, sender.device);
  if (is_full(&latest) && sender.view.level() >= levels::older_results) {
    std::string key = keys::sender(sender.view.shard(), sender.conversation, sender.user, sender.device);
    state::SenderRow older = sender.view.borrow<state::SenderRow>(key);
    append_results(latest, older);
    effects.put(std::move(key), std::move(older));
    latest.clear_sent();
  }
  take(latest, std::move(answer));
  bound_windows(sender, own, effects);
}

void take(state::SenderRow& row, state::Sent answer) {
  CHASQUI_ASSERT((answer.seq() == 0) != (answer.code() == 0), "a number is answered by a seq or by a refusal");
  row.set_last(row.last() + 1);
  const int most = CHASQUI_CANARY("one_answer_kept") ? 1 : window();
  if (row.sent_size() >= most) row.mutable_sent()->DeleteSubrange(0, row.sent_size() - most + 1);
  *row.add_sent() = std::move(answer);
  CHASQUI_ASSERT(row.sent_size() <= window(), "a window is bounded");
}

}  // namespace chasqui::shard
