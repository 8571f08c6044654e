// The conversations in which one session's user has written, and may still get receipts. After a fault, the gateway
// reads their watermarks again (core/node/messaging/refresher.h).
//
// A direct conversation is removed when the other member has read the user's last message. A group stays, because the
// gateway does not know its members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/base/ids.h"
#include "proto/client.pb.h"

namespace chasqui::gateway {

class AwaitedReceipts {
 public:
  // One more replaces the conversation in which the user has written least recently.
  static constexpr std::size_t conversations_max = 1'024;

  // Whether the session needs the watermarks from before it began. No receipt brings those.
  enum class Backlog : std::uint8_t { None, Missing, Requested };

  struct Entry {
    ConversationId conversation;
    Seq own;                    // the user's last event; 0: unknown
    std::uint64_t digest = 0;   // of the watermarks that the session has; 0: none or unknown
    std::uint32_t written = 0;  // orders the entries by the user's last event; 0: it predates the session
    std::uint16_t shard = 0;
    bool is_overtaken = false;  // a receipt was pushed since begin_refresh(), so the result may be older
    Backlog backlog = Backlog::None;
  };

  // How the gateway has learned of the user's event.
  enum class Source : std::uint8_t { Write, History, MarksRequest };
  // Returns whether `own` is news.
  bool add(const ConversationId& conversation, ShardId shard, Seq own, Source source);
  // A client that fetches an event of its user requests the watermarks, unless it has written a later event. This
  // returns true once in that case, and the caller must then refresh the session.
  [[nodiscard]] bool take_missing_backlog(const ConversationId& conversation);

  // These record frames that the session of `self` is sent.
  void sent(UserId self, const client::Receipt& receipt);
  void sent(const client::GroupReceipts& receipts);
  void sent(UserId self, const client::MarksPage& page);

  // Returns the Marks requests for all conversations of `shard`.
  [[nodiscard]] std::vector<client::ClientFrame> begin_refresh(ShardId shard);
  struct Refreshed {
    std::vector<client::ServerFrame> frames;  // only for watermarks that the session may lack
    bool is_complete = true;                  // false: the refresh must be repeated
  };
  [[nodiscard]] Refreshed end_refresh(UserId self, const client::MarksPage& page);

  [[nodiscard]] std::span<const Entry> entries() const { return entries_; }
  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  [[nodiscard]] bool has_written() const { return writes_ != 0; }
  void check_invariants() const;

 private:
  [[nodiscard]] Entry* find(const std::optional<ConversationId>& conversation);
  // May remove `entry`.
  void record(Entry& entry, std::uint64_t digest, const client::Receipt& direct);

  std::vector<Entry> entries_;  // sorted by conversation
  std::uint32_t writes_ = 0;
};

}  // namespace chasqui::gateway
