// What others have of what this user sent: their delivered and read marks, merged by max.
//
// After a connection the marks of those conversations are asked where something of this user's own may still be unread;
// in a direct conversation that is known, in a group it is always asked. So they are when this device learns late of
// something that the user said: others may have read it before, and that was told to the devices that knew. And once in
// a while, because older servers do not repair lost receipts, and none are pushed for very old group messages.
//
// Bounds: 1,024 members of a conversation, 65,536 marks in all; what is above is told each time it comes, since nobody
// remembers that it came before.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/base/ids.h"
#include "core/client/client.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class Receipts {
 public:
  static constexpr std::uint64_t members_max = 1024;
  static constexpr std::uint64_t marks_max = 65'536;

  explicit Receipts(UserId self) : self_(self) {}

  // An event of this user's own stands at `seq`. True if that is news.
  bool on_own_event(const ConversationId& conversation, Seq seq);
  // It was said a while ago: by another device, while this one was away, or by this one, which had no answer.
  void on_late_event(const ConversationId& conversation, Seq seq);
  // The device has skipped events, among which may be this user's own.
  void on_gap(const ConversationId& conversation);
  // The marks of a member; what to tell the application, if anything grew.
  [[nodiscard]] std::optional<MarksMoved> merge(const ConversationId& conversation, UserId user, Seq delivered,
                                                Seq read);
  [[nodiscard]] Seq own(const ConversationId& conversation) const;  // the last event of this user's own; 0: none
  void forget_all();                                                // a restored server: marks may be lower now
  void rewind(const ConversationId& conversation, Seq last);        // a restored server lacks the events above `last`
  [[nodiscard]] UserId self() const { return self_; }

  // Conversations whose marks are to be asked, 64 at a time.
  void ask_all();
  [[nodiscard]] std::vector<ConversationId> next_to_ask();
  void ask_again(const std::vector<ConversationId>& conversations);

  void replay(const ConversationId& conversation, const JournalMarks& record);
  void describe(const ConversationId& conversation, JournalMarks& record) const;
  [[nodiscard]] std::vector<ConversationId> conversations() const;
  void check_invariants() const;  // invariants.cc

 private:
  struct Lane {
    Seq own;       // the last event of this user's own
    Seq own_late;  // likewise, of those that were heard of late
    Seq own_read;  // of a direct conversation: up to where the other side has read, as far as the journal knows
    std::map<UserId, std::pair<Seq, Seq>> marks;  // delivered, read
    bool has_skipped = false;
  };
  [[nodiscard]] bool is_settled(const ConversationId& conversation, const Lane& lane) const;

  UserId self_;
  std::map<ConversationId, Lane> lanes_;
  std::deque<ConversationId> to_ask_;  // their marks are asked for next, in this order
  std::set<ConversationId> late_;      // to be asked as well
  std::uint64_t marks_ = 0;            // entries in `marks` of all lanes; at most marks_max
};

}  // namespace chasqui::client
