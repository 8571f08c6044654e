#include "core/client/gaps.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace chasqui::client {

void Gaps::add(const ConversationId& conversation, Range range) {
  SeqRanges ranges = of(conversation);
  if (!ranges.add(range.first.value(), range.last.value())) return;
  put(conversation, std::move(ranges));
  journal_.write(record(conversation));
}

void Gaps::remove(const ConversationId& conversation, Range range, const std::vector<Event>& deletions) {
  SeqRanges ranges = of(conversation);
  ranges.remove(range.first.value(), range.last.value());
  put(conversation, std::move(ranges));
  JournalRecord changed = record(conversation);
  for (const Event& deletion : deletions) *changed.mutable_gaps()->add_deletions() = deletion;
  journal_.write(changed);
}

void Gaps::truncate(const ConversationId& conversation, Seq last) {
  SeqRanges ranges = of(conversation);
  ranges.truncate(last);
  put(conversation, std::move(ranges));
}

void Gaps::put(const ConversationId& conversation, SeqRanges ranges) {
  while (ranges.size() > ranges_max) ranges.add(ranges.numbers().rbegin()[2], ranges.numbers().back());
  if (ranges.empty()) {
    gaps_.erase(conversation);
  } else {
    gaps_[conversation] = std::move(ranges);
  }
}

SeqRanges Gaps::of(const ConversationId& conversation) const {
  const auto found = gaps_.find(conversation);
  return found == gaps_.end() ? SeqRanges() : found->second;
}

std::optional<Gaps::Range> Gaps::newest(const ConversationId& conversation) const {
  const auto found = gaps_.find(conversation);
  if (found == gaps_.end()) return std::nullopt;
  const auto end = found->second.numbers().rbegin();
  return Range{Seq(end[1]), Seq(end[0])};
}

std::optional<Seq> Gaps::complete_up_to(const ConversationId& conversation, Seq after) const {
  const auto found = gaps_.find(conversation);
  if (found == gaps_.end()) return std::nullopt;
  const std::vector<std::uint64_t>& ends = found->second.numbers();
  for (std::size_t i = 0; i < ends.size(); i += 2) {
    if (Seq(ends[i + 1]) > after) return std::max(after, Seq(ends[i] - 1));
  }
  return std::nullopt;
}

JournalRecord Gaps::record(const ConversationId& conversation) const {
  JournalRecord record;
  record.mutable_gaps()->set_conversation(conversation.str());
  const SeqRanges ranges = of(conversation);
  record.mutable_gaps()->mutable_ranges()->Add(ranges.numbers().begin(), ranges.numbers().end());
  return record;
}

absl::Status Gaps::replay(const ConversationId& conversation, const JournalGaps& record) {
  std::optional<SeqRanges> ranges = SeqRanges::from(record.ranges());
  if (!ranges) {
    return absl::InvalidArgumentError(absl::StrCat("journal: the skipped ranges of conversation ", conversation.hex(),
                                                   " are invalid: the file is damaged or is not a journal"));
  }
  put(conversation, *std::move(ranges));
  return absl::OkStatus();
}

void Gaps::compact(std::vector<JournalRecord>& out) const {
  for (const auto& [conversation, ranges] : gaps_) out.push_back(record(conversation));
}

void Gaps::check_invariants() const {
  constexpr std::size_t checked_max = 64;
  if (gaps_.size() > checked_max) return;
  for (const auto& [conversation, ranges] : gaps_)
    CHASQUI_ASSERT(!ranges.empty() && ranges.size() <= ranges_max, "a listed conversation has a few gaps");
}

}  // namespace chasqui::client
