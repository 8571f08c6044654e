#include "core/meta/wishes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "core/meta/test_map.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta::wishes_test {
namespace {

using ::testing::HasSubstr;

std::string why(const absl::Status& status) {
  return std::string(status.message());
}

absl::Status remove(TestMap& t, std::uint64_t number) {
  peer::MapWish wish;
  wish.set_remove(number);
  return t.wish(wish);
}

absl::Status move(TestMap& t, std::uint32_t shard, std::uint64_t from, std::uint64_t to) {
  peer::MapWish wish;
  wish.mutable_move()->set_shard(shard);
  wish.mutable_move()->set_from(from);
  wish.mutable_move()->set_to(to);
  return t.wish(wish);
}

TEST(Wishes, the_first_map_leaves_every_shard_where_it_was) {
  const std::vector<Member> founders{{NodeId(1), 1, 0}, {NodeId(4097), 1, 0}, {NodeId(2), 2, 1}, {NodeId(4098), 2, 1},
                                     {NodeId(3), 3, 2}, {NodeId(4099), 3, 2}, {NodeId(7), 7, 0}, {NodeId(4103), 7, 0}};
  const Placement mapped(next_version({}, founders), {}, {64});
  for (std::uint32_t shard = 0; shard < 64; ++shard) {
    EXPECT_EQ(mapped.replicas_of(ShardId(shard)), replicas_of(ShardId(shard), founders));
  }
}

TEST(Wishes, a_member_can_change_its_address) {
  TestMap t(3, 4);
  peer::MapWish wish;
  wish.mutable_set_address()->set_number(2);
  EXPECT_TRUE(absl::IsInvalidArgument(t.wish(wish)));
  wish.mutable_set_address()->set_address("192.0.2.2:7400");
  EXPECT_TRUE(t.wish(wish).ok());
  EXPECT_EQ(find_process(t.map, 2)->address(), "192.0.2.2:7400");
  wish.mutable_set_address()->set_number(9);
  EXPECT_TRUE(absl::IsNotFound(t.wish(wish)));
}

TEST(Wishes, machines_can_be_replaced_without_end_and_the_map_stays_small) {
  TestMap t(3, 4);
  state::ClusterMap lagging = t.map;
  std::uint64_t last = 3;
  for (std::uint64_t generation = 0; generation < 3; ++generation) {
    for (int joined = 0; joined < 5; ++joined) {
      ASSERT_TRUE(t.join().ok());
      const std::uint64_t number = t.map.processes().rbegin()->number();
      EXPECT_GT(number, std::exchange(last, number));
      EXPECT_GT(slot_of(ProcessId(number)), 3U);
      if (generation == 0 && joined == 0) lagging = t.map;  // it never hears that this one was removed
      ASSERT_TRUE(remove(t, number).ok());
    }
    last = generation * generation_step + processes_max;
    ASSERT_TRUE(t.invite(last).ok() && t.admit(last, t.process(last)).ok() && remove(t, last).ok());
  }
  EXPECT_EQ(t.map.processes_size(), 3 + 5 + 1);
  wire::merge(wire::delta_since(t.map, lagging.version()), lagging);
  EXPECT_EQ(lagging.SerializeAsString(), t.map.SerializeAsString());
  EXPECT_TRUE(is_whole(lagging, t.shards));
}

TEST(Wishes, a_slot_is_not_given_to_two_members_nor_to_an_earlier_generation) {
  TestMap t(3, 4);
  ASSERT_TRUE(t.invite(1).ok());
  EXPECT_TRUE(absl::IsAborted(t.admit(1, t.process(generation_step + 2))));
  ASSERT_TRUE(t.admit(1, t.process(generation_step + 4)).ok());
  ASSERT_TRUE(remove(t, generation_step + 4).ok() && t.invite(2).ok());
  EXPECT_TRUE(absl::IsAborted(t.admit(2, t.process(4))));
  EXPECT_THAT(why(next_process_number(TestMap(processes_max, 4).map).status()), HasSubstr("4095 at a time"));
}

TEST(Wishes, a_map_that_none_of_them_makes_is_not_whole) {
  const TestMap t(3, 4);
  EXPECT_TRUE(is_whole(t.map, t.shards));
  state::ClusterMap removed_with_shards = t.map;
  removed_with_shards.mutable_processes(0)->set_standing(state::Process::REMOVED);
  state::ClusterMap node_twice = t.map;
  node_twice.mutable_processes(0)->add_nodes(2);
  state::ClusterMap at_a_stranger = t.map;
  at_a_stranger.add_places()->add_replicas()->set_node(9);
  state::ClusterMap without_founders = t.map;
  for (state::Process& process : *without_founders.mutable_processes()) process.set_is_founder(false);
  for (const auto& map : {removed_with_shards, node_twice, at_a_stranger, without_founders}) {
    EXPECT_FALSE(is_whole(map, t.shards)) << map.ShortDebugString();
  }
}

TEST(Wishes, a_word_lets_one_in_for_ten_minutes_and_that_one_may_ask_again) {
  TestMap t(3, 4);
  EXPECT_TRUE(absl::IsPermissionDenied(t.admit(9, t.process(4))));
  ASSERT_TRUE(t.invite(9).ok());
  t.now.ms += invitation_lasts_ms - 1;
  EXPECT_TRUE(t.admit(9, t.process(4)).ok());
  EXPECT_TRUE(t.admit(9, t.process(4)).ok());
  EXPECT_THAT(why(t.admit(9, t.process(5))), HasSubstr("was already used"));
  ASSERT_TRUE(t.invite(10).ok());
  t.now.ms += invitation_lasts_ms;
  EXPECT_TRUE(absl::IsPermissionDenied(t.admit(10, t.process(5))));
  EXPECT_EQ(t.placement().members().size(), 4U);
}

TEST(Wishes, who_is_refused_for_its_address_or_zone_has_not_used_the_word) {
  TestMap t(3, 4, 3);
  ASSERT_TRUE(t.invite(9).ok());
  peer::MapWish::Process newcomer = t.process(4);
  newcomer.clear_zone_name();
  EXPECT_THAT(why(t.admit(9, newcomer)), HasSubstr("pass --zone"));
  newcomer = t.process(4);
  newcomer.set_address(t.process(1).address());
  EXPECT_THAT(why(t.admit(9, newcomer)), HasSubstr("node 1 already has the address"));
  EXPECT_TRUE(t.admit(9, t.process(4)).ok());
}

TEST(Wishes, a_node_is_drained_only_if_three_stay_in_three_zones_and_removed_only_once_it_is_empty) {
  TestMap t(3, 6, 3);
  EXPECT_THAT(why(t.drain(1)), HasSubstr("which need three"));
  ASSERT_TRUE(t.join().ok());  // in the zone of node 1
  EXPECT_THAT(why(t.drain(2)), HasSubstr("the last in its zone"));
  EXPECT_THAT(why(remove(t, 1)), HasSubstr("first run chasqui cluster drain 1"));
  ASSERT_TRUE(t.drain(1).ok());
  EXPECT_THAT(why(remove(t, 1)), HasSubstr("wait until it is drained"));
  EXPECT_EQ(t.run(), 6);
  EXPECT_TRUE(remove(t, 1).ok());
  EXPECT_TRUE(remove(t, 1).ok());
  EXPECT_TRUE(absl::IsNotFound(t.drain(1)));
  ASSERT_TRUE(t.invite(9).ok());
  EXPECT_THAT(why(t.admit(9, t.process(1))), HasSubstr("a node that was removed"));
}

TEST(Wishes, what_an_operator_has_moved_stays_and_others_make_room) {
  TestMap t(4, 8);
  EXPECT_THAT(why(move(t, 0, 4, 4)), HasSubstr("no replica on node 4"));
  EXPECT_THAT(why(move(t, 0, 1, 2)), HasSubstr("already has a replica on node 2"));
  EXPECT_THAT(why(move(t, 8, 1, 4)), HasSubstr("0 to 7"));
  ASSERT_TRUE(move(t, 0, 1, 4).ok());
  EXPECT_TRUE(move(t, 0, 1, 4).ok());
  EXPECT_EQ(t.run(), 2);
  EXPECT_TRUE(t.placement().holds(NodeId(4), ShardId(0)));
  EXPECT_EQ(t.held()[NodeId(4)], 6);
}

TEST(Wishes, the_end_of_a_move_that_was_turned_elsewhere_ends_nothing) {
  TestMap t(4, 8);
  ASSERT_TRUE(move(t, 0, 1, 4).ok());
  peer::MapWish late;
  late.mutable_settle()->set_changed(t.placement().moves_since(ShardId(0)));
  ASSERT_TRUE(t.drain(4).ok());
  (void)t.begin_moves();
  ASSERT_TRUE(t.wish(late).ok());
  EXPECT_EQ(t.placement().nodes_of(ShardId(0)).size(), 4U);
}

}  // namespace
}  // namespace chasqui::meta::wishes_test
