#include <gtest/gtest.h>

#include "core/testing/town.h"
#include "proto/peer.pb.h"

namespace chasqui::testing::inspection_test {
namespace {

TEST(Inspection, reaches_the_leader_from_another_node_and_gives_up_without_one) {
  Town t;
  t.world.run_for(seconds(10));
  const std::size_t leader = t.world.leader_of(t.of_beto);
  const std::size_t asker = t.other_than(leader);
  const std::size_t gateway = t.other_than(leader, asker);
  t.world.connect(gateway, t.beto);
  t.world.run_for(seconds(2));
  std::vector<InspectAnswer> answers;
  t.world.on_output = [&answers](const Output& output) {
    if (const auto* answer = std::get_if<InspectAnswer>(&output)) answers.push_back(*answer);
  };
  const auto inspect = [&] {
    peer::ApiQuery query;
    query.mutable_leader_state()->set_user(t.beto.user.value());
    t.world.input(asker, InspectCall{CallId(answers.size() + 1), t.of_beto, query.SerializeAsString()});
    t.world.run_for(milliseconds(3'100));
  };
  inspect();
  t.world.kill(leader);
  t.world.kill(gateway);
  inspect();

  ASSERT_EQ(answers.size(), 2U);
  peer::ApiRows rows;
  ASSERT_TRUE(rows.ParseFromString(answers[0].rows.value_or("")));
  EXPECT_EQ(rows.leader_state().leader(), leader);
  EXPECT_EQ(rows.leader_state().complete_size(), 3);
  ASSERT_EQ(rows.leader_state().gateways_size(), 1);
  EXPECT_EQ(rows.leader_state().gateways(0), gateway);
  EXPECT_FALSE(answers[1].rows);
}

}  // namespace
}  // namespace chasqui::testing::inspection_test
