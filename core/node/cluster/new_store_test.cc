// A node whose store was lost comes back with an empty one, as another replica of each of its shards.
#include <gtest/gtest.h>

#include <utility>

#include "core/testing/short_logs_town.h"

namespace chasqui::node_new_store_test {
namespace {

// All nodes have run this program for a while, so that their shards are at its feature level.
struct Town : testing::ShortLogsTown {
  Town() { world.run_for(seconds(8)); }
};

TEST(NewStore, who_lost_its_store_is_refused_until_an_operator_says_so) {
  Town t;
  const auto phone = t.world.connect(1, t.ana);
  t.chat(phone, 5);
  t.world.lose_store(2);
  t.world.restart(2);
  t.world.run_for(seconds(10));
  EXPECT_FALSE(t.world.node(2).ready());
  EXPECT_EQ(t.world.shards_led(2), 0U);

  EXPECT_EQ(t.world.say_replaced(3, 2).code, 0U);
  t.world.run_for(seconds(20));
  EXPECT_TRUE(t.world.node(2).ready());
  EXPECT_TRUE(t.rows(2) == t.rows(1));
  EXPECT_GT(t.world.shards_led(2), 0U) << "it leads again what it led before";

  // It votes: of the two that are left each is needed.
  t.world.kill(1);
  ASSERT_TRUE(t.world.run_until_ready());
  const auto other = t.world.connect(2, t.ana);
  t.chat(other, 3);
  EXPECT_EQ(t.accepted(phone) + t.accepted(other), t.sent);
}

TEST(NewStore, a_repeated_replacement_does_not_exclude_the_node_from_the_next_upgrade) {
  Town t;
  t.world.lose_store(2);
  t.world.restart(2);
  ASSERT_EQ(t.world.say_replaced(3, 2).code, 0U);
  t.world.run_for(seconds(20));
  ASSERT_EQ(t.world.say_replaced(3, 2).code, 0U);
  t.world.is_dropped = [](std::size_t, std::size_t, const std::string& bytes) {
    peer::PeerFrame frame;
    EXPECT_TRUE(frame.ParseFromString(bytes) && frame.clock().lost().empty());
    return false;
  };
  t.world.run_for(seconds(2));
}

TEST(NewStore, who_is_put_back_from_an_old_image_hears_from_a_leader_that_it_has_forgotten) {
  Town t;
  const std::size_t leader = t.world.leader_of(t.shard);
  const std::size_t other = leader % 3 + 1;
  const auto put_back = t.world.image_of(other);
  t.chat(t.world.connect(leader, t.ana), 5);
  t.world.kill(other);
  t.world.restart(other);
  t.world.run_for(seconds(1));
  EXPECT_EQ(t.world.count_notes(other, NoteKind::StoreIsOld), 0U) << "a crash forgets nothing";
  put_back();
  t.world.restart(other);
  t.world.run_for(milliseconds(200));  // it gives no vote so soon
  EXPECT_GT(t.world.count_notes(other, NoteKind::StoreIsOld), 0U);
}

// What all must apply waits for all, and the lost one will never say that it does.
TEST(NewStore, a_node_that_is_lost_amid_an_upgrade_is_replaced_once_the_others_are_upgraded) {
  testing::Nodes world(3, {2}, testing::short_logs(), {levels::newest, levels::newest, levels::first});
  world.run_for(seconds(10));
  world.lose_store(3);
  ASSERT_TRUE(world.restart_as(3, levels::newest));
  EXPECT_NE(world.say_replaced(1, 3).code, 0U);
  world.run_for(seconds(10));
  EXPECT_EQ(world.say_replaced(1, 3).code, 0U);
  world.run_for(seconds(15));
  EXPECT_TRUE(world.node(3).ready());
}

TEST(NewStore, replacing_the_last_old_node_does_not_finalize_an_upgrade) {
  constexpr std::uint32_t old = levels::newest - 1;
  testing::Nodes world(3, {2}, testing::short_logs(), {levels::newest, levels::newest, old});
  world.run_for(seconds(10));
  world.lose_store(3);
  ASSERT_TRUE(world.restart_as(3, old));
  world.kill(2);
  EXPECT_NE(world.say_replaced(1, 3).code, 0U);
  world.restart(2);
  world.run_for(seconds(10));
  EXPECT_EQ(world.say_replaced(1, 3).code, 0U);
  world.run_for(seconds(25));
  EXPECT_TRUE(world.node(3).ready());
  world.kill(1);
  EXPECT_TRUE(world.restart_as(1, old));
}

TEST(NewStore, it_takes_the_whole_state_where_the_logs_begin_later) {
  Town t;
  const auto phone = t.world.connect(1, t.ana);
  t.leave_behind(phone);
  t.world.lose_store(3);
  t.world.restart(3);
  EXPECT_EQ(t.world.say_replaced(1, 3).code, 0U);
  t.chat(phone, 10);
  t.world.run_for(seconds(15));
  EXPECT_GT(t.world.count_notes(3, NoteKind::SnapshotTaken), 0U);
  EXPECT_TRUE(t.rows(3) == t.rows(1));
}

// A file that a majority held would else be on one disk, with nobody missing it.
TEST(NewStore, it_votes_only_once_it_has_the_files_too) {
  Town t;
  const std::string hash(32, 'f');
  t.world.give_blob(1, hash);
  ASSERT_EQ(t.world.call(1, t.ana, KeepCall{t.both, hash, 5}).code, 0U);
  t.world.lose_store(3);
  t.world.restart(3);
  t.world.files_travel = false;
  ASSERT_EQ(t.world.say_replaced(1, 3).code, 0U);
  t.world.run_for(seconds(15));
  t.world.kill(1);
  EXPECT_FALSE(t.world.run_until_ready()) << "it has the log, and must not count yet";

  t.world.restart(1);
  t.world.files_travel = true;
  t.world.run_for(seconds(15));
  EXPECT_TRUE(t.world.has_blob(3, hash));
  t.world.kill(1);
  EXPECT_TRUE(t.world.run_until_ready());
}

TEST(NewStore, whoever_crashes_meanwhile_it_is_taken_in) {
  for (const auto& [who, after_ms] : {std::pair{1U, 700}, {2U, 2'700}, {3U, 1'700}}) {
    Town t;
    const auto phone = t.world.connect(1, t.ana);
    t.chat(phone, 3);
    t.world.lose_store(3);
    t.world.restart(3);
    EXPECT_EQ(t.world.say_replaced(1, 3).code, 0U);
    t.world.run_for(milliseconds(after_ms));
    t.world.kill(who);
    t.world.run_for(seconds(1));
    t.world.restart(who);
    t.world.run_for(seconds(20));
    EXPECT_TRUE(t.world.node(3).ready()) << "node " << who;
    EXPECT_TRUE(t.rows(3) == t.rows(2)) << "node " << who;
    EXPECT_TRUE(t.rows(1) == t.rows(2)) << "node " << who;
  }
}

TEST(NewStore, each_node_may_lose_its_store_one_after_the_other_and_nothing_is_lost) {
  Town t;
  const auto phone = t.world.connect(1, t.ana);
  t.chat(phone, 5);
  const auto before = t.rows(1);
  for (const std::size_t node : {1U, 2U, 3U, 1U}) {
    t.world.lose_store(node);
    t.world.restart(node);
    EXPECT_EQ(t.world.say_replaced(node % 3 + 1, node).code, 0U);
    t.world.run_for(seconds(15));
    ASSERT_TRUE(t.world.node(node).ready());
  }
  const auto again = t.world.connect(2, t.ana);
  t.chat(again, 2);
  t.world.run_for(seconds(1));
  EXPECT_EQ(t.accepted(again), 2U);
  for (const auto& [key, value] : before) {
    const auto parsed = keys::parse(key);
    if (parsed && parsed->kind == keys::Kind::Event) EXPECT_TRUE(t.rows(1).contains(key));
  }
}

TEST(NewStore, a_node_that_was_away_hears_of_it_and_does_not_take_the_new_one_for_the_old) {
  Town t;
  const auto phone = t.world.connect(1, t.ana);
  t.chat(phone, 3);
  t.world.cut(2, 3);
  t.world.cut(2, 1);  // so that it knows the old map alone
  t.world.run_for(seconds(2));
  t.world.mend(2, 1);
  t.world.lose_store(3);
  t.world.restart(3);
  t.world.mend(2, 3);
  EXPECT_EQ(t.world.say_replaced(2, 3).code, 0U);
  t.world.run_for(seconds(15));
  EXPECT_TRUE(t.world.node(3).ready());
  EXPECT_TRUE(t.rows(3) == t.rows(2));
}

}  // namespace
}  // namespace chasqui::node_new_store_test
