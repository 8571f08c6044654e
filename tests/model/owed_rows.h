// What a shard owes to users' indexes and has not said to be done: a row for each entry that owes something. The model
// knows which events and marks these are; how far the shard's cursor stands is known here alone.
#pragma once

#include <map>
#include <string>
#include <tuple>

#include "core/base/ids.h"
#include "proto/state.pb.h"

namespace chasqui::model {

class OwedRows {
 public:
  // By the entry under way. No user: all members of that group.
  void owe(UserId user, const ConversationId& conversation, Seq head, Seq read);
  // To the conversation's shard: what the user says of the other.
  void owe_stance(UserId user, const ConversationId& conversation, std::uint32_t stance);
  void owe_join_request(UserId admin, const ConversationId& group, RaftIndex index);
  void move_cursor(RaftIndex to, RaftIndex now);
  void end_entry(RaftIndex index);

  [[nodiscard]] RaftIndex cursor() const { return cursor_; }
  [[nodiscard]] const std::map<RaftIndex, state::Feed>& rows() const { return rows_; }
  // Of a stored row, what is known here: whose index is owed which head and read mark, join requests and stances.
  [[nodiscard]] static state::Feed known_part(const state::Feed& row);

 private:
  std::map<std::tuple<UserId, std::string, bool>, state::FeedItem> now_;  // to the conversation's shard: true
  std::map<RaftIndex, state::Feed> rows_;
  RaftIndex cursor_;
};

}  // namespace chasqui::model
