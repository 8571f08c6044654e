#include "core/fanout/notify.h"

#include <gtest/gtest.h>
#include <map>

namespace chasqui::fanout::notify_test {
namespace {

const ConversationId both = ConversationId::direct(UserId(3), UserId(4));

peer::NotifyBatch batch(std::uint64_t id, std::uint64_t head, std::uint64_t user = 3) {
  peer::NotifyBatch frame;
  frame.set_from_shard(1);
  frame.set_to_shard(2);
  frame.set_from_term(9);
  frame.set_batch(id);
  peer::NotifyItem& item = *frame.add_items();
  item.set_user(user);
  item.set_conversation(both.str());
  item.set_head(head);
  return frame;
}

struct NotifyTest : ::testing::Test {
  Limits limits;
  BackgroundTick tick;
  Notify notify{limits, {tick, ShardId(0)}};
  Now now{MonoTime{}, WallTime{}};
};

TEST_F(NotifyTest, neighbours_share_one_mark_and_one_entry) {
  ASSERT_TRUE(notify.add(batch(1, 5), NodeId(1), now));
  ASSERT_TRUE(notify.add(batch(2, 7), NodeId(1), now));
  ASSERT_TRUE(notify.add(batch(3, 6), NodeId(1), now));
  EXPECT_FALSE(notify.take(now, false)) << "it lingers";
  now.mono = notify.next_deadline();
  const auto command = notify.take(now, false);
  ASSERT_TRUE(command);
  ASSERT_EQ(command->marks.marks_size(), 1);
  EXPECT_EQ(command->marks.marks(0).head(), 7U);
  EXPECT_EQ(command->completes.size(), 3U);
  EXPECT_EQ(notify.next_deadline(), MonoTime::never());
}

TEST_F(NotifyTest, a_hello_sees_marks_until_they_are_applied) {
  ASSERT_TRUE(notify.add(batch(1, 5), NodeId(1), now));
  std::map<ConversationId, Owed> pending;
  notify.pending(UserId(3), pending);
  EXPECT_EQ(pending[both].head, 5U);
  const auto command = notify.take(now, true);
  ASSERT_TRUE(command);
  pending.clear();
  notify.pending(UserId(3), pending);
  EXPECT_EQ(pending[both].head, 5U) << "proposed is not yet applied";
  EXPECT_EQ(notify.applied(*command, now).size(), 1U);
  pending.clear();
  notify.pending(UserId(3), pending);
  EXPECT_TRUE(pending.empty());
  notify.pending(UserId(4), pending);
  EXPECT_TRUE(pending.empty());
}

// Who is owed a head and has read up to it may have both on their way at once, in two commands.
TEST_F(NotifyTest, what_is_applied_is_under_way_no_more) {
  ASSERT_TRUE(notify.add(batch(1, 5), NodeId(1), now));
  const auto head = notify.take(now, true);
  peer::NotifyBatch seen = batch(2, 0);
  seen.mutable_items(0)->set_read(5);
  ASSERT_TRUE(notify.add(seen, NodeId(1), now));
  const auto read = notify.take(now, true);
  ASSERT_TRUE(head && read);
  EXPECT_EQ(notify.applied(*head, now).size(), 1U);
  EXPECT_EQ(notify.applied(*read, now).size(), 1U);
  EXPECT_EQ(notify.size(), 0U) << "room that is never given back";
}

TEST_F(NotifyTest, what_was_refused_is_proposed_again_with_its_batches) {
  ASSERT_TRUE(notify.add(batch(1, 5), NodeId(1), now));
  auto refused = notify.take(now, true);
  ASSERT_TRUE(refused);
  notify.give_back(*std::move(refused), now);
  now.mono = notify.next_deadline();
  const auto again = notify.take(now, false);
  ASSERT_TRUE(again);
  EXPECT_EQ(again->marks.marks(0).head(), 5U);
  ASSERT_EQ(again->completes.size(), 1U);
  EXPECT_EQ(again->completes[0].batch, 1U);
}

// Its first command had waited for too long when the second was applied.
TEST_F(NotifyTest, a_batch_is_not_done_while_a_mark_of_it_is_missing) {
  peer::NotifyBatch large = batch(1, 5);
  for (std::uint64_t user = 10; user < 10 + Notify::command_marks_max; ++user) {
    *large.add_items() = batch(1, 5, user).items(0);
  }
  ASSERT_TRUE(notify.add(large, NodeId(1), now));
  auto first = notify.take(now, true);
  auto second = notify.take(now, true);
  ASSERT_TRUE(first && second);
  ASSERT_EQ(second->completes.size(), 1U);
  notify.give_back(*std::move(first), now);
  EXPECT_TRUE(notify.applied(*second, now).empty()) << "what the first one held is not applied";
  now.mono = notify.next_deadline();
  const auto again = notify.take(now, false);
  ASSERT_TRUE(again);
  EXPECT_EQ(static_cast<std::size_t>(again->marks.marks_size()), Notify::command_marks_max);
  EXPECT_EQ(notify.applied(*again, now).size(), 1U);
}

TEST_F(NotifyTest, a_flood_is_cut_into_commands_and_no_batch_is_acknowledged_early) {
  for (std::uint64_t i = 0; i < 600; ++i) ASSERT_TRUE(notify.add(batch(i + 1, 1, 10 + i), NodeId(1), now));
  std::size_t marks = 0;
  std::size_t completed = 0;
  int commands = 0;
  while (const auto command = notify.take(now, true)) {
    marks += static_cast<std::size_t>(command->marks.marks_size());
    completed += command->completes.size();
    ++commands;
    EXPECT_EQ(completed == 0, marks < 600) << "only the command that empties the queue completes batches";
  }
  EXPECT_EQ(marks, 600U);
  EXPECT_EQ(commands, 3);
  EXPECT_EQ(completed, 600U);
}

// Else each would be proposed again when it has waited for too long, and none of them ever in time.
TEST_F(NotifyTest, where_the_log_is_slow_marks_gather_in_a_few_commands) {
  std::vector<Notify::Command> commands;
  for (std::uint64_t i = 0; i < 100; ++i) {
    ASSERT_TRUE(notify.add(batch(i + 1, 1, 10 + i), NodeId(1), now));
    if (auto command = notify.take(now, true)) commands.push_back(*std::move(command));
  }
  ASSERT_EQ(commands.size(), Notify::commands_max);
  EXPECT_EQ(notify.next_deadline(), MonoTime::never()) << "one that comes back is waited for";
  EXPECT_EQ(notify.applied(commands.front(), now).size(), 1U);
  const auto rest = notify.take(now, true);
  ASSERT_TRUE(rest);
  EXPECT_EQ(static_cast<std::size_t>(rest->marks.marks_size()), 100 - Notify::commands_max);
}

TEST_F(NotifyTest, an_update_whose_event_was_not_pushed_waits_only_for_the_next_tick) {
  peer::NotifyBatch pushed = batch(1, 5);
  pushed.mutable_items(0)->set_event("event");
  ASSERT_TRUE(notify.add(pushed, NodeId(1), now));
  EXPECT_EQ(notify.next_deadline(), now.mono + limit_ms(limits.index_linger_ms));
  ASSERT_TRUE(notify.add(batch(2, 6), NodeId(1), now));
  EXPECT_EQ(notify.next_deadline(), now.mono + BackgroundTick::interval);
}

TEST_F(NotifyTest, there_is_a_limit) {
  std::uint64_t taken = 0;
  while (taken < 1'000'000 && notify.add(batch(taken + 1, 1, 10 + taken), NodeId(1), now)) ++taken;
  EXPECT_EQ(taken, Notify::waiting_max);
}

TEST_F(NotifyTest, a_busy_shard_delays_only_updates_whose_events_were_pushed) {
  limits.index_linger_ms = 50;
  std::uint64_t head = 0;
  const auto is_taken = [&](const char* event) {
    ++head;
    peer::NotifyBatch update = batch(head, head);
    update.mutable_items(0)->set_event(event);
    EXPECT_TRUE(notify.add(update, NodeId(1), now));
    const auto command = notify.take(now, true);
    return command && !notify.applied(*command, now).empty();
  };
  for (std::int64_t i = 0; i < Notify::unpaced_commands_max; ++i) ASSERT_TRUE(is_taken("event"));
  EXPECT_FALSE(is_taken("event"));
  EXPECT_EQ(notify.next_deadline(), now.mono + limit_ms(limits.index_interval_ms));
  EXPECT_TRUE(is_taken(""));
  EXPECT_FALSE(is_taken("event"));
  now.mono = notify.next_deadline();
  EXPECT_TRUE(is_taken("event"));
}

}  // namespace
}  // namespace chasqui::fanout::notify_test
