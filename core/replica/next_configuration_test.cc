// How a group comes to the voters that it should have.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "core/replica/configuration.h"
#include "core/replica/test_bench.h"

namespace chasqui::replica {
namespace {

std::vector<ReplicaId> ids(const std::vector<std::uint64_t>& numbers) {
  return {numbers.begin(), numbers.end()};
}
std::uint64_t anew(std::uint64_t node, std::uint64_t since) {
  return replica_at(NodeId(node), since).value();
}
const auto always = [](ReplicaId) { return true; };
const auto never = [](ReplicaId) { return false; };

TEST(NextConfiguration, a_group_that_is_as_it_should_be_stays) {
  EXPECT_EQ(next_configuration(servers({3, 1, 2}), ids({1, 2, 3}), always), std::nullopt);
}

TEST(NextConfiguration, whose_store_was_lost_goes_first_and_comes_back_as_another_once_it_has_the_log) {
  const auto wanted = ids({1, anew(2, 7), 3});
  auto next = next_configuration(servers({1, 2, 3}), wanted, never);
  EXPECT_EQ(serialize(*next), serialize(servers({1, 3})));
  next = next_configuration(*next, wanted, never);
  EXPECT_EQ(serialize(*next), serialize(servers({1, 3}, {anew(2, 7)})));
  EXPECT_EQ(next_configuration(*next, wanted, never), std::nullopt);
  next = next_configuration(*next, wanted, always);
  EXPECT_EQ(serialize(*next), serialize(servers({1, 3, anew(2, 7)})));
}

TEST(NextConfiguration, one_that_moves_votes_until_the_next_does) {
  const auto wanted = ids({1, 2, 4});
  auto next = next_configuration(servers({1, 2, 3}), wanted, always);
  EXPECT_EQ(serialize(*next), serialize(servers({1, 2, 3}, {4})));
  next = next_configuration(*next, wanted, always);
  EXPECT_EQ(serialize(*next), serialize(servers({1, 2, 3, 4})));
  next = next_configuration(*next, wanted, always);
  EXPECT_EQ(serialize(*next), serialize(servers({1, 2, 4})));
}

TEST(NextConfiguration, an_only_voter_gets_no_second_before_the_third_keeps_up) {
  const auto wanted = ids({1, 2, 3});
  auto next = next_configuration(servers({1}), wanted, always);
  next = next_configuration(*next, wanted, always);
  EXPECT_EQ(serialize(*next), serialize(servers({1}, {2, 3})));
  EXPECT_EQ(next_configuration(*next, wanted, [](ReplicaId one) { return one == ReplicaId(2); }), std::nullopt);
  EXPECT_EQ(serialize(*next_configuration(*next, wanted, always)), serialize(servers({1, 2}, {3})));
}

// From any three to any three, each node with a store of any age.
TEST(NextConfiguration, each_step_may_be_taken_by_a_leader_that_stays_and_a_few_lead_there) {
  std::vector<std::vector<std::uint64_t>> groups;
  std::vector<std::uint64_t> all;
  for (std::uint64_t node = 1; node <= 5; ++node) {
    for (std::uint64_t since = 0; since < 2; ++since) all.push_back(anew(node, since));
  }
  for (std::size_t a = 0; a < all.size(); ++a) {
    for (std::size_t b = 0; b < all.size(); ++b) {
      for (std::size_t c = 0; c < all.size(); ++c) {
        const std::set<NodeId> nodes{node_of(ReplicaId(all[a])), node_of(ReplicaId(all[b])),
                                     node_of(ReplicaId(all[c]))};
        if (nodes.size() == 3) groups.push_back({all[a], all[b], all[c]});
      }
    }
  }
  for (std::size_t i = 0; i < groups.size(); i += 7) {
    for (std::size_t j = i % 5; j < groups.size(); j += 5) {
      peer::Configuration now = voters_only(ids(groups[i]));
      const auto stays = std::ranges::find_first_of(groups[i], groups[j]);
      if (stays == groups[i].end()) continue;
      int steps = 0;
      while (const auto next = next_configuration(now, ids(groups[j]), always)) {
        ASSERT_TRUE(check_change(now, *next, ReplicaId(*stays)).ok()) << now.ShortDebugString();
        ASSERT_LE(++steps, 8);
        now = *next;
      }
      std::set<std::uint64_t> voters;
      for (const auto& server : now.servers()) voters.insert(server.replica());
      ASSERT_EQ(voters, std::set<std::uint64_t>(groups[j].begin(), groups[j].end()));
    }
  }
}

}  // namespace
}  // namespace chasqui::replica
