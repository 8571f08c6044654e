// Which members of a group are flagged as passive, across suspensions and restarts.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/testing/api_calls.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::passive_members_test {
namespace {

struct PassiveMembers : ::testing::Test {
  PassiveMembers() {
    world.run_for(seconds(5));
    ana = world.provision("ana");
    beto = world.provision("beto");
    EXPECT_EQ(call(world, nullptr, create_bot, "handle: 'shop'").code, 0U);
    EXPECT_EQ(call(world, &beto, send_message, "to: 'ana' text: 'hi'").code, 0U);
    const ApiAnswer created = call(world, &ana, create_group, "title: 'Order' members: ['beto', 'shop']");
    group = absl::BytesToHexString(body<api::Accepted>(created).conversation());
    seq = body<api::Accepted>(call(world, &ana, send_message, "to: '" + group + "' text: 'hi'")).seq();
  }

  std::string passive() {
    world.run_for(seconds(3));
    std::vector<std::string> handles;
    const auto receipts =
        body<api::Receipts>(call(world, &ana, get_receipts, absl::StrCat("conversation: '", group, "' seq: ", seq)));
    for (const api::Receipt& receipt : receipts.members()) {
      EXPECT_FALSE(receipt.is_read());
      if (receipt.is_passive()) handles.push_back(receipt.user().handle());
    }
    std::ranges::sort(handles);
    return absl::StrJoin(handles, " ");
  }

  Nodes world{3, {4}, Limits::bench()};
  Login ana;
  Login beto;
  std::string group;
  std::uint64_t seq = 0;
};

TEST_F(PassiveMembers, are_the_bots_and_whoever_is_suspended) {
  EXPECT_EQ(passive(), "shop");
  ASSERT_EQ(call(world, nullptr, suspend_user, "user: 'beto'").code, 0U);
  EXPECT_EQ(passive(), "beto shop");
  ASSERT_EQ(call(world, nullptr, restore_user, "user: 'beto'").code, 0U);
  EXPECT_EQ(passive(), "shop");
}

TEST_F(PassiveMembers, are_pushed_to_the_sessions_of_the_others) {
  world.run_for(seconds(3));
  const Client session = world.connect(2, ana);
  world.run_for(seconds(1));
  const auto pushed_after = [&](api::Operation change) {
    EXPECT_EQ(call(world, nullptr, change, "user: 'beto'").code, 0U);
    world.run_for(seconds(3));
    int count = 0;
    for (const client::ServerFrame& frame : world.received(session)) {
      if (frame.has_group_receipts()) count = frame.group_receipts().passive_size();
    }
    return count;
  };
  EXPECT_EQ(pushed_after(suspend_user), 2);
  EXPECT_EQ(pushed_after(restore_user), 1);
}

TEST_F(PassiveMembers, do_not_reveal_a_block) {
  ASSERT_EQ(call(world, &beto, block_user, "conversation: 'ana'").code, 0U);
  EXPECT_EQ(passive(), "shop");
}

TEST_F(PassiveMembers, are_flagged_although_the_nodes_restart) {
  ASSERT_EQ(call(world, nullptr, suspend_user, "user: 'beto'").code, 0U);
  for (std::size_t node = 1; node <= 3; ++node) world.kill(node);
  for (std::size_t node = 1; node <= 3; ++node) world.restart(node);
  world.run_for(seconds(15));
  EXPECT_EQ(passive(), "beto shop");
}

}  // namespace
}  // namespace chasqui::testing::api_test::passive_members_test
