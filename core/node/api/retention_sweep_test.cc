// A retention sweep over many conversations continues after a restart.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/api/rows.h"
#include "core/base/keys.h"
#include "core/testing/api_calls.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::retention_sweep_test {
namespace {

TEST(RetentionSweep, a_restarted_node_skips_the_conversations_that_it_has_swept) {
  Nodes world(1, {1}, Limits::bench());
  std::vector<Login> people;
  std::set<ConversationId> chats;
  for (std::size_t i = 0; i < 40; ++i) {
    people.push_back(world.provision(absl::StrCat("user", i)));
    for (std::size_t other = 0; other < i; ++other) {
      ASSERT_EQ(call(world, &people.back(), send_message, absl::StrCat("to: 'user", other, "' text: 'old'")).code, 0U);
      chats.insert(ConversationId::direct(people.back().user, people[other].user));
    }
  }
  const auto swept = [&] {
    world.flush(1);
    return std::ranges::count_if(chats, [&](const ConversationId& chat) {
      const RangeResult header = world.store(1).read(RangeRead::row(keys::header(ShardId(), chat)));
      return api::decode<state::Header>(header.rows.at(0).value).retention_seq() == 1;
    });
  };
  world.run_for(seconds(61));
  ASSERT_EQ(call(world, nullptr, set_retention, "period_s: 60").message, "");
  for (int turns = 0; turns < 100 && swept() < 600; ++turns) world.run_for(milliseconds(500));
  ASSERT_LT(swept(), std::ssize(chats));

  std::set<ConversationId> read;
  world.on_read = [&](std::size_t, ReadDone& done) {
    for (const RangeResult& result : done.results) {
      const auto key = result.rows.size() == 1 ? keys::parse(result.rows[0].key) : std::nullopt;
      if (key) read.insert(key->conversation);
    }
  };
  world.kill(1);
  world.restart(1);
  for (int turns = 0; turns < 100 && swept() < std::ssize(chats); ++turns) world.run_for(milliseconds(500));
  EXPECT_EQ(swept(), std::ssize(chats));
  EXPECT_TRUE(read.contains(*chats.rbegin()));
  EXPECT_FALSE(read.contains(*std::next(chats.begin(), 300)));
}

}  // namespace
}  // namespace chasqui::testing::api_test::retention_sweep_test
