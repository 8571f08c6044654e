#include "tests/model/owed_rows.h"

#include <algorithm>

namespace chasqui::model {
namespace {

constexpr std::uint64_t cursor_step_most = 4'096;  // log.proto, MoveCursor

}  // namespace

void OwedRows::owe(UserId user, const ConversationId& conversation, Seq head, Seq read) {
  state::FeedItem& item = now_[{user, conversation.str(), false}];
  item.set_head(std::max(item.head(), head.value()));
  item.set_read(std::max(item.read(), read.value()));
}

void OwedRows::owe_stance(UserId user, const ConversationId& conversation, std::uint32_t stance) {
  now_[{user, conversation.str(), true}].set_stance(stance);
}

void OwedRows::owe_join_request(UserId admin, const ConversationId& group, RaftIndex index) {
  now_[{admin, group.str(), false}].set_join_request(index.value());
}

// "Not past the entry before its own."
void OwedRows::move_cursor(RaftIndex to, RaftIndex now) {
  const std::uint64_t most = std::min(now.value() - 1, cursor_.value() + cursor_step_most);
  cursor_ = std::max(cursor_, RaftIndex(std::min(to.value(), most)));
  rows_.erase(rows_.begin(), rows_.upper_bound(cursor_));
}

// As long as nothing is outstanding the cursor stands just before the entry that owes something.
void OwedRows::end_entry(RaftIndex index) {
  if (now_.empty()) return;
  if (rows_.empty()) cursor_ = std::max(cursor_, RaftIndex(index.value() - 1));
  for (auto& [to, item] : now_) {
    item.set_user(std::get<UserId>(to).value());
    item.set_conversation(std::get<std::string>(to));
    *rows_[index].add_items() = std::move(item);
  }
  now_.clear();
}

state::Feed OwedRows::known_part(const state::Feed& row) {
  state::Feed known;
  for (const state::FeedItem& item : row.items()) {
    if (item.head() == 0 && item.read() == 0 && item.stance_version() == 0 && item.join_request() == 0) continue;
    state::FeedItem& part = *known.add_items();
    part.set_user(item.user());
    part.set_conversation(item.conversation());
    part.set_head(item.head());
    part.set_read(item.read());
    part.set_stance(item.stance());
    part.set_join_request(item.join_request());
  }
  return known;
}

}  // namespace chasqui::model
