// What was said in a conversation: of a direct one to its two members, of a group to its members, as far as their
// intervals go. Everybody else hears the one sentence, in the same number of reads, whether there is such a group or
// not.
#include "core/node/requests/history.h"

#include <algorithm>
#include <utility>

#include "core/base/keys.h"
#include "core/node/requests/history_floor.h"
#include "core/node/requests/requests.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"
#include "core/shard/group.h"

namespace chasqui::requests {
namespace {

constexpr std::uint64_t usual_limit = 50;
constexpr Seq last_seq{~std::uint64_t{0}};

std::uint64_t limit_of(const client::History& request, const Limits& limits) {
  return std::min<std::uint64_t>(request.limit() == 0 ? usual_limit : request.limit(), limits.page_events_max);
}

// The reads for a page, in its direction. Each may fill the page, because retention leaves gaps in the others.
std::vector<RangeRead> event_reads(ShardId shard, const ConversationId& conversation, const shard::VisibleRanges& seen,
                                   const client::History& request, const Limits& limits) {
  std::vector<RangeRead> reads;
  const Seq bound(request.after_seq());
  for (shard::SeqRange range : seen) {
    if (request.newest()) {
      if (bound) range.to = std::min(range.to, Seq(bound.value() - 1));
    } else {
      range.from = std::max(range.from, bound == last_seq ? bound : bound.next());
    }
    if (range.from > range.to) continue;
    reads.push_back({keys::event(shard, conversation, range.from), keys::event(shard, conversation, range.to.next()),
                     limit_of(request, limits), limits.page_bytes_max, request.newest()});
  }
  if (request.newest()) std::reverse(reads.begin(), reads.end());
  return reads;
}

// Puts the events of the results from position `at` on into the page. Returns whether their ranges may have more.
bool take_events(const ReadDone& done, std::size_t at, const client::History& request, const Limits& limits,
                 client::HistoryPage& page) {
  std::uint64_t bytes = 0;
  bool is_cut = false;
  for (; at < done.results.size() && !is_cut; ++at) {
    for (const Row& row : done.results[at].rows) {
      is_cut = bytes >= limits.page_bytes_max || std::cmp_equal(page.events_size(), limit_of(request, limits));
      if (is_cut) break;
      bytes += row.value.size();
      if (!page.add_events()->ParseFromString(row.value)) page.mutable_events()->RemoveLast();
    }
    is_cut = is_cut || done.results[at].more;
  }
  if (request.newest()) std::reverse(page.mutable_events()->begin(), page.mutable_events()->end());
  return is_cut;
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
  std::vector<RangeRead> reads = event_reads(shard.id, *conversation, seen, asked_for, node.limits());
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
  standing.set_floor(std::min(header.floor_seq(), last));
  put_restore_points(header, shard.machine.history_epoch(), standing);
  const auto finish = [&node, request, seen, last, standing](Now then, ReadDone& done, Outputs& outputs) {
    const client::History& history = request->frame.history();
    client::ServerFrame frame;
    client::HistoryPage& page = *frame.mutable_history();
    page = standing;
    page.set_conversation(history.conversation());
    const bool is_cut = take_events(done, 1, history, node.limits(), page);
    for (client::Event& event : *page.mutable_events()) forget_later(event, last);
    const auto floor = done.results.empty() ? state::Floor() : parsed_or_empty<state::Floor>(done, 0);
    complete_page({history, limit_of(history, node.limits()), true, seen, floor, is_cut}, page);
    for (client::Event& event : *page.mutable_events()) hide_expired(node.clock(), then, event);
    node.respond(then, request->asker, std::move(frame), outputs);
  };
  if (reads.empty()) {
    ReadDone none;
    return finish(now, none, out);
  }
  // The floor may have risen since the header was read.
  reads.insert(reads.begin(), RangeRead::row(keys::floor(shard.id, *conversation)));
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
  // Placeholders fill a forward page, so its read ends early and does not cross all deleted rows.
  const bool is_dense = !asked_for.newest() && !asked_for.sparse() && asked_for.after_seq() < last_seq.value() / 2;
  const Seq to(is_dense ? asked_for.after_seq() + limit_of(asked_for, node.limits()) : last_seq.value() - 1);
  std::vector<RangeRead> reads = event_reads(shard.id, *conversation, {{Seq(1), to}}, asked_for, node.limits());
  reads.insert(reads.begin(), {RangeRead::row(keys::header(shard.id, *conversation)),
                               RangeRead::row(keys::floor(shard.id, *conversation))});
  node.read_fresh(
      now, shard, request->asker, std::move(reads),
      [&node, request, conversation = *conversation, epoch = shard.machine.history_epoch()](Now then, ReadDone& done,
                                                                                            Outputs& outputs) {
        client::ServerFrame frame;
        client::HistoryPage& page = *frame.mutable_history();
        page.set_conversation(conversation.str());
        state::Header row;
        if (done.results.size() >= 2 && !done.results[0].rows.empty() &&
            row.ParseFromString(done.results[0].rows[0].value)) {
          page.set_head(row.head());
          page.set_chain(row.chain());
          for (const std::uint64_t pin : row.pins()) {
            if (shard::sees_pin(row, pin, request->user)) page.add_pins(pin);
          }
          page.set_timer_s(row.timer_s());
          if (request->frame.history().with_gate() && !conversation.is_with_oneself())
            page.set_gate(shard::gate_of(*shard::member(&row, conversation, request->user)));
          const client::History& history = request->frame.history();
          const bool is_cut = take_events(done, 2, history, node.limits(), page);
          for (client::Event& event : *page.mutable_events()) event = shard::as_seen(std::move(event), request->user);
          complete_page({history,
                         limit_of(history, node.limits()),
                         false,
                         {{Seq(1), Seq(row.head())}},
                         parsed_or_empty<state::Floor>(done, 1),
                         is_cut},
                        page);
        }
        put_restore_points(row, epoch, page);
        for (client::Event& event : *page.mutable_events()) hide_expired(node.clock(), then, event);
        node.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

}  // namespace chasqui::requests
