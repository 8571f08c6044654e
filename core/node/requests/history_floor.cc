#include "core/node/requests/history_floor.h"

#include <algorithm>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/points.h"

namespace chasqui::requests {
namespace {

using Events = google::protobuf::RepeatedPtrField<client::Event>;

client::Event& add_withheld(Events& events, std::uint64_t seq) {
  client::Event& event = *events.Add();
  event.set_seq(seq);
  event.set_withheld(true);
  return event;
}

void put_placeholders(const PageRead& read, Events& events) {
  const std::uint64_t after = read.request.after_seq();
  if (after >= read.floor.seq()) return;
  const std::uint64_t read_to = read.is_cut && !events.empty() ? events.rbegin()->seq() : after + read.limit;
  Events filled;
  auto row = events.begin();
  for (std::uint64_t seq = after + 1; seq <= std::min(read.floor.seq(), read_to); ++seq) {
    if (row != events.end() && row->seq() == seq) {
      *filled.Add() = std::move(*row++);
    } else {
      CHASQUI_MARK("placeholder_served");
      add_withheld(filled, seq);
    }
  }
  for (; row != events.end(); ++row) *filled.Add() = std::move(*row);
  events.Swap(&filled);
}

// A device first requests one event, at its own position. Below the floor it gets none, and keeps its position. Only a
// device that has seen a mismatch reads on. It remembers 8 links, so the ninth anchor from the top is new to it, and
// that anchor's early time ends the search.
void put_anchors(const PageRead& read, Events& events) {
  const state::Floor& floor = read.floor;
  const auto first_kept = std::ranges::find_if(events, [&](const auto& event) { return event.seq() > floor.seq(); });
  const bool has_reached_floor = !read.is_cut || first_kept != events.begin();
  events.erase(events.begin(), first_kept);
  const std::uint64_t below = read.request.after_seq() == 0 ? UINT64_MAX : read.request.after_seq();
  if (!has_reached_floor || (read.limit == 1 && below <= floor.seq())) return;
  std::ranges::reverse(events);
  const int count = std::min(floor.links_size(), floor.times_ms_size());
  for (int i = count - 1; i >= 0 && std::cmp_less(events.size(), read.limit); --i) {
    const Seq seq(floor.seq() - static_cast<std::uint64_t>(count - 1 - i));
    const auto contains_it = [seq](const shard::SeqRange& range) { return range.from <= seq && seq <= range.to; };
    if (seq.value() >= below || std::ranges::none_of(read.visible, contains_it)) continue;
    CHASQUI_MARK("anchor_served");
    client::Event& anchor = add_withheld(events, seq.value());
    anchor.set_link(floor.links(i));
    anchor.set_time_ms(std::cmp_equal(count - i, bounds::floor_links_kept) ? 1 : floor.times_ms(i));
  }
  std::ranges::reverse(events);
}

void hide(std::uint64_t from, std::uint64_t to, client::HistoryPage& page) {
  if (from > to) return;
  const bool continues = !page.hidden().empty() && page.hidden().rbegin()->to() + 1 == from;
  if (!continues) page.add_hidden()->set_from(from);
  page.mutable_hidden()->rbegin()->set_to(to);
}

// The page has no event in [from, to]. A visible one above the floor is not hidden, so that the reader notices damage.
void hide_absent(const PageRead& read, std::uint64_t from, std::uint64_t to, client::HistoryPage& page) {
  if (from > to) return;
  hide(from, std::min(to, read.floor.seq()), page);
  from = std::max(from, read.floor.seq() + 1);
  for (const shard::SeqRange& range : read.visible) {
    if (range.to.value() < from) continue;
    if (range.from.value() > to) break;
    hide(from, range.from.value() - 1, page);
    from = range.to.value() + 1;
  }
  hide(from, to, page);
}

void put_hidden(const PageRead& read, client::HistoryPage& page) {
  const bool is_empty = page.events().empty();
  if (read.request.newest() ? is_empty : read.request.after_seq() >= page.head()) return;
  std::uint64_t next = read.request.newest() ? page.events(0).seq() : read.request.after_seq() + 1;
  if (is_empty) hide_absent(read, next, page.head(), page);
  for (const client::Event& event : page.events()) {
    hide_absent(read, next, event.seq() - 1, page);
    next = event.seq() + 1;
  }
}

}  // namespace

void complete_page(const PageRead& read, client::HistoryPage& page) {
  Events& events = *page.mutable_events();
  page.set_floor(std::max(page.floor(), std::min(read.floor.seq(), page.head())));
  // A device that saw a mismatch here could not find the fork, and would search again and again.
  for (client::Event& event : events) {
    if (event.seq() <= read.floor.seq()) event.clear_link();
  }
  if (!read.request.sparse() && read.request.newest()) put_anchors(read, events);
  if (read.request.sparse() || read.is_group) {
    put_hidden(read, page);
  } else if (!read.request.newest()) {
    put_placeholders(read, events);
  }
  CHASQUI_ASSERT(std::cmp_less_equal(events.size(), read.limit), "a page keeps its limit");
}

}  // namespace chasqui::requests
