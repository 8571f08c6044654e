#include "core/gateway/awaited_receipts.h"

#include <gtest/gtest.h>

#include "core/base/bounds.h"

namespace chasqui::gateway::awaited_receipts_test {
namespace {

using Source = AwaitedReceipts::Source;

const UserId ana(10), beto(20);
const ShardId source(3);
const ConversationId chat = ConversationId::direct(ana, beto);

client::MarksPage page_of(std::uint64_t delivered, std::uint64_t read) {
  client::MarksPage page;
  client::Receipt& receipt = *page.add_receipts();
  receipt.set_conversation(chat.str());
  receipt.set_user(beto.value());
  receipt.set_delivered_seq(delivered);
  receipt.set_read_seq(read);
  return page;
}

TEST(AwaitedReceipts, a_direct_conversation_is_refreshed_until_the_last_message_is_read) {
  AwaitedReceipts awaited;
  awaited.add(chat, source, Seq(5), Source::Write);
  awaited.sent(ana, page_of(5, 4));
  EXPECT_EQ(awaited.begin_refresh(source).size(), 1U);
  EXPECT_TRUE(awaited.begin_refresh(ShardId(4)).empty());
  awaited.sent(ana, page_of(5, 5).receipts(0));
  EXPECT_TRUE(awaited.begin_refresh(source).empty());
}

TEST(AwaitedReceipts, an_older_result_never_follows_a_pushed_receipt) {
  AwaitedReceipts awaited;
  awaited.add(chat, source, Seq(5), Source::Write);
  (void)awaited.begin_refresh(source);
  awaited.sent(ana, page_of(5, 4).receipts(0));
  const auto refreshed = awaited.end_refresh(ana, page_of(4, 4));
  EXPECT_TRUE(refreshed.frames.empty());
  EXPECT_FALSE(refreshed.is_complete);
}

TEST(AwaitedReceipts, a_session_that_writes_and_fetches_its_own_events_is_refreshed_once) {
  for (const auto& [first, second] :
       {std::pair(Source::Write, Source::History), std::pair(Source::History, Source::Write)}) {
    AwaitedReceipts awaited;
    awaited.add(chat, source, Seq(25), first);
    EXPECT_FALSE(awaited.take_missing_backlog(chat));
    awaited.add(chat, source, Seq(12), second);
    EXPECT_TRUE(awaited.take_missing_backlog(chat));
    awaited.add(chat, source, Seq(20), Source::History);
    EXPECT_FALSE(awaited.take_missing_backlog(chat));
    EXPECT_EQ(awaited.begin_refresh(source).at(0).marks().own_seqs(0), 25U);
  }
}

TEST(AwaitedReceipts, a_session_that_has_requested_the_watermarks_needs_no_refresh_for_its_history) {
  AwaitedReceipts awaited;
  awaited.add(chat, source, Seq(12), Source::History);
  awaited.add(chat, source, Seq(12), Source::MarksRequest);
  awaited.add(chat, source, Seq(25), Source::Write);
  EXPECT_FALSE(awaited.take_missing_backlog(chat));
}

TEST(AwaitedReceipts, a_large_group_gets_the_counts_of_the_last_message) {
  const ConversationId club = ConversationId::group(ana, 1);
  AwaitedReceipts awaited;
  awaited.add(club, source, Seq(9), Source::Write);
  EXPECT_EQ(awaited.begin_refresh(source).at(0).marks().own_seqs(0), 9U);
  client::MarksPage page;
  client::ReceiptCounts& counts = *page.add_counts();
  counts.set_conversation(club.str());
  counts.set_seq(9);
  counts.set_delivered(40);
  const client::GroupReceipts pushed = awaited.end_refresh(ana, page).frames.at(0).group_receipts();
  EXPECT_EQ(pushed.conversation(), club.str());
  EXPECT_EQ(pushed.counts(0).delivered(), 40U);
}

TEST(AwaitedReceipts, the_least_recently_written_conversation_makes_room) {
  AwaitedReceipts awaited;
  awaited.add(chat, ShardId(4), Seq(1), Source::Write);
  for (std::uint64_t i = 1; i <= AwaitedReceipts::conversations_max; ++i)
    awaited.add(ConversationId::group(ana, i), source, Seq(1), Source::Write);
  awaited.check_invariants();
  EXPECT_TRUE(awaited.begin_refresh(ShardId(4)).empty());
  EXPECT_EQ(awaited.begin_refresh(source).size(), AwaitedReceipts::conversations_max / bounds::marks_asked_max);
}

}  // namespace
}  // namespace chasqui::gateway::awaited_receipts_test
