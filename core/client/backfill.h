// Fills the inbox's gaps from their newest end, one page at a time (docs/decisions/0071-recent-events-first.md).
//
// A gap is *required* if the device holds older events, which the gap may edit or delete, or if the user's delivery
// watermark has not passed it. Other gaps are filled only while the owner asks for that.
//
// There is at most one page in progress, in one of these states:
//   - Requested: the server has not responded. A lost connection ends this state.
//   - Storing: the owner has the page, and has not called on_stored() yet. Its range is still a gap, so a crash only
//     repeats the page.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/client/acks.h"
#include "core/client/client.h"
#include "core/client/gaps.h"
#include "core/client/inbox.h"

namespace chasqui::client {

class Backfill {
 public:
  Backfill(Gaps& gaps, const Inbox& inbox, const Acks& acks, Random& random, const Config& config)
      : gaps_(gaps), inbox_(inbox), acks_(acks), random_(random), config_(config) {}

  void on_gap(const ConversationId& conversation);  // It has a new gap, or one from the journal.
  void set_extending(bool is_extending);
  void prefer(const ConversationId& conversation);
  // Call it when a gap may have become required, or when the journal has reached one.
  void wake() { idle_until_ = MonoTime(); }
  [[nodiscard]] bool is_required(const ConversationId& conversation) const;

  // Returns the page to request now, which is then in the state Requested.
  [[nodiscard]] std::optional<Fetch> next_fetch(MonoTime now);
  [[nodiscard]] MonoTime next_deadline() const;
  // A deletion can overtake a page that still has the deleted message. Call it for each event of the inbox.
  void on_event(const ConversationId& conversation, const Event& event);
  // Returns nullopt if the page is no longer wanted, and InvalidArgument if it is malformed.
  [[nodiscard]] absl::StatusOr<std::optional<Backfilled>> on_page(const HistoryPage& page, MonoTime now);
  void on_error(const Error& error, MonoTime now);
  // Returns the page's conversation, or nullopt if `ticket` is not the page in the state Storing.
  std::optional<ConversationId> on_stored(std::uint64_t ticket, MonoTime now);
  void on_connection_lost();
  // The server was restored, so the page in progress may hold lost events.
  void abandon_page();

  void check_invariants(const Requests& requests) const;

 private:
  struct Page {
    ConversationId conversation;
    Gaps::Range range;  // what was requested; in the state Storing, what the page covers
    MonoTime requested_at;
    std::uint64_t ticket = 0;           // 0 in the state Requested
    std::map<Seq, Seq> erased = {};     // while Requested: the deletions of the range's messages, by message
    std::vector<Event> deletions = {};  // while Storing: those of the page that erase something older
    bool is_stale = false;              // too many deletions have overtaken it
  };
  struct Lane {
    MonoTime retry_at;
    std::uint32_t failures = 0;
  };

  [[nodiscard]] std::optional<ConversationId> choose(MonoTime now);
  [[nodiscard]] Page finish();

  Gaps& gaps_;
  const Inbox& inbox_;
  const Acks& acks_;
  Random& random_;
  const Config& config_;
  std::map<ConversationId, Lane> lanes_;  // includes all conversations with gaps
  std::deque<ConversationId> queue_;      // the same conversations, in the order of their turns
  ConversationId preferred_;
  std::optional<Page> page_;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t page_events_ = 64;  // It adapts to the speed of the line.
  MonoTime paused_until_;           // leaves time for everything else
  MonoTime idle_until_;             // No conversation has a turn before this time.
  bool is_extending_ = false;
};

}  // namespace chasqui::client
