// The ranges of events that the inbox has skipped, and that the device does not have yet (Config::recent_events).
//
// All gaps lie at or below the inbox's position. A gap may include events that the device has, which are then fetched
// twice, but an event that it lacks is always in a gap.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/seq_ranges.h"
#include "core/client/journal.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class Gaps {
 public:
  // Of one conversation. Beyond that, the newest two are joined.
  static constexpr std::size_t ranges_max = 8;

  struct Range {
    Seq first;
    Seq last;
  };

  explicit Gaps(Journal& journal) : journal_(journal) {}

  // These two write a record. `deletions` are the events of the filled range that erase something older.
  void add(const ConversationId& conversation, Range range);
  void remove(const ConversationId& conversation, Range range, const std::vector<Event>& deletions = {});
  // The record of the inbox's position implies this, so it writes none.
  void truncate(const ConversationId& conversation, Seq last);

  [[nodiscard]] const std::map<ConversationId, SeqRanges>& all() const { return gaps_; }
  [[nodiscard]] SeqRanges of(const ConversationId& conversation) const;
  [[nodiscard]] std::optional<Range> newest(const ConversationId& conversation) const;
  // Returns the highest seq up to which the device has everything above `after`, or nullopt if there is no such limit.
  [[nodiscard]] std::optional<Seq> complete_up_to(const ConversationId& conversation, Seq after) const;

  [[nodiscard]] absl::Status replay(const ConversationId& conversation, const JournalGaps& record);
  void compact(std::vector<JournalRecord>& out) const;
  void check_invariants() const;

 private:
  void put(const ConversationId& conversation, SeqRanges ranges);
  [[nodiscard]] JournalRecord record(const ConversationId& conversation) const;

  Journal& journal_;
  std::map<ConversationId, SeqRanges> gaps_;  // none is empty
};

}  // namespace chasqui::client
