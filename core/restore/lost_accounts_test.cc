// Requests that name, by its ID, an account that a restore has lost.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/restore/restore.h"
#include "core/testing/api_calls.h"
#include "core/testing/club.h"
#include "core/testing/restored_nodes.h"
#include "core/testing/town.h"

namespace chasqui::testing::lost_accounts_test {
namespace {

using api_test::call;

// The backup lacks the newest changes of one shard, which include two accounts. It has no trace of `lost`. Other shards
// know that Ana has added `member` to her group and has blocked that user.
class LostAccounts : public ::testing::Test {
 protected:
  void SetUp() override {
    world.run_for(seconds(8));  // until the feature level has risen
    ana = provision(false);
    beto = provision(false);
    const MemStore::Rows early = rows_of(behind);
    lost = provision(true).user;
    member = provision(true).user;
    club = new_group();
    connect();
    ASSERT_EQ(code_of(change_frame(1, club, testing::create_group("Club", {member}))), client::OK);
    ASSERT_EQ(code_of(gate(member, client::BLOCKED)), client::OK);
    MemStore::Rows captured = early;
    for (const ShardId shard : wire::Cells(world.shards()).shards()) {
      if (shard != behind) captured.merge(rows_of(shard));
    }
    backup.set_rows(captured);
  }

  void restore_backup() {
    (void)restore::begin_new_history(restorable(backup, world.shards()), {HistoryEpoch(2)});
    install_restored(world, backup);
    for (std::size_t node = 1; node <= world.count(); ++node) world.restart(node);
    world.run_for(seconds(8));
    connect();
  }

  Login provision(bool is_behind) {
    for (;;) {
      const std::string handle = absl::StrCat("user", ++last_number);
      if ((shard_of_handle(handle, world.shards()) == behind) == is_behind) return world.provision(handle);
    }
  }
  ConversationId new_group() {
    for (;;) {
      const ConversationId id = ConversationId::group(ana.user, ++last_number);
      if (shard_of(id, world.shards()) != behind) return id;
    }
  }
  MemStore::Rows rows_of(ShardId shard) {
    world.node(world.leader_of(shard)).write_rows();
    MemStore::Rows rows;
    copy_shard(world.store(world.leader_of(shard)), shard, rows);
    return rows;
  }
  void connect() {
    phone = world.open(1);
    client::ClientFrame hello = hello_of(ana, Version(), 1);
    hello.mutable_hello()->set_can_rewind(true);
    ASSERT_EQ(code_of(hello), client::OK);
  }
  client::Code code_of(client::ClientFrame request) {
    request.set_request_id(++last_number);
    world.send_frame(phone, request);
    for (int i = 0; i < 100; ++i) {
      world.run_for(milliseconds(200));
      for (const client::ServerFrame& frame : world.received(phone)) {
        if (frame.request_id() == last_number) return frame.error().code();
      }
    }
    return client::DEADLINE_EXCEEDED;
  }
  static client::ClientFrame gate(UserId user, client::Gate wanted) {
    client::ClientFrame frame;
    frame.mutable_set_gate()->set_user(user.value());
    frame.mutable_set_gate()->set_gate(wanted);
    return frame;
  }
  client::Code http(api::Operation operation, const std::string& fields) {
    return static_cast<client::Code>(call(world, &ana, operation, fields).code);
  }

  static constexpr ShardId behind{3};
  Nodes world{3};
  MemStore backup;
  Login ana;
  Login beto;
  UserId lost;
  UserId member;
  ConversationId club;
  Client phone;
  std::uint64_t last_number = 0;
};

TEST_F(LostAccounts, a_session_cannot_write_to_one_add_it_or_block_it) {
  restore_backup();
  EXPECT_EQ(code_of(send(1, ConversationId::direct(ana.user, lost))), client::NOT_FOUND);
  EXPECT_EQ(code_of(change_frame(2, club, add_member(lost))), client::INVALID_ARGUMENT);
  for (const UserId user : {lost, member}) {
    EXPECT_EQ(code_of(change_frame(1, new_group(), testing::create_group("New", {beto.user, user}))),
              client::INVALID_ARGUMENT);
    EXPECT_EQ(code_of(gate(user, client::BLOCKED)), client::NOT_FOUND);
  }
  EXPECT_EQ(code_of(change_frame(3, club, add_member(beto.user))), client::OK);
  EXPECT_EQ(code_of(gate(beto.user, client::BLOCKED)), client::OK);
}

TEST_F(LostAccounts, a_session_can_unblock_and_remove_one) {
  restore_backup();
  EXPECT_EQ(code_of(gate(member, client::REQUEST)), client::OK);
  EXPECT_EQ(code_of(change_frame(2, club, testing::remove_member(member))), client::OK);
}

TEST_F(LostAccounts, the_http_api_follows_the_same_rules) {
  restore_backup();
  const auto chat = [&](UserId user) { return "conversation: '" + ConversationId::direct(ana.user, user).hex() + "'"; };
  const auto id = [](UserId user) { return absl::StrCat("'id:", user.value(), "'"); };
  const std::string group = "conversation: '" + club.hex() + "' ";
  EXPECT_EQ(http(api::Operation::block_user, chat(lost)), client::NOT_FOUND);
  EXPECT_EQ(http(api::Operation::create_group, "title: 'New' members: " + id(lost)), client::NOT_FOUND);
  EXPECT_EQ(http(api::Operation::add_members, group + "users: " + id(lost)), client::NOT_FOUND);
  EXPECT_EQ(http(api::Operation::unblock_user, chat(member)), client::OK);
  EXPECT_EQ(http(api::Operation::remove_member, group + "user: " + id(member)), client::OK);
}

TEST_F(LostAccounts, a_deleted_user_and_one_whose_shard_is_down_can_still_be_blocked) {
  restore_backup();
  ASSERT_EQ(call(world, nullptr, api::Operation::delete_user, "user: '" + beto.handle + "'").code, 0U);
  EXPECT_EQ(code_of(gate(beto.user, client::BLOCKED)), client::OK);
  const UserId unreachable = provision(true).user;
  world.mute(behind, true);
  EXPECT_EQ(code_of(gate(unreachable, client::BLOCKED)), client::OK);
}

TEST_F(LostAccounts, a_cluster_that_was_never_restored_accepts_unused_ids) {
  EXPECT_EQ(code_of(gate(UserId(7), client::BLOCKED)), client::OK);
  EXPECT_EQ(code_of(change_frame(2, club, add_member(UserId(7)))), client::OK);
}

}  // namespace
}  // namespace chasqui::testing::lost_accounts_test
