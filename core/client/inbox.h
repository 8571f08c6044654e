// The inbox: takes each event of each conversation once and in order.
//
// Three marks per conversation: `taken` (all of 1..taken is in the journal, synced), `journaled` (handed out to be
// synced) and `head` (there is that much, as we were told). taken <= journaled, and journaled + 1 is what is missing
// if head is above.
//
// Invariants: (1) Received comes for taken + 1 only, once its record is synced; (2) what comes again changes nothing;
// (3) what comes above a gap is buffered if there is room, else forgotten: the gap and all above are fetched from the
// history; what a group's history says to be hidden, and an event that is withheld, is passed over like what was taken;
// (4) an event whose payload does not fit its digest is never taken; (5) a backlog that is skipped counts as taken, and
// is recorded in Gaps first (inbox_skip.cc).
//
// Bounds: 256 events above a gap per conversation, 4,096 and 16 MiB in all; 4,096 events and 16 MiB not yet synced; 8
// fetches outstanding; 262,144 conversations. At a bound nothing is lost: it is fetched later. Events taken and not yet
// shown are kept for the application, and bounded by it alone.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/client/chain_trail.h"
#include "core/client/client.h"
#include "core/client/gaps.h"
#include "core/client/journal.h"
#include "core/client/requests.h"
#include "core/client/timers.h"
#include "proto/client.pb.h"

namespace chasqui::client {

struct Fetch {
  ConversationId conversation;
  Seq after;
  std::uint32_t limit = 0;
  bool newest = false;          // the events below `after` instead
  bool compares_links = false;  // It needs the anchors at the conversation's floor (client.proto, History.sparse).
};

class Inbox {
 public:
  static constexpr std::uint64_t lane_buffer_events_max = 256;
  static constexpr std::uint64_t buffer_events_max = 4096;
  static constexpr std::uint64_t buffer_bytes_max = 16 * 1024 * 1024;
  static constexpr std::uint64_t unsynced_events_max = 4096;
  static constexpr std::uint64_t unsynced_bytes_max = 16 * 1024 * 1024;
  static constexpr std::uint64_t fetches_max = 8;
  static constexpr std::uint64_t fetch_events_max = 200;
  static constexpr std::uint64_t conversations_max = 262'144;
  static_assert(fetch_events_max <= unsynced_events_max / 2, "a page fits the room that a fetch waits for");

  // `fetch` false: heads are followed, nothing is taken.
  Inbox(Journal& journal, Random& random, Duration retry_base, Duration retry_cap, bool fetch)
      : journal_(journal), random_(random), retry_base_(retry_base), retry_cap_(retry_cap), fetch_(fetch) {}

  // See Config::recent_events. `gaps` must outlive the inbox. It skips nothing while `needs_order` is true.
  void skip_backlogs(Gaps& gaps, std::uint32_t recent_events, std::function<bool(const ConversationId&)> needs_order);
  [[nodiscard]] std::vector<Skip> take_skips() { return std::exchange(skips_, {}); }
  void prefer(const ConversationId& conversation);  // If backlogs are skipped, its fetch comes next.
  void on_backfilled_deletion(const ConversationId& conversation, const Event& deletion);
  [[nodiscard]] bool has_queued_fetches() const { return !queue_.empty(); }

  // An event, pushed or of a page. InvalidArgument: it is malformed, or not what its digest says; nothing is taken.
  absl::Status on_event(const ConversationId& conversation, const Event& event);
  void note_head(const ConversationId& conversation, Seq head);
  // The same, of which an event is probably on its way: fetched only if it is not there at `at`.
  void expect_head(const ConversationId& conversation, Seq head, MonoTime at);

  // What to ask for now; it is then outstanding until on_page, on_fetch_error or on_connection_lost.
  [[nodiscard]] std::optional<Fetch> next_fetch(MonoTime now);
  [[nodiscard]] MonoTime next_deadline(MonoTime now) const;
  absl::Status on_page(const ConversationId& conversation, const HistoryPage& page, MonoTime now);
  void on_fetch_error(const ConversationId& conversation, const Error& error, MonoTime now);
  void on_connected();
  void on_connection_lost();

  // Everything that has become safe is taken, and handed to the application. Returns the conversations in which
  // a range was passed over.
  std::vector<ConversationId> on_persisted(std::vector<Received>& out);
  void mark_shown(const ConversationId& conversation, Seq seq);

  // What a deletion erases, or whose time is over by the server's clock, goes from what is kept here at once, and from
  // the journal when its owner replaces it.
  void expire(WallTime wall);
  // The same for the messages that are older than the server's retention cutoff (Pong.erase_before_ms), and their
  // edits.
  void erase_before(LogTime cutoff);
  // A send of one's own is that event: what it said stands in the journal, if it has not been replaced since.
  void note_own(const ConversationId& conversation, Seq seq);
  [[nodiscard]] std::optional<WallTime> next_expiry() const { return next_expiry_; }
  [[nodiscard]] bool holds_erased() const { return holds_erased_; }
  void journal_replaced();

  // After a restore: rewinds each conversation to the last event that the server shares. `epoch` is the device's.
  void verify_all(HistoryEpoch epoch);
  // Whether an event has contradicted the stored hash chain since the last call.
  [[nodiscard]] bool take_divergence() { return std::exchange(has_diverged_, false); }
  // A request for the most recent stored event, unless a fetch will check its chain anyway. If a server has lost any
  // event by going back to a copy of its data, it has lost this one. Nothing if it is not newer than `after_ms`.
  [[nodiscard]] std::optional<Fetch> probe(std::int64_t after_ms);
  void on_probe(const ConversationId& conversation, const HistoryPage& page);
  [[nodiscard]] bool is_verifying() const { return !verifying_.empty(); }
  [[nodiscard]] bool is_verifying(const ConversationId& conversation) const {
    return verifying_.contains(conversation);
  }

  absl::Status replay(const ConversationId& conversation, const JournalTaken& record, Event& event);
  absl::Status replay(const ConversationId& conversation, const JournalPosition& record);
  void replay(const ConversationId& conversation, const JournalShown& record);
  void compact(std::vector<JournalRecord>& out) const;

  [[nodiscard]] Seq taken(const ConversationId& conversation) const;
  [[nodiscard]] Seq shown(const ConversationId& conversation) const;
  [[nodiscard]] Seq head(const ConversationId& conversation) const;  // known, or taken
  [[nodiscard]] std::vector<Received> not_shown() const;
  // The last event of that user's in each conversation where it waits for what is missing below.
  [[nodiscard]] std::vector<std::pair<ConversationId, Seq>> waiting_of(UserId user) const;
  [[nodiscard]] std::vector<ConversationId> conversations() const;
  void check_invariants(const Requests& requests) const;  // invariants.cc

 private:
  struct Lane {
    Seq taken;                       // all of 1..taken is synced; shown <= taken <= journaled
    Seq journaled;                   // all of 1..journaled was handed to the journal
    Seq shown;                       // the application has shown all of 1..shown
    Seq shown_elsewhere;             // up to here the journal holds nothing of what was shown
    bool own_in_journal = false;     // sends that were answered
    bool has_deletion = false;       // one was taken since the journal was replaced
    Seq head;                        // the highest seq that the server is known to have
    Seq head_since_fetch;            // told while a fetch is outstanding: its page may not know it yet
    Seq expected;                    // see expect_head
    std::map<Seq, Event> above_gap;  // came early; all above `journaled`
    std::deque<Event> kept;          // shown + 1 .. journaled, less what is hidden
    ChainTrail trail;
    std::uint32_t failures = 0;     // fetches in a row that brought nothing; doubles the delay
    bool fetching = false;          // a page is unanswered; never together with `queued`
    bool queued = false;            // it is in queue_
    bool is_skipping = false;       // The outstanding fetch asks for the newest events.
    bool is_chain_checked = false;  // An event of this connection has continued the trail.
  };
  struct Unsynced {
    std::uint64_t record = 0;
    ConversationId conversation;
    Seq seq;
    std::uint64_t bytes = 0;
    bool is_hidden = false;  // all up to `seq` is not for this user: nothing is handed to the application
  };

  Lane* lane_of(const ConversationId& conversation);
  [[nodiscard]] const Lane* find(const ConversationId& conversation) const;
  [[nodiscard]] bool has_room(std::uint64_t share) const;
  void take(const ConversationId& conversation, Lane& lane, const Event& event);
  void note_erasure(Lane& lane, const Event& event);
  void take_what_follows(const ConversationId& conversation, Lane& lane);
  void buffer(Lane& lane, const Event& event);
  void forget(Lane& lane, Seq seq);
  absl::Status pass_hidden(const ConversationId& conversation, Lane& lane, const HistoryPage& page, int& at);
  void pass(const ConversationId& conversation, Lane& lane, Seq to);
  // That all up to where it is journaled has its place.
  [[nodiscard]] static JournalRecord position_record(const ConversationId& conversation, const Lane& lane);
  [[nodiscard]] bool wants(const ConversationId& conversation, const Lane& lane) const;
  void want(const ConversationId& conversation, Lane& lane);
  void retry(const ConversationId& conversation, Lane& lane, MonoTime now, std::uint32_t retry_after_ms);
  void verify(const ConversationId& conversation, Lane& lane, const HistoryPage& page, MonoTime now);
  void go_back(Lane& lane, Seq last);
  [[nodiscard]] std::uint64_t recent_share() const;
  [[nodiscard]] std::optional<Fetch> skipping_fetch(const ConversationId& conversation, Lane& lane);
  void skip_to(const ConversationId& conversation, Lane& lane, const Event& first);

  Journal& journal_;
  Random& random_;
  Duration retry_base_;
  Duration retry_cap_;
  bool fetch_;
  Gaps* gaps_ = nullptr;
  std::uint64_t recent_events_ = 0;
  std::function<bool(const ConversationId&)> needs_order_;
  std::vector<Skip> skips_;  // of the page that is being taken
  std::map<ConversationId, Lane> lanes_;
  std::set<ConversationId> behind_;                 // want a fetch, whether they wait for it or not
  std::map<ConversationId, ForkSearch> verifying_;  // their heads are in doubt after a restore (R14)
  std::deque<ConversationId> queue_;                // whose turn it is to fetch
  Timers<ConversationId> retries_;
  Timers<ConversationId> expectations_;
  MonoTime paused_until_{};              // the server asked us to slow down
  std::deque<Unsynced> unsynced_;        // journaled and not taken yet, by record
  std::uint64_t unsynced_bytes_ = 0;     // the sum of their bytes
  std::uint64_t buffered_ = 0;           // events in above_gap of all lanes
  std::uint64_t buffered_bytes_ = 0;     // their size, serialized
  std::uint64_t fetching_ = 0;           // lanes with `fetching`; at most fetches_max
  std::optional<WallTime> next_expiry_;  // of an event in the journal, or before
  std::optional<LogTime> oldest_;        // the time of the oldest content in the journal, or before
  bool holds_erased_ = false;            // the journal may hold a deleted or expired payload
  bool has_diverged_ = false;
  Seq probed_;  // the event that the last probe asked for
};

// Erases what it says if its time is over. True: it has.
bool expire_copy(Event& event, WallTime wall);

// InvalidArgument: no seq, or the payload is not what the digest says.
[[nodiscard]] absl::Status check_event(const Event& event);

}  // namespace chasqui::client
