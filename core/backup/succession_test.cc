#include "core/backup/succession.h"

#include <gtest/gtest.h>

namespace chasqui::backup::succession_test {
namespace {

using Nodes = std::vector<std::uint64_t>;

TEST(Succession, a_running_node_renews_its_head_and_a_dead_one_is_waited_out) {
  NewestHeads heads;
  for (const std::uint64_t node : Nodes{1, 2, 3}) heads[node].mutable_watermarks()->set_interval_ms(15'000);
  heads[3].set_is_last(true);
  WriterWatch watch;
  const auto observe_at = [&](std::int64_t time_s) {
    heads[1].set_time_ms(time_s * 1'000);
    return watch.observe({MonoTime() + seconds(time_s), {time_s * 1'000}}, heads);
  };
  EXPECT_EQ(observe_at(0).unknown, (Nodes{1, 2}));
  EXPECT_EQ(observe_at(29).unknown, (Nodes{1, 2}));
  const WriterWatch::Verdict verdict = observe_at(30);
  EXPECT_EQ(verdict.running, Nodes{1});
  EXPECT_EQ(verdict.unknown, Nodes{});
}

TEST(Succession, only_an_interrupted_recovery_and_a_restore_in_the_same_place_may_be_repeated) {
  const auto successor = [](const char* id, std::uint64_t node, bool is_restore) {
    format::Successor one;
    one.set_id(id);
    one.add_nodes(node);
    one.set_is_restore(is_restore);
    return one;
  };
  const format::Successor first = successor("a", 1, false);
  EXPECT_FALSE(is_rival(first, {}, first));
  EXPECT_TRUE(is_rival(successor("b", 1, false), {}, first));
  EXPECT_FALSE(is_rival(successor("b", 1, false), {"a"}, first));
  EXPECT_FALSE(is_rival(successor("b", 1, true), {}, first));
  EXPECT_TRUE(is_rival(successor("b", 2, true), {}, first));

  format::Successor cluster = successor("c", 1, true);
  cluster.clear_nodes();
  EXPECT_TRUE(is_rival(first, {}, cluster));
  EXPECT_FALSE(is_rival(successor("b", 2, true), {}, cluster));
  EXPECT_TRUE(is_rival(cluster, {}, first));
  EXPECT_FALSE(is_rival(cluster, {}, successor("b", 2, true)));

  format::Successor of_two = first;
  of_two.add_nodes(2);
  EXPECT_TRUE(is_rival(first, {"a"}, of_two));
  EXPECT_FALSE(is_rival(of_two, {"a"}, first));
}

TEST(Succession, a_removed_node_and_an_older_version_supply_no_settings) {
  NewestHeads heads;
  heads[1].mutable_member();
  heads[2].mutable_member();
  heads[3].set_time_ms(1);
  for (const std::uint64_t node : Nodes{2, 3}) heads[3].add_members(node);
  const NewestHeads members = last_members(heads);
  EXPECT_TRUE(members.size() == 1 && members.contains(2));
}

}  // namespace
}  // namespace chasqui::backup::succession_test
