// Cells and regions on whole nodes: sign-up, messages, partitions and restores.
#include <gtest/gtest.h>

#include "core/api/rows.h"
#include "core/node/cluster/test_cells.h"
#include "core/restore/restore.h"
#include "core/testing/api_calls.h"
#include "core/testing/restored_nodes.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::cells_test {
namespace {

using Frame = client::ServerFrame;

std::uint64_t cell_of_user(UserId user) {
  return cell_of(shard_of(user, first), first).value();
}

HttpAnswer sign_up(Nodes& world, const std::string& handle, const std::string& secret, std::size_t node = 1) {
  const CallId call = world.begin_provision(handle, secret, node);
  for (int i = 0; i < 300 && world.http_answer(call) == nullptr; ++i) world.run_for(milliseconds(100));
  CHASQUI_ASSERT(world.http_answer(call) != nullptr, "every request has a deadline");
  return *world.http_answer(call);
}

Frame look_up(Nodes& world, const Client& client, const std::string& handle) {
  client::ClientFrame frame;
  frame.set_request_id(50);
  frame.mutable_lookup()->set_handle(handle);
  world.send_frame(client, frame);
  world.run_for(milliseconds(200));
  return world.received(client).back();
}

void talk(Nodes& world, const Client& sender, const ConversationId& conversation, std::uint64_t number) {
  world.send_frame(sender, send(number, conversation));
  world.run_for(milliseconds(300));
}

std::uint64_t head_at(Nodes& world, const Client& client, const ConversationId& conversation) {
  std::uint64_t head = 0;
  for (const Frame& frame : world.received(client)) {
    if (frame.head().conversation() == conversation.str()) head = std::max(head, frame.head().seq());
    if (frame.push().conversation() == conversation.str()) head = std::max(head, frame.push().event().seq());
  }
  return head;
}

// Ana has signed up in cell 0, which is closed now.
class Cells : public ::testing::Test {
 protected:
  void SetUp() override {
    world.run_for(seconds(8));  // until the feature level has risen
    ana = world.provision("ana");
    const MapAnswer added = add_cell(world);
    ASSERT_EQ(added.code, 0U) << added.message;
    set_closed(world, 0, true);
  }

  // The node dies between the two steps.
  void interrupt_sign_up(const std::string& handle) {
    const ShardId home = shard_of_handle(handle, first);
    const std::size_t leader = world.leader_of(home);
    std::size_t node = 1;
    while (node == leader || node == world.leader_of(shard_of_cell_1)) ++node;
    (void)world.begin_provision(handle, "first secret", node);
    for (int i = 0; i < 1'000 && !world.store(leader).get(keys::handle(home, handle)); ++i) {
      world.run_for(Duration{200'000});
      world.node(leader).write_rows();
    }
    ASSERT_TRUE(world.store(leader).get(keys::handle(home, handle)));
    world.kill(node);
    world.restart(node);
    ASSERT_TRUE(world.run_until_ready());
    world.run_for(seconds(2));
  }

  void capture(ShardId shard, MemStore::Rows& rows) {
    world.node(1).write_rows();
    copy_shard(world.store(1), shard, rows);
  }

  Nodes world{3, first};
  Login ana;
};

TEST_F(Cells, old_and_new_accounts_find_each_other_and_chat) {
  const Login beto = world.provision("beto", 2);
  EXPECT_EQ(cell_of_user(ana.user), 0U);
  EXPECT_EQ(cell_of_user(beto.user), 1U);
  const Client anas = world.connect(1, ana);
  const Client betos = world.connect(3, beto);
  EXPECT_EQ(look_up(world, anas, "beto").profile().user(), beto.user.value());
  EXPECT_EQ(look_up(world, betos, "ana").profile().user(), ana.user.value());
  const ConversationId both = ConversationId::direct(ana.user, beto.user);
  talk(world, anas, both, 1);
  talk(world, betos, both, 1);
  EXPECT_EQ(head_at(world, anas, both), 2U);
  EXPECT_GE(head_at(world, betos, both), 1U);
}

TEST_F(Cells, a_retry_gets_the_same_account_and_a_rival_is_refused) {
  const HttpAnswer created = sign_up(world, "beto", "one");
  ASSERT_EQ(created.code, 0U);
  EXPECT_EQ(sign_up(world, "beto", "one", 2).user, created.user);
  EXPECT_EQ(sign_up(world, "beto", "two", 2).code, client::ALREADY_EXISTS);
  EXPECT_EQ(sign_up(world, "ana", "two", 2).code, client::ALREADY_EXISTS);
  set_closed(world, 0, false);
  set_closed(world, 1, true);
  EXPECT_EQ(sign_up(world, "beto", "one", 3).user, created.user);
  EXPECT_EQ(sign_up(world, "beto", "two", 3).code, client::ALREADY_EXISTS);
}

TEST_F(Cells, only_one_of_several_simultaneous_sign_ups_gets_the_username) {
  std::vector<CallId> calls;
  for (const std::size_t node : {1U, 2U, 3U})
    calls.push_back(world.begin_provision("beto", std::to_string(node), node));
  world.run_for(seconds(5));
  std::multiset<std::uint32_t> codes;
  for (const CallId call : calls) codes.insert(world.http_answer(call)->code);
  EXPECT_EQ(codes, (std::multiset<std::uint32_t>{client::OK, client::ALREADY_EXISTS, client::ALREADY_EXISTS}));
}

TEST_F(Cells, an_interrupted_sign_up_is_invisible_and_blocks_nobody) {
  interrupt_sign_up("beto");
  const Client anas = world.connect(1, ana);
  EXPECT_EQ(look_up(world, anas, "beto").error().code(), client::NOT_FOUND);
  EXPECT_EQ(api_test::call(world, nullptr, api::Operation::get_user, "user: 'beto'").code, client::NOT_FOUND);
  const HttpAnswer other = sign_up(world, "beto", "another secret");
  ASSERT_EQ(other.code, 0U) << other.message;
  EXPECT_EQ(look_up(world, anas, "beto").profile().user(), other.user.value());
  EXPECT_EQ(sign_up(world, "beto", "first secret").code, client::ALREADY_EXISTS);
}

TEST_F(Cells, an_account_in_cell_0_can_take_an_abandoned_reservation) {
  interrupt_sign_up("beto");
  set_closed(world, 0, false);
  set_closed(world, 1, true);
  const HttpAnswer other = sign_up(world, "beto", "another secret");
  ASSERT_EQ(other.code, 0U) << other.message;
  EXPECT_EQ(cell_of_user(other.user), 0U);
}

TEST_F(Cells, the_username_of_a_deleted_account_stays_taken) {
  (void)world.provision("beto");
  ASSERT_EQ(api_test::call(world, nullptr, api::Operation::delete_user, "user: 'beto'").code, 0U);
  EXPECT_EQ(sign_up(world, "beto", "two").code, client::ALREADY_EXISTS);
}

TEST_F(Cells, a_page_of_a_list_reads_one_section_and_the_pages_omit_nothing) {
  std::set<std::string> created;
  for (std::uint32_t number = 2; number <= 2 * api::section_cells + 1; ++number) {
    peer::MapWish wish;
    wish.mutable_add_cell()->set_number(number);
    wish.mutable_add_cell()->set_shards(1);
    ASSERT_EQ(world.wish(1, wish).code, 0U);
  }
  world.run_for(seconds(5));
  while (created.size() < 60) {
    const std::string handle = *created.insert("bot" + std::to_string(created.size())).first;
    ASSERT_EQ(api_test::call(world, nullptr, api::Operation::create_bot, "handle: '" + handle + "'").code, 0U);
  }
  std::set<ShardId> scanned;
  world.on_output = [&](const Output& output) {
    const auto* read = std::get_if<Read>(&output);
    for (const RangeRead& range : read != nullptr ? read->ranges : std::vector<RangeRead>()) {
      const ShardId shard = keys::shard_of(range.begin).value();
      if (range.begin.starts_with(shard::record_key(shard, shard::Table::Audit, ""))) scanned.insert(shard);
    }
  };
  std::multiset<std::string> audited;
  std::string cursor;
  do {
    scanned.clear();
    const auto page = api_test::body<api::AuditPage>(
        api_test::call(world, nullptr, api::Operation::list_audit, "limit: 7 since_ms: 1 cursor: '" + cursor + "'"));
    EXPECT_FALSE(scanned.empty());
    EXPECT_LE(scanned.size(), first.value + api::section_cells - 1);
    for (const api::AuditEntry& entry : page.items()) {
      if (entry.action() == "bot.create") audited.insert(entry.target());
    }
    cursor = page.next_cursor();
  } while (!cursor.empty());
  EXPECT_EQ(audited, std::multiset(created.begin(), created.end()));
  std::multiset<std::string> listed;
  do {
    const auto page = api_test::body<api::AccountPage>(
        api_test::call(world, nullptr, api::Operation::list_users, "limit: 7 filter: BOTS cursor: '" + cursor + "'"));
    for (const api::Account& account : page.items()) listed.insert(account.handle());
    cursor = page.next_cursor();
  } while (!cursor.empty());
  EXPECT_EQ(listed, audited);
}

TEST_F(Cells, a_message_to_a_cell_that_does_not_exist_is_not_accepted) {
  const Client anas = world.connect(1, ana);
  talk(world, anas, ConversationId::direct(ana.user, user_in_cell(CellId(9), 4, 1 << 20)), 1);
  world.run_for(seconds(20));
  EXPECT_TRUE(world.received(anas, Frame::kAccepted).empty());
  EXPECT_EQ(world.received(anas, Frame::kError).at(0).error().code(), client::PERMISSION_DENIED);
  EXPECT_TRUE(world.node(1).ready());
}

TEST_F(Cells, an_account_in_a_shard_that_does_not_exist_is_unknown_on_every_route) {
  const UserId in_larger_cell = [] {  // as if cell 1 had had more shards before a restore
    for (std::uint64_t random = 1 << 20;; random += 1 << 20) {
      if (const UserId user = user_in_cell(CellId(1), 4, random); shard_of(user, first) != shard_of_cell_1) return user;
    }
  }();
  std::uint64_t generation = 0;
  for (const UserId user : {user_in_cell(CellId(9), 4, 1 << 20), in_larger_cell}) {
    Login lost = ana;
    lost.user = user;
    const ConversationId both = ConversationId::direct(ana.user, user);
    EXPECT_EQ(world.received(world.connect(2, lost)).at(0).error().code(), client::UNAUTHENTICATED);
    EXPECT_EQ(api_test::call(world, &lost, api::Operation::get_me, "").code, client::UNAUTHENTICATED);
    EXPECT_EQ(world.call(2, lost, UploadCall{both, 1}).code, client::UNAUTHENTICATED);
    EXPECT_EQ(world.call(2, ana, UploadCall{both, 1}).code, client::PERMISSION_DENIED);
    const std::string reference = "user: 'id:" + std::to_string(user.value()) + "'";
    EXPECT_EQ(api_test::call(world, nullptr, api::Operation::get_user, reference).code, client::NOT_FOUND);

    const Client anas = world.connect(1, ana, {}, ++generation);
    client::ClientFrame frame;
    const auto response = [&] {
      frame.set_request_id(frame.request_id() + 50);
      world.send_frame(anas, frame);
      world.run_for(milliseconds(200));
      return world.received(anas).back();
    };
    frame.mutable_history()->set_conversation(both.str());
    EXPECT_EQ(response().error().code(), client::PERMISSION_DENIED);
    frame.mutable_lookup()->set_user(user.value());
    EXPECT_EQ(response().error().code(), client::NOT_FOUND);
    frame.mutable_marks()->add_conversations(both.str());
    EXPECT_TRUE(response().has_marks());
    frame.mutable_watch()->add_users(user.value());
    EXPECT_EQ(response().presences().presences_size(), 1);
  }
}

TEST_F(Cells, a_restore_makes_usernames_agree_with_accounts_that_were_captured_at_another_time) {
  MemStore::Rows rows;
  const ShardId betos_handle = shard_of_handle("beto", first);
  std::string lost = "carla";
  while (shard_of_handle(lost, first) == betos_handle) lost += "x";
  capture(betos_handle, rows);
  const Login beto = world.provision("beto");
  capture(shard_of_cell_1, rows);
  (void)world.provision(lost);
  for (const ShardId shard : wire::Cells(first).shards()) {
    if (shard != betos_handle) capture(shard, rows);
  }
  MemStore restored;
  restored.set_rows(rows);
  const wire::Cells cells = world.placement(1).cells();
  (void)restore::begin_new_history(restorable(restored, cells), {HistoryEpoch(2)});

  Nodes copy(3, first);
  install_restored(copy, restored, cells);
  for (const std::size_t node : {1U, 2U, 3U}) copy.restart(node);
  ASSERT_TRUE(copy.run_until_ready());
  EXPECT_EQ(sign_up(copy, "beto", beto.secret).user, beto.user);
  EXPECT_EQ(sign_up(copy, "beto", "two").code, client::ALREADY_EXISTS);
  EXPECT_EQ(cell_of_user(sign_up(copy, lost, "two").user), 1U);
}

TEST(Regions, each_side_of_a_partition_serves_its_own_and_the_rest_arrives_afterwards) {
  Nodes world(3, first);
  world.run_for(seconds(8));  // until the feature level has risen
  for (int i = 0; i < 3; ++i) (void)world.join(1, "west");
  world.run_for(seconds(5));
  const MapAnswer added = add_cell(world, "west");
  ASSERT_EQ(added.code, 0U) << added.message;
  const Login ana = world.provision("ana", 1);
  const Login beto = world.provision("beto", 4);
  const Login carla = world.provision("carla", 5);
  EXPECT_EQ(cell_of_user(ana.user), 0U);
  EXPECT_EQ(cell_of_user(beto.user), 1U);
  const ConversationId local = ConversationId::direct(beto.user, carla.user);
  const ConversationId across = ConversationId::direct(ana.user, beto.user);
  const Client anas = world.connect(1, ana);
  const Client betos = world.connect(4, beto);
  talk(world, betos, local, 1);
  talk(world, betos, across, 1);

  const auto for_each_crossing = [&](auto change) {
    for (std::size_t east = 1; east <= 3; ++east) {
      for (std::size_t west = 4; west <= 6; ++west) (world.*change)(east, west);
    }
  };
  for_each_crossing(&Nodes::cut);
  world.run_for(seconds(20));
  world.kill(6);
  world.restart(6);
  world.run_for(seconds(5));
  for (std::size_t node = 1; node <= 6; ++node)
    EXPECT_TRUE(world.node(node).ready() && world.node(node).reaches_majority()) << node;
  const Client carlas = world.connect(6, carla);
  const Client betos_again = world.connect(4, beto, {}, 2);
  talk(world, betos_again, across, 2);
  talk(world, betos_again, local, 2);
  EXPECT_EQ(head_at(world, carlas, local), 2U);
  EXPECT_EQ(head_at(world, anas, across), 1U);

  for_each_crossing(&Nodes::mend);
  world.run_for(seconds(10));
  const Client anas_again = world.connect(1, ana, {}, 2);
  EXPECT_EQ(world.received(anas_again).at(0).hello().sync().entries(0).head(), 2U);
}

}  // namespace
}  // namespace chasqui::testing::cells_test
