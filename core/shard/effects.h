// What a command wants done, as a value: rows to write, marks owed to users' indexes, an answer. apply.cc alone writes.
//
// A refusal is Effects with an answer and nothing else, but where a rule says that something is written all the same.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/ids.h"
#include "core/base/owed.h"
#include "core/shard/apply.h"
#include "core/shard/overlay.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

struct Effects {
  struct Change {
    std::string key;
    std::optional<RowValue> row;  // nullopt: the row is removed
    bool is_new = false;          // certainly: its key is named by this entry, or by a number that was never given
  };

  std::vector<Change> changes;  // in this order; a later one of the same key wins
  std::vector<state::FeedItem> owed;
  std::vector<Consequence> consequences;
  std::optional<RaftIndex> feed_cursor;  // moved to here
  std::int64_t expiries = 0;             // rows `E` written, less those removed
  std::int64_t unnamed_blobs = 0;        // rows `D`, likewise
  struct Naming {                        // a payload names this blob from now on, or (-1) does no more
    ConversationId conversation;
    std::string hash;
    int count = 0;
  };
  std::vector<Naming> namings;                             // core/shard/blobs.h makes changes of them
  std::optional<std::uint32_t> level;                      // the shard's, from the next entry on
  std::optional<std::uint32_t> history_epoch;              // of a new cell's shard
  std::optional<std::int64_t> scrubbed_ms;                 // the new value of state.Shard.scrubbed_ms
  const state::Checksums* checksums_correction = nullptr;  // points into the command
  Reply reply = Done{};

  [[nodiscard]] static Effects only(Reply reply) {
    Effects effects;
    effects.reply = std::move(reply);
    return effects;
  }
  [[nodiscard]] static Effects refused(client::Code code, std::string message, OutboxSeq next = {}) {
    return only(Refused{code, std::move(message), next});
  }

  void put(std::string key, RowValue&& row) { changes.emplace_back(std::move(key), std::move(row), false); }
  void put_new(std::string key, RowValue&& row) { changes.emplace_back(std::move(key), std::move(row), true); }
  void remove(std::string key) { changes.emplace_back(std::move(key), std::nullopt, false); }
  // `user`'s index is to be told, or (a stance) the conversation's shard; 0: says nothing of that.
  void owe(UserId user, const ConversationId& conversation, const Owed& what) {
    state::FeedItem& item = owed.emplace_back();
    item.set_user(user.value());
    item.set_conversation(conversation.str());
    what.put(item);
  }
  // The indexes of all members of a group, but of who is told apart, are to be told of its event `head`, and how many
  // messages there are up to it.
  void owe_group(const ConversationId& conversation, Seq head, std::uint64_t messages) {
    owe(UserId(), conversation, {head.value(), 0, {messages, 0, 0, 0}});
  }
};

// Of a newer program.
[[nodiscard]] inline Effects unknown_command() {
  return Effects::refused(client::UNIMPLEMENTED,
                          "this server does not support that command: upgrade it, then try again");
}

}  // namespace chasqui::shard
