// What was said in a conversation: of a direct one to its two members, of a group to its members, as far as their
// intervals go. Everybody else hears the one sentence, in the same number of reads, whether there is such a group or
// not.
#include "core/node/requests/history.h"

#include <algorithm>
#include <utility>

#include "core/base/keys.h"
#include "core/node/requests/requests.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"
#include "core/shard/group.h"

namespace chasqui::requests {
namespace {

constexpr std::uint64_t usual_limit = 50;
constexpr Seq last_seq{~std::uint64_t{0}};

// Which of the seqs that may be seen a page is to hold: at most `limit`, ascending, apart from each other.
shard::VisibleRanges wanted(const shard::VisibleRanges& seen, const client::History& asked_for, std::uint64_t limit) {
  shard::VisibleRanges all;
  const Seq bound(asked_for.after_seq());
  for (shard::SeqRange range : seen) {
    if (asked_for.newest()) {
      if (bound) range.to = std::min(range.to, Seq(bound.value() - 1));
    } else {
      range.from = std::max(range.from, bound == last_seq ? bound : bound.next());
    }
    if (range.from <= range.to) all.push_back(range);
  }
  if (asked_for.newest()) std::reverse(all.begin(), all.end());
  shard::VisibleRanges page;
  for (shard::SeqRange range : all) {
    if (limit == 0) break;
    const std::uint64_t count = std::min(limit, range.to.value() - range.from.value() + 1);
    limit -= count;
    if (asked_for.newest()) {
      range.from = Seq(range.to.value() - count + 1);
    } else {
      range.to = Seq(range.from.value() + count - 1);
    }
    page.push_back(range);
  }
  return page;
}

// What lies in [from, to] and is not seen.
void put_hidden(const shard::VisibleRanges& seen, std::uint64_t from, std::uint64_t to, client::HistoryPage& page) {
  const auto hide = [&page](std::uint64_t first, std::uint64_t last) {
    if (first > last) return;
    client::SeqRange& range = *page.add_hidden();
    range.set_from(first);
    range.set_to(last);
  };
  for (const shard::SeqRange& range : seen) {
    if (range.to.value() < from) continue;
    if (range.from.value() > to) break;
    if (range.from.value() > from) hide(from, range.from.value() - 1);
    from = range.to.value() + 1;
  }
  hide(from, to);
}

// Call after the page's head is set: a former member must not learn how far the group has gone since.
void put_restore_points(const state::Header& header, HistoryEpoch epoch, client::HistoryPage& page) {
  for (const state::RestorePoint& stored : header.restore_points()) {
    client::RestorePoint& point = *page.add_restore_points();
    point.set_epoch(stored.epoch());
    point.set_previous_epoch(stored.previous_epoch());
    point.set_seq(std::min(stored.seq(), page.head()));
  }
  const bool began_after_restore = epoch > HistoryEpoch(1) && header.restore_points().empty();
  if (began_after_restore) page.add_restore_points()->set_epoch(static_cast<std::uint32_t>(epoch.value()));
}

void group_events(Service& node, Now now, const Shard& shard, const RequestPtr& request, const state::Header& header,
                  const shard::VisibleRanges& seen, bool is_member, Outputs& out) {
  const client::History& asked_for = request->frame.history();
  const auto conversation = ConversationId::parse(asked_for.conversation());
  const std::uint64_t limit =
      std::min<std::uint64_t>(asked_for.limit() == 0 ? usual_limit : asked_for.limit(), node.limits().page_events_max);
  const shard::VisibleRanges ranges = wanted(seen, asked_for, limit);
  std::vector<RangeRead> reads;
  for (const shard::SeqRange& range : ranges) {
    RangeRead events;
    events.begin = keys::event(shard.id, *conversation, range.from);
    events.end = keys::event(shard.id, *conversation, range.to.next());
    events.rows_max = range.to.value() - range.from.value() + 1;
    events.bytes_max = node.limits().page_bytes_max;
    events.backwards = asked_for.newest();
    reads.push_back(std::move(events));
  }
  const std::uint64_t last = seen.empty() ? 0 : seen.back().to.value();
  client::HistoryPage standing;  // how the conversation stands now: only for who is in it
  if (is_member) {
    standing.set_chain(header.chain());
    standing.set_timer_s(header.timer_s());
    for (const std::uint64_t pin : header.pins()) {
      const bool is_seen = std::any_of(seen.begin(), seen.end(), [&](const shard::SeqRange& range) {
        return range.from <= Seq(pin) && Seq(pin) <= range.to;
      });
      if (is_seen) standing.add_pins(pin);
    }
  }
  standing.set_head(last);
  put_restore_points(header, shard.machine.history_epoch(), standing);
  const auto finish = [&node, request, seen, last, standing](Now then, ReadDone& done, Outputs& outputs) {
    const client::History& history = request->frame.history();
    client::ServerFrame frame;
    client::HistoryPage& page = *frame.mutable_history();
    page = standing;
    page.set_conversation(history.conversation());
    std::uint64_t bytes = 0;
    bool is_cut = false;
    for (const RangeResult& result : done.results) {
      for (const Row& row : result.rows) {
        if (bytes >= node.limits().page_bytes_max) is_cut = true;
        if (is_cut) break;
        bytes += row.value.size();
        if (!page.add_events()->ParseFromString(row.value)) page.mutable_events()->RemoveLast();
      }
      is_cut = is_cut || result.more;
      if (is_cut) break;
    }
    if (history.newest()) std::reverse(page.mutable_events()->begin(), page.mutable_events()->end());
    for (client::Event& event : *page.mutable_events()) forget_later(event, last);
    const bool is_empty = page.events().empty();
    if (!history.newest() && history.after_seq() < last) {
      const std::uint64_t to = is_empty ? last : page.events(page.events_size() - 1).seq();
      put_hidden(seen, history.after_seq() + 1, to, page);
    } else if (history.newest() && !is_empty) {
      put_hidden(seen, page.events(0).seq(), page.events(page.events_size() - 1).seq(), page);
    }
    for (client::Event& event : *page.mutable_events()) hide_expired(node.clock(), then, event);
    node.respond(then, request->asker, std::move(frame), outputs);
  };
  if (reads.empty()) {
    ReadDone none;
    return finish(now, none, out);
  }
  node.read_for(now, request->asker, std::move(reads), finish, out);
}

// In two reads: first who is asking, then what he sees. The head of the first bounds the second, so an interval that
// ends between them gives nothing more.
void group_history(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto conversation = ConversationId::parse(request->frame.history().conversation());
  std::vector<RangeRead> rows{RangeRead::row(keys::header(shard.id, *conversation)),
                              RangeRead::row(keys::group(shard.id, *conversation)),
                              RangeRead::row(keys::former(shard.id, *conversation, request->user))};
  const auto answer = [&node, &shard, request](Now then, ReadDone& done, Outputs& outputs) {
    const auto header = parsed<state::Header>(done, 0);
    const auto group = parsed<state::Group>(done, 1);
    const auto former = parsed<state::FormerMember>(done, 2);
    const state::Member* member = group ? shard::find_member(*group, request->user) : nullptr;
    if (!header || (member == nullptr && !former)) {
      return node.refuse(then, request->asker, client::PERMISSION_DENIED, not_a_member, outputs);
    }
    const shard::Intervals& intervals = member != nullptr ? member->intervals() : former->intervals();
    const shard::VisibleRanges seen = shard::visible(intervals, Seq(header->head()));
    group_events(node, then, shard, request, *header, seen, member != nullptr, outputs);
  };
  node.read_fresh(now, shard, request->asker, std::move(rows), answer, out);
}

}  // namespace

void forget_later(client::Event& event, std::uint64_t last) {
  if (event.edited_by() > last) {
    event.clear_edited_by();
    event.clear_edits();
  }
  if (event.erased_by() > last) event.set_erased_by(last);
}

void hide_expired(const ClockGuard& clock, Now now, client::Event& event) {
  if (event.payload().empty() || !clock.hides(now, event.expires_ms())) return;
  event.clear_payload();
  event.clear_blobs();
  event.set_expired(true);
}

void history(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::History& asked_for = request->frame.history();
  const auto conversation = ConversationId::parse(asked_for.conversation());
  if (!conversation) return node.refuse(now, request->asker, client::INVALID_ARGUMENT, malformed_conversation, out);
  if (conversation->is_group()) return group_history(node, now, shard, request, out);
  if (!conversation->has_direct_member(request->user)) {
    return node.refuse(now, request->asker, client::PERMISSION_DENIED, not_a_member, out);
  }
  RangeRead events;
  events.rows_max =
      std::min<std::uint64_t>(asked_for.limit() == 0 ? usual_limit : asked_for.limit(), node.limits().page_events_max);
  events.bytes_max = node.limits().page_bytes_max;
  events.backwards = asked_for.newest();
  const Seq after(asked_for.after_seq());
  const std::string end = keys::event(shard.id, *conversation, Seq(~std::uint64_t{0}));
  if (asked_for.newest()) {
    events.begin = keys::event(shard.id, *conversation, Seq());
    events.end = after ? keys::event(shard.id, *conversation, after) : end;
  } else {
    events.begin = after == Seq(~std::uint64_t{0}) ? end : keys::event(shard.id, *conversation, after.next());
    events.end = end;
  }
  const RangeRead header = RangeRead::row(keys::header(shard.id, *conversation));
  node.read_fresh(
      now, shard, request->asker, {header, events},
      [&node, request, conversation = *conversation, epoch = shard.machine.history_epoch()](Now then, ReadDone& done,
                                                                                            Outputs& outputs) {
        client::ServerFrame frame;
        client::HistoryPage& page = *frame.mutable_history();
        page.set_conversation(conversation.str());
        state::Header row;
        if (done.results.size() == 2 && !done.results[0].rows.empty() &&
            row.ParseFromString(done.results[0].rows[0].value)) {
          page.set_head(row.head());
          page.set_chain(row.chain());
          for (const std::uint64_t pin : row.pins()) {
            if (shard::sees_pin(row, pin, request->user)) page.add_pins(pin);
          }
          page.set_timer_s(row.timer_s());
          if (request->frame.history().with_gate() && !conversation.is_with_oneself())
            page.set_gate(shard::gate_of(*shard::member(&row, conversation, request->user)));
          std::vector<Row>& rows = done.results[1].rows;
          if (request->frame.history().newest()) std::reverse(rows.begin(), rows.end());
          for (const Row& row_of_event : rows) {
            client::Event event;
            if (event.ParseFromString(row_of_event.value)) {
              *page.add_events() = shard::as_seen(std::move(event), request->user);
            }
          }
        }
        put_restore_points(row, epoch, page);
        for (client::Event& event : *page.mutable_events()) hide_expired(node.clock(), then, event);
        node.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

}  // namespace chasqui::requests
