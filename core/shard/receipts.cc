#include "core/shard/receipts.h"

#include <algorithm>

#include "core/base/bounds.h"
#include "core/base/points.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"
#include "core/shard/steps.h"
#include "core/wire/tick_counter.h"

namespace chasqui::shard {
namespace {

Seq last_seen(const Intervals& intervals, std::uint64_t mark) {
  const VisibleRanges ranges = visible(intervals, Seq(mark));
  return ranges.empty() ? Seq() : ranges.back().to;
}

client::MemberReceipt receipt(UserId about, Seq seq, const ToldMarks& told, const state::MemberSteps& steps) {
  client::MemberReceipt line;
  line.set_user(about.value());
  line.set_delivered(told.delivered >= seq);
  line.set_read(told.read >= seq);
  if (line.delivered()) line.set_delivered_ms(passed_ms(steps.delivered(), seq));
  const state::Steps& reads = CHASQUI_CANARY("read_when_delivered") ? steps.delivered() : steps.read();
  if (line.read()) line.set_read_ms(passed_ms(reads, seq));
  return line;
}

}  // namespace

ToldMarks told_of(const state::Header& header, const ConversationId& conversation, UserId about, UserId reader) {
  const state::DirectMember* marks = member(&header, conversation, about);
  if (about == reader) return {Seq(marks->delivered()), Seq(marks->read())};
  if (marks->held() || !tells_marks(header, conversation, about)) {
    return {Seq(marks->told_delivered()), Seq(marks->told_read())};
  }
  return {Seq(marks->delivered()), Seq(marks->read_told())};
}

ToldMarks told_of(const MemberMarks& marks, UserId about, const state::Member& reader) {
  if (about.value() == reader.user()) return {Seq(marks.delivered), Seq(marks.read)};
  return {last_seen(reader.intervals(), marks.delivered), last_seen(reader.intervals(), marks.read_told)};
}

std::vector<client::MemberReceipt> receipts_of(const state::Header& header, const ConversationId& conversation,
                                               UserId reader, Seq seq) {
  const UserId other = conversation.other_than(reader);
  if (other == reader) return {};
  return {
      receipt(other, seq, told_of(header, conversation, other, reader), member(&header, conversation, other)->steps())};
}

std::vector<client::MemberReceipt> receipts_of(const state::Group& group, const state::GroupMarks& marks,
                                               const state::Member& reader, Seq seq) {
  std::vector<client::MemberReceipt> lines;
  for (const state::Member& member : group.members()) {
    if (member.user() == reader.user() || !is_told(member, seq)) continue;
    const UserId user(member.user());
    const state::MemberSteps* steps = steps_of(marks, user);
    lines.push_back(receipt(user, seq, told_of(marks_of(marks, user), user, reader),
                            steps == nullptr ? state::MemberSteps::default_instance() : *steps));
    lines.back().set_is_passive(member.is_passive());
  }
  return lines;
}

client::ReceiptCounts counted_receipts(const state::Group& group, const state::GroupMarks& marks,
                                       const state::Member& reader, Seq seq) {
  wire::TickCounter counter;
  for (const state::Member& member : group.members()) {
    if (member.user() == reader.user() || !is_told(member, seq)) continue;
    const UserId user(member.user());
    const ToldMarks told = told_of(marks_of(marks, user), user, reader);
    counter.add(member.is_passive(), told.delivered >= seq, told.read >= seq);
  }
  client::ReceiptCounts counts = counter.counts();
  counts.set_seq(seq.value());
  return counts;
}

bool is_counted(const state::Group& group) {
  return static_cast<std::uint64_t>(group.members_size()) > bounds::receipt_names_max;
}

}  // namespace chasqui::shard
