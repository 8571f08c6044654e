#include "core/client/backfill.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "core/client/receipts.h"

namespace chasqui::client::backfill_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const ConversationId chat = ConversationId::direct(UserId(1), UserId(2));
const ConversationId other = ConversationId::direct(UserId(1), UserId(3));

Event event(std::uint64_t seq, About::Kind kind = About::NOTHING, std::uint64_t about = 0) {
  Event event;
  event.set_seq(seq);
  event.set_payload("x");
  event.set_digest(std::string(view(blake2b_256("x"))));
  if (about != 0) event.mutable_about()->set_kind(kind);
  if (about != 0) event.mutable_about()->set_seq(about);
  return event;
}

HistoryPage page(std::uint64_t first, std::uint64_t last) {
  HistoryPage page;
  for (std::uint64_t seq = first; seq <= last; ++seq) *page.add_events() = event(seq);
  page.set_head(last);
  return page;
}

class Backfilling : public ::testing::Test {
 protected:
  Backfilling() {
    inbox.skip_backlogs(gaps, 8, [this](const ConversationId&) { return is_in_call; });
    acks.stop_at(gaps);
  }

  void persist() {
    (void)journal.take();
    journal.persisted(journal.last());
    std::vector<Received> received;
    if (!inbox.on_persisted(received).empty()) backfill.wake();
    for (const Received& one : received) acks.on_taken(one.conversation, Seq(one.event.seq()), now);
  }
  // The conversation gets its last 8 events.
  void skip(const ConversationId& conversation, std::uint64_t head) {
    inbox.note_head(conversation, Seq(head));
    ASSERT_TRUE(inbox.next_fetch(now).value().newest);
    ASSERT_TRUE(inbox.on_page(conversation, page(head - 7, head), now).ok());
    ASSERT_EQ(inbox.take_skips().size(), 1U);
    backfill.on_gap(conversation);
  }
  std::optional<Fetch> next() {
    now = now + seconds(60);
    return backfill.next_fetch(now);
  }
  Backfilled take(const HistoryPage& response) { return backfill.on_page(response, now).value().value(); }
  // Returns the page's conversation.
  ConversationId fill_one_event() {
    const Fetch fetch = next().value();
    const std::uint64_t seq = fetch.after.value() - 1;
    return backfill.on_stored(take(page(seq, seq)).ticket, now).value();
  }
  std::vector<std::uint64_t> acknowledged() {
    acks.on_connected(now);
    std::vector<std::uint64_t> marks;
    for (const Ack& ack : acks.take(now, true, HistoryEpoch()))
      marks.insert(marks.end(), {ack.delivered_seq(), ack.read_seq()});
    return marks;
  }

  bool is_in_call = false;
  MonoTime now{1};
  Config config;
  Random random{Seed{}};
  Journal journal;
  Gaps gaps{journal};
  Inbox inbox{journal, random, milliseconds(500), seconds(30), true};
  Acks acks{milliseconds(20), milliseconds(200)};
  Backfill backfill{gaps, inbox, acks, random, config};
};

TEST_F(Backfilling, a_quiet_conversation_is_fetched_with_a_cheap_page) {
  inbox.note_head(chat, Seq(3));
  EXPECT_EQ(inbox.next_fetch(now).value().limit, bounds::small_page_events_max);
}

TEST(Receipts, those_of_skipped_messages_are_requested_after_each_connection) {
  Receipts receipts(UserId(1));
  receipts.on_gap(chat);
  EXPECT_THAT(receipts.next_to_ask(), ElementsAre(chat));
  EXPECT_THAT(receipts.next_to_ask(), IsEmpty());
  receipts.ask_all();
  EXPECT_THAT(receipts.next_to_ask(), ElementsAre(chat));
}

TEST_F(Backfilling, no_receipt_passes_a_message_that_no_device_has) {
  skip(chat, 100);
  persist();
  acks.on_read(chat, Seq(100), now);
  acks.on_confirmed(chat, Seq(40), Seq(40));
  EXPECT_THAT(acknowledged(), IsEmpty());
  ASSERT_TRUE(next());
  const std::uint64_t ticket = take(page(41, 92)).ticket;
  EXPECT_THAT(acknowledged(), IsEmpty());
  EXPECT_EQ(backfill.on_stored(ticket, now), chat);
  EXPECT_THAT(acknowledged(), ElementsAre(100, 100));
  EXPECT_FALSE(next());
  backfill.set_extending(true);
  EXPECT_EQ(next().value().after, Seq(41));
}

TEST_F(Backfilling, a_gap_is_filled_only_once_the_position_above_it_is_durable) {
  skip(chat, 100);
  EXPECT_FALSE(next());
  persist();
  EXPECT_TRUE(next());
}

TEST_F(Backfilling, a_deletion_that_overtakes_a_page_erases_the_message_and_its_edits) {
  skip(chat, 11);
  persist();
  ASSERT_TRUE(next());
  backfill.on_event(other, event(12, About::DELETION, 2));
  backfill.on_event(chat, event(12, About::DELETION, 1));
  HistoryPage response = page(1, 2);
  *response.add_events() = event(3, About::EDIT, 1);
  std::vector<std::string> payloads;
  for (const Event& one : take(response).events) payloads.push_back(one.payload());
  EXPECT_THAT(payloads, ElementsAre("", "x", ""));
}

TEST_F(Backfilling, a_page_that_too_many_deletions_overtake_is_requested_again) {
  skip(chat, 5'000);
  persist();
  ASSERT_TRUE(next());
  for (std::uint64_t seq = 1; seq <= 1'025; ++seq) backfill.on_event(chat, event(5'000 + seq, About::DELETION, seq));
  EXPECT_FALSE(backfill.on_page(page(4'990, 4'992), now).value());
  EXPECT_EQ(next().value().after, Seq(4'993));
}

TEST_F(Backfilling, a_page_from_before_a_restore_closes_no_gap) {
  skip(chat, 100);
  persist();
  ASSERT_TRUE(next());
  const std::uint64_t ticket = take(page(1, 92)).ticket;
  backfill.on_connection_lost();
  backfill.abandon_page();
  ASSERT_TRUE(next());
  EXPECT_FALSE(backfill.on_stored(ticket, now));
  EXPECT_THAT(gaps.of(chat).numbers(), ElementsAre(1, 92));
}

TEST_F(Backfilling, a_page_with_events_out_of_place_is_refused) {
  skip(chat, 100);
  persist();
  ASSERT_TRUE(next());
  EXPECT_FALSE(backfill.on_page(page(90, 93), now).ok());
  ASSERT_TRUE(next());
  HistoryPage twice = page(90, 92);
  *twice.add_events() = event(92);
  EXPECT_FALSE(backfill.on_page(twice, now).ok());
}

TEST_F(Backfilling, conversations_take_turns_unless_one_is_open_and_required_gaps_come_first) {
  skip(chat, 100);
  skip(other, 100);
  persist();
  backfill.set_extending(true);
  EXPECT_THAT((std::vector{fill_one_event(), fill_one_event(), fill_one_event()}), ElementsAre(chat, other, chat));
  backfill.prefer(chat);
  EXPECT_THAT((std::vector{fill_one_event(), fill_one_event()}), ElementsAre(chat, chat));
  acks.on_confirmed(chat, Seq(100), Seq());
  EXPECT_THAT((std::vector{fill_one_event(), fill_one_event()}), ElementsAre(other, other));
}

TEST_F(Backfilling, a_failing_conversation_does_not_hold_up_the_others) {
  skip(chat, 100);
  skip(other, 100);
  persist();
  backfill.prefer(chat);
  ASSERT_EQ(next().value().conversation, chat);
  Error error;
  error.set_code(UNAVAILABLE);
  error.set_retry_after_ms(90'000);
  backfill.on_error(error, now);
  EXPECT_EQ(fill_one_event(), other);
  EXPECT_EQ(fill_one_event(), chat);
}

TEST_F(Backfilling, pages_shrink_on_a_slow_line_and_leave_it_free_in_between) {
  skip(chat, 10'000);
  persist();
  const auto fill = [&](Duration took) {
    const Fetch fetch = next().value();
    now = now + took;
    backfill.on_stored(take(page(fetch.after.value() - fetch.limit, fetch.after.value() - 1)).ticket, now);
    return fetch.limit;
  };
  const Duration fast = milliseconds(300);
  EXPECT_THAT((std::vector{fill(fast), fill(fast), fill(fast)}), ElementsAre(64, 128, 200));
  EXPECT_EQ(backfill.next_deadline(), now + fast);
  const Duration slow = seconds(2);
  EXPECT_THAT((std::vector{fill(slow), fill(slow), fill(slow), fill(slow), fill(slow), fill(slow)}),
              ElementsAre(200, 100, 50, 25, 16, 16));
}

TEST_F(Backfilling, a_known_conversation_checks_its_chain_before_it_skips) {
  skip(chat, 100);
  persist();
  inbox.on_connection_lost();
  inbox.note_head(other, Seq(3));
  inbox.note_head(chat, Seq(1'000));
  inbox.prefer(chat);
  const Fetch check = inbox.next_fetch(now).value();
  EXPECT_TRUE(check.conversation == chat && check.after == Seq(100) && check.limit == 1 && !check.newest);
  HistoryPage response = page(101, 101);
  response.set_head(1'000);
  ASSERT_TRUE(inbox.on_page(chat, response, now).ok());
  EXPECT_TRUE(inbox.next_fetch(now).value().newest);
  ASSERT_TRUE(inbox.on_page(chat, page(993, 1'000), now).ok());
  EXPECT_THAT(gaps.of(chat).numbers(), ElementsAre(1, 92, 102, 992));
  acks.on_confirmed(chat, Seq(1'000), Seq());
  EXPECT_TRUE(backfill.is_required(chat));  // The gap may delete a stored message.
}

TEST_F(Backfilling, nothing_is_skipped_during_a_call_even_if_it_begins_after_the_request) {
  inbox.note_head(chat, Seq(100));
  ASSERT_TRUE(inbox.next_fetch(now).value().newest);
  is_in_call = true;
  ASSERT_TRUE(inbox.on_page(chat, page(93, 100), now).ok());
  EXPECT_THAT(inbox.take_skips(), IsEmpty());
  EXPECT_FALSE(inbox.next_fetch(now).value().newest);
}

TEST_F(Backfilling, too_many_gaps_are_joined_at_the_top) {
  for (std::uint64_t first = 1; first < 100; first += 10) gaps.add(chat, {Seq(first), Seq(first + 4)});
  EXPECT_EQ(gaps.of(chat).size(), Gaps::ranges_max);
  EXPECT_EQ(gaps.newest(chat).value().first, Seq(71));
  EXPECT_EQ(gaps.newest(chat).value().last, Seq(95));
}

}  // namespace
}  // namespace chasqui::client::backfill_test
