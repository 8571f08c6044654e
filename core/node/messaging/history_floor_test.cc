#include "core/node/requests/history_floor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/client/chain_trail.h"

namespace chasqui::requests::history_floor_test {
namespace {

// A conversation whose events above `fork` differ from those of the earlier history. Event 2 outlives the floor.
struct Server {
  std::uint64_t head = 0;
  std::uint64_t floor = 0;
  std::uint64_t fork = UINT64_MAX;
  bool has_restore_point = false;
  bool is_group = false;
  shard::VisibleRanges visible = {{Seq(1), Seq(head)}};

  [[nodiscard]] client::Event event(std::uint64_t seq) const {
    const auto chain = [this](std::uint64_t after) { return after + (after > fork ? 5'000 : 1'000); };
    client::Event made;
    made.set_seq(seq);
    made.set_link(chain(seq - 1) << 32 | chain(seq));
    made.set_time_ms(static_cast<std::int64_t>(chain(seq)));
    return made;
  }

  [[nodiscard]] client::HistoryPage page(std::uint64_t after, std::uint32_t limit, bool newest, bool sparse) const {
    client::History request;
    request.set_after_seq(after);
    request.set_newest(newest);
    request.set_sparse(sparse);
    state::Floor row;
    row.set_seq(floor);
    for (std::uint64_t seq = floor - std::min(floor, bounds::floor_links_kept) + 1; seq <= floor; ++seq) {
      row.add_links(static_cast<std::uint32_t>(event(seq).link()));
      row.add_times_ms(event(seq).time_ms());
    }
    const std::uint64_t last = newest || sparse || is_group ? head : std::min(head, after + limit);
    std::vector<std::uint64_t> stored;
    for (const shard::SeqRange& range : visible) {
      for (std::uint64_t seq = range.from.value(); seq <= std::min(last, range.to.value()); ++seq) {
        if ((seq > floor || seq == 2) && (newest ? after == 0 || seq < after : seq > after)) stored.push_back(seq);
      }
    }
    const bool is_cut = stored.size() > limit;
    if (is_cut && newest) stored.erase(stored.begin(), stored.end() - limit);
    if (is_cut && !newest) stored.resize(limit);
    client::HistoryPage made;
    made.set_head(head);
    for (const std::uint64_t seq : stored) *made.add_events() = event(seq);
    if (has_restore_point) {
      client::RestorePoint& point = *made.add_restore_points();
      point.set_epoch(2);
      point.set_previous_epoch(1);
      point.set_seq(fork);
    }
    complete_page({request, limit, is_group, visible, row, is_cut}, made);
    return made;
  }
};

std::string text_of(const client::HistoryPage& page) {
  std::string text;
  for (const client::Event& event : page.events())
    absl::StrAppend(&text, event.withheld() ? "w" : "", event.seq(), " ");
  for (const client::SeqRange& range : page.hidden()) absl::StrAppend(&text, "[", range.from(), "-", range.to(), "]");
  return text;
}

TEST(HistoryFloor, a_sparse_reader_passes_all_deleted_events_with_one_page) {
  const Server server{.head = 1'003, .floor = 1'000};
  EXPECT_EQ(text_of(server.page(0, 3, false, true)), "2 1001 1002 [1-1][3-1000]");
  EXPECT_EQ(text_of(server.page(0, 9, true, true)), "2 1001 1002 1003 [3-1000]");
  EXPECT_EQ(server.page(0, 3, false, true).floor(), 1'000U);
  EXPECT_EQ(server.page(0, 3, false, true).events(0).link(), 0U);
}

TEST(HistoryFloor, an_older_client_gets_placeholders_in_a_direct_conversation_and_hidden_ranges_in_a_group) {
  Server server{.head = 8, .floor = 6};
  EXPECT_EQ(text_of(server.page(0, 4, false, false)), "w1 2 w3 w4 ");
  EXPECT_EQ(text_of(server.page(4, 4, false, false)), "w5 w6 7 8 ");
  server.is_group = true;
  EXPECT_EQ(text_of(server.page(0, 4, false, false)), "2 7 8 [1-1][3-6]");
}

TEST(HistoryFloor, a_member_gets_no_anchor_from_before_joining) {
  const Server server{.head = 22, .floor = 20, .is_group = true, .visible = {{Seq(19), Seq(22)}}};
  EXPECT_EQ(text_of(server.page(0, 50, true, false)), "w19 w20 21 22 ");
}

// The floor is taken out of the pages, so that the search behaves as in the versions that do not know it.
Seq search_fork(const Server& server, const client::ChainTrail& trail, std::uint64_t position) {
  client::ForkSearch search(Seq(position), HistoryEpoch(1));
  for (;;) {
    client::HistoryPage page = server.page(search.below().value(), search.limit(), true, false);
    page.clear_floor();
    if (const auto shared = search.on_page(trail, page)) return *shared;
  }
}

void check_return(const Server& server, std::uint64_t position) {
  SCOPED_TRACE(absl::StrCat("position ", position, ", fork ", server.fork, ", floor ", server.floor, ", head ",
                            server.head, server.has_restore_point ? ", restored" : ""));
  client::ChainTrail trail;
  for (std::uint64_t seq = 1; seq <= position; ++seq) trail.add(Server{}.event(seq));
  const Seq shared = search_fork(server, trail, position);
  ASSERT_GE(shared.value(), std::min(position, server.fork)) << "it deletes its copy of a message that was not lost";
  ASSERT_LE(shared.value(), std::max(server.fork, server.floor)) << "it skips a new message";
  trail.truncate(shared);
  Seq taken = shared;
  const client::HistoryPage rest = server.page(shared.value(), 200, false, false);
  for (const client::Event& event : rest.events()) {
    ASSERT_FALSE(trail.contradicts(event, taken)) << "it would search again";
    trail.add(event);
    taken = Seq(event.seq());
  }
  ASSERT_EQ(taken.value(), server.head);
}

TEST(HistoryFloor, a_device_keeps_all_shared_messages_wherever_the_floor_and_the_fork_are) {
  for (const std::uint64_t fork : {3U, 20U}) {
    for (std::uint64_t position = 1; position <= fork + 12; ++position) {
      for (std::uint64_t head = fork; head <= fork + 22; ++head) {
        for (std::uint64_t floor = 0; floor < head && !HasFatalFailure(); ++floor) {
          for (const bool is_restored : {false, true}) check_return({head, floor, fork, is_restored}, position);
        }
      }
    }
  }
}

}  // namespace
}  // namespace chasqui::requests::history_floor_test
