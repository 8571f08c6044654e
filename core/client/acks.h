// What this device tells of what it has: one delivered and one read mark per conversation, said again until the server
// confirms that they are committed.
//
// Marks merge by max, so saying one twice, late, or out of order does no harm; a mark that a server drops (too many at
// once) is simply said again: after 2 s, 4 s, ... 30 s, and at the next connection.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/client/gaps.h"
#include "core/client/timers.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class Acks {
 public:
  static constexpr std::uint64_t at_once_max = 256;  // marks in one message; the others follow in the next

  // `delivered` of a group waits longer than all else: its receipts are told once a second, so who said each at once
  // would only wake his radio, and the server, as often as somebody says something.
  Acks(Duration linger, Duration group_linger) : linger_(linger), group_linger_(std::max(linger, group_linger)) {}

  static constexpr Duration quiet_group_linger = seconds(2);
  // A group's delivery acknowledgements let the server defer its response, and are repeated only after `wait`. A `wait`
  // of zero ends this.
  void accept_deferred_responses(Duration wait) { deferred_wait_ = wait; }

  // An acknowledgement covers all earlier events, so it stops below a gap that the server's watermark has not passed.
  // `gaps` must outlive this object.
  void stop_at(const Gaps& gaps) { gaps_ = &gaps; }
  void on_gap_shrunk(const ConversationId& conversation, MonoTime now);
  // Sends one acknowledgement even if it has no news, because the response has the server's watermarks.
  void ask(const ConversationId& conversation) { asks_.insert(conversation); }
  // The user's index has this committed read watermark.
  void on_indexed(const ConversationId& conversation, Seq read);

  // All of 1..seq is on this device's disk, or in a gap.
  void on_taken(const ConversationId& conversation, Seq seq, MonoTime now);
  // The person has seen all of 1..seq, as far as it was delivered. True if that is news.
  bool on_read(const ConversationId& conversation, Seq seq, MonoTime now);
  // What is committed. True if that is news.
  bool on_confirmed(const ConversationId& conversation, Seq delivered, Seq read);
  // The device has only this much (any more): marks above are void, and what was confirmed is to be confirmed anew.
  void go_back(const ConversationId& conversation, Seq taken);
  void confirm_all_anew();
  // Everything unconfirmed is due at once, unsaid as far as the new session knows.
  void on_connected(MonoTime now);

  // What is to be said now; with `riding` (a message leaves anyway) also what would linger. At most at_once_max.
  [[nodiscard]] std::vector<Ack> take(MonoTime now, bool riding, HistoryEpoch epoch);
  [[nodiscard]] MonoTime next_deadline() const { return earlier(lingering_.next(), repeats_.next()); }

  void replay(const ConversationId& conversation, const JournalMarks& record);
  void describe(const ConversationId& conversation, JournalMarks& record) const;
  [[nodiscard]] bool all_confirmed() const;
  [[nodiscard]] Seq read(const ConversationId& conversation) const;
  [[nodiscard]] Seq delivered_confirmed(const ConversationId& conversation) const;
  [[nodiscard]] Seq read_confirmed(const ConversationId& conversation) const;
  [[nodiscard]] std::vector<ConversationId> conversations() const;
  void check_invariants() const;  // invariants.cc

 private:
  struct Lane {
    Seq delivered;              // all of 1..delivered is on this device's disk
    Seq read;                   // the person has seen all of 1..read; at most `delivered`
    Seq delivered_confirmed;    // committed at the server; another device may have raised it further
    Seq read_confirmed;         // likewise
    std::uint32_t repeats = 0;  // acks sent without a confirmation, up to 4; doubles the delay
    [[nodiscard]] bool is_confirmed() const { return delivered_confirmed >= delivered && read_confirmed >= read; }
  };
  void say(const ConversationId& conversation, Lane& lane, MonoTime now, HistoryEpoch epoch, std::vector<Ack>& out);
  [[nodiscard]] Seq ceiling(const ConversationId& conversation, const Lane& lane) const;
  [[nodiscard]] bool has_news(const ConversationId& conversation, const Lane& lane) const;
  [[nodiscard]] Ack ack_of(const ConversationId& conversation, const Lane& lane, HistoryEpoch epoch) const;

  const Gaps* gaps_ = nullptr;
  std::set<ConversationId> asks_;  // at most one for each conversation with gaps
  Duration linger_;
  Duration group_linger_;
  Duration deferred_wait_;
  std::map<ConversationId, Lane> lanes_;
  Timers<ConversationId> lingering_;  // something new to say
  Timers<ConversationId> repeats_;    // said and not confirmed
};

}  // namespace chasqui::client
