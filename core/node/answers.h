// What several files of the node say and read alike when they answer a request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/index_marks.h"
#include "core/base/keys.h"
#include "core/io.h"
#include "core/shard/receipts.h"

namespace chasqui {

// One sentence for both: a stranger learns nothing about whether it exists.
inline constexpr char not_a_member[] = "you are not a member of this conversation, or it does not exist";
inline constexpr char too_many_reads[] = "the server has too many pending reads: try again";

inline constexpr char bad_token[] = "the token is not valid: log in again";
inline constexpr char nobody[] = "no user has that handle";
inline constexpr char malformed_conversation[] =
    "a conversation ID must have 16 bytes: for a direct chat, the two user IDs in ascending order";

inline constexpr Version last_version{~std::uint64_t{0}};

[[nodiscard]] inline client::Receipt receipt_of(const ConversationId& conversation, UserId about,
                                                const shard::ToldMarks& told) {
  client::Receipt receipt;
  receipt.set_conversation(conversation.str());
  receipt.set_user(about.value());
  receipt.set_delivered_seq(told.delivered.value());
  receipt.set_read_seq(told.read.value());
  return receipt;
}

// Attaches a reply's new unread counts, if it has any, to an Accepted or Acked frame.
template <class Response>
void put_new_counts(const ConversationId& conversation, const IndexMarks& marks, Response& response) {
  if (marks.says_nothing()) return;
  client::Head& head = *response.mutable_counts();
  head.set_conversation(conversation.str());
  head.set_read(marks.read);
  put_counts(marks.counts, head);
}

// The rows of all devices that are logged in to that user's account.
[[nodiscard]] inline RangeRead devices_of(ShardId shard, UserId user) {
  constexpr DeviceId last{std::numeric_limits<std::uint32_t>::max()};
  return {keys::device(shard, user, DeviceId()), keys::device(shard, user, last), Limits{}.devices_max};
}

// The first row of a read's result `at`; nullopt: there is none, or it is no such message.
template <class Message>
std::optional<Message> parsed(const ReadDone& done, std::size_t at) {
  Message message;
  if (at >= done.results.size() || done.results[at].rows.empty()) return std::nullopt;
  if (!message.ParseFromString(done.results[at].rows[0].value)) return std::nullopt;
  return message;
}
template <class Message>
Message parsed_or_empty(const ReadDone& done, std::size_t at) {
  return parsed<Message>(done, at).value_or(Message());
}

}  // namespace chasqui
