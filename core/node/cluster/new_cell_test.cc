// Adding a cell while a node is cut off, behind or not yet upgraded.
#include <gtest/gtest.h>

#include "core/node/cluster/test_cells.h"
#include "core/node/replication/archive_gate.h"
#include "core/testing/api_calls.h"
#include "core/testing/club.h"
#include "core/testing/short_logs_town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::cells_test {
namespace {

// Node 3 is cut off while cell 1 and its first account are added.
class MissedCell : public ::testing::Test {
 protected:
  void SetUp() override {
    world.run_for(seconds(8));  // until the feature level has risen
    for (const std::size_t other : {1U, 2U, 4U}) world.cut(3, other);
    world.run_for(seconds(10));
    ASSERT_EQ(add_cell(world).code, 0U);
    set_closed(world, 0, true);
    beto = world.provision("beto");
    ASSERT_FALSE(world.placement(3).cells().has_added());
  }
  void reconnect() {
    world.run_for(seconds(1));
    for (const std::size_t other : {1U, 2U, 4U}) world.mend(3, other);
    world.run_for(seconds(4));
  }

  Nodes world{4, first};
  Login beto;
};

TEST_F(MissedCell, the_node_does_not_reject_a_device_of_that_cell) {
  const Client betos = world.connect(3, beto);
  reconnect();
  EXPECT_TRUE(world.received(betos).at(0).has_hello());
}

TEST_F(MissedCell, the_node_does_not_return_a_list_without_that_cell) {
  ApiCall list;
  list.call = CallId(1'000);
  list.operation = static_cast<std::uint8_t>(api::Operation::list_audit);
  list.request = std::make_shared<api::ListAuditRequest>();
  list.is_operator = true;
  world.input(3, list);
  reconnect();
  const ApiAnswer& answer = world.api_answers.at(list.call);
  EXPECT_EQ(answer.code, client::UNAVAILABLE);
  EXPECT_NE(answer.message.find("would omit a cell"), std::string::npos) << answer.message;
}

// Ana knows the ID of a user of cell 1, which her cluster lacks, as it would after the restore of an older backup.
class AbsentCell : public ::testing::Test {
 protected:
  void SetUp() override {
    Nodes original(1, first);
    original.run_for(seconds(8));  // until the feature level has risen
    ASSERT_EQ(add_cell(original).code, 0U);
    set_closed(original, 0, true);
    lost = original.provision("beto").user;
    world.run_for(seconds(8));
    ana = world.provision("ana");
  }
  client::Error error_for(const client::ClientFrame& request) {
    const Client anas = world.connect(2, ana);
    world.run_for(seconds(1));
    world.send_frame(anas, request);
    world.run_for(seconds(1));
    return world.received(anas, client::ServerFrame::kError).at(0).error();
  }

  Nodes world{3, first};
  Login ana;
  UserId lost;
};

TEST_F(AbsentCell, its_user_is_not_added_to_a_group) {
  const auto created =
      api_test::body<api::Accepted>(api_test::call(world, &ana, api::Operation::create_group, "title: 'Team'"));
  const ConversationId team = ConversationId::parse(created.conversation()).value_or(ConversationId());
  const client::Error error = error_for(change_frame(1, team, add_member(lost)));
  EXPECT_EQ(error.code(), client::INVALID_ARGUMENT) << error.message();
  EXPECT_NE(error.message().find("deleted"), std::string::npos) << error.message();
}

TEST_F(AbsentCell, blocking_its_user_fails_permanently) {
  client::ClientFrame request;
  request.set_request_id(2);
  request.mutable_set_gate()->set_user(lost.value());
  request.mutable_set_gate()->set_gate(client::BLOCKED);
  EXPECT_EQ(error_for(request).code(), client::NOT_FOUND);
}

TEST(FoundingCell, a_replica_that_needs_a_snapshot_does_not_wait_for_the_archive) {
  Nodes world(3, first, short_logs());
  world.run_for(seconds(8));  // until the feature level has risen
  world.hold_syncs(3, true);
  ASSERT_EQ(add_cell(world).code, 0U);
  world.kill(3);
  world.run_for(seconds(15));
  ArchiveProgress progress;
  progress.is_working = true;
  progress.archived.assign(first.value, RaftIndex(UINT32_MAX));
  for (const std::size_t node : {1U, 2U}) {
    world.input(node, progress);
    world.flush(node);
  }
  world.run_for(seconds(1));
  ASSERT_EQ(world.placement(1).cells().added_and_founded(), 0U);
  world.restart(3);
  world.hold_syncs(3, false);
  world.run_for(Duration{ArchiveGate::wait_max.ns * 3 / 4});
  EXPECT_TRUE(world.store(3).get(keys::ingested(shard_of_cell_1)));
  EXPECT_EQ(world.placement(1).cells().added_and_founded(), 1U);
}

TEST(FirstCell, it_is_refused_until_every_node_is_upgraded) {
  Nodes world(3, first, Limits{}, {levels::cells, levels::cells, levels::cells - 1});
  world.run_for(seconds(8));  // until the feature level has risen
  EXPECT_EQ(add_cell(world).code, client::FAILED_PRECONDITION);
  world.kill(3);
  ASSERT_TRUE(world.restart_as(3, levels::cells));
  world.run_for(seconds(15));
  const MapAnswer added = add_cell(world);
  EXPECT_EQ(added.code, 0U) << added.message;
}

}  // namespace
}  // namespace chasqui::testing::cells_test
