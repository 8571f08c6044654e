#include "sim/invariants/i35_rows.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "sim/invariants/told_event.h"

namespace chasqui::sim {

void RowsRight::see(Time at, const Fact& fact) {
  if (const auto* index = fact.get_if<IndexFound>()) {
    const Seq head = model_.last_for(index->conversation, index->user);
    const Seq read = model_.marks(index->conversation, index->user).read;
    const Model::Unread unread = model_.unread(index->conversation, index->user);
    const std::uint64_t mentions = model_.named(index->conversation, index->user);
    check(index->mentions == mentions, at, [&] {
      return absl::StrCat("node ", index->node, " has stored that user ", index->user.value(), " was named ",
                          index->mentions, " times in ", index->conversation.hex(), ": it is ", mentions);
    });
    const bool is_right = index->head == head && index->read == read && index->unread == unread.messages &&
                          index->unread_mentions == unread.mentions;
    return check(is_right, at, [&] {
      return absl::StrCat("node ", index->node, " has stored for user ", index->user.value(), " that ",
                          index->conversation.hex(), " goes to ", index->head.value(), ", is read to ",
                          index->read.value(), " and has ", index->unread, " unread, ", index->unread_mentions,
                          " of these for them: it is ", head.value(), ", ", read.value(), ", ", unread.messages,
                          " and ", unread.mentions);
    });
  }
  if (const auto* account = fact.get_if<AccountFound>()) {
    const auto& stances = model_.accounts().stances();
    std::uint64_t gates = 0;
    for (auto it = stances.lower_bound({account->user, UserId()}); it != stances.end(); ++it) {
      if (it->first.first != account->user) break;
      if (it->second != state::NOTHING_SAID) ++gates;
    }
    return check(account->gates == gates, at, [&] {
      return absl::StrCat("node ", account->node, " has stored that user ", account->user.value(),
                          " has accepted or blocked ", account->gates, " others: they are ", gates);
    });
  }
  const auto* rows = fact.get_if<RowsFound>();
  if (rows == nullptr) return;
  const std::string wrong = difference(*rows);
  check(wrong.empty(), at, [&] {
    return absl::StrCat("node ", rows->node, " has stored of ", rows->conversation.hex(), " another thing: ", wrong);
  });
}

std::string RowsRight::difference(const RowsFound& rows) const {
  if (std::string wrong = difference_of_header(rows); !wrong.empty()) return wrong;
  const GroupModel* group = model_.group(rows.conversation);
  const bool has_members = group != nullptr && group->size() > 0;
  if (rows.group == nullptr && has_members) return "there is no group";
  if (rows.group != nullptr && group != nullptr) {
    if (std::string wrong = group->difference(*rows.group); !wrong.empty()) return wrong;
  }
  auto row = rows.events->begin();
  for (Seq seq(1); seq <= model_.head(rows.conversation); seq = seq.next()) {
    const bool is_stored = row != rows.events->end() && Seq(row->seq()) == seq;
    if (is_stored == model_.is_deleted(rows.conversation, seq))
      return absl::StrCat("the number of events: event ", seq.value(),
                          is_stored ? " should be deleted" : " is missing");
    if (is_stored) ++row;
  }
  if (row != rows.events->end()) return "the number of events";
  const AskedAt now{model_.head(rows.conversation), model_.erased(), true};
  for (const client::Event& event : *rows.events) {
    std::string wrong = fault_of_event(model_, rows.conversation, UserId(event.sender()), event, now);
    if (!wrong.empty()) return absl::StrCat("event ", event.seq(), ": ", wrong);
  }
  return difference_of_chain(rows);
}

// "Each event's link is the hash of the link before and its digest"; it stands at every 64th event, and at the head.
std::string RowsRight::difference_of_chain(const RowsFound& rows) const {
  std::string link(32, '\0');
  auto row = rows.events->begin();
  for (Seq seq(1); seq <= model_.head(rows.conversation); seq = seq.next()) {
    link = std::string(view(blake2b_256(link, model_.event(rows.conversation, seq)->digest)));
    if (seq == model_.floor(rows.conversation) && (rows.floor == nullptr || rows.floor->chain() != link))
      return "the chain at the floor";
    if (model_.is_deleted(rows.conversation, seq)) continue;
    if (row++->chain() != (seq.value() % 64 == 0 ? link : "")) return absl::StrCat("the chain at event ", seq.value());
  }
  return rows.header->chain() == (rows.events->empty() ? "" : link) ? "" : "the chain";
}

std::string RowsRight::difference_of_header(const RowsFound& rows) const {
  const state::Header& header = *rows.header;
  const Model::Conversation& known = *model_.conversation(rows.conversation);
  if (header.head() != known.events.size()) return "the head";
  if (header.timer_s() != known.timer_s) return "the timer";
  if (header.retention_seq() != known.retention_seq) return "the progress of retention";
  if (header.floor_seq() != known.floor) return "the floor";
  const auto is_same = [](std::uint64_t one, Seq other) { return one == other.value(); };
  if (!std::equal(header.pins().begin(), header.pins().end(), known.pins.begin(), known.pins.end(), is_same)) {
    return "the pins";
  }
  const UserId users[] = {rows.conversation.lower(), rows.conversation.higher()};
  for (int i = 0; i < header.members_size() && !rows.conversation.is_group(); ++i) {
    const Model::Marks marks = model_.marks(rows.conversation, users[i]);
    if (header.members(i).delivered() != marks.delivered.value()) return "what is delivered";
    if (header.members(i).read() != marks.read.value()) return "what is read";
    if (header.members(i).leaver_flag() != model_.leaver_flag(rows.conversation, users[i])) return "a leaver's flag";
  }
  return {};
}

}  // namespace chasqui::sim
