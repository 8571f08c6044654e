// Tests when a node writes its changed rows to the store.
#include <gtest/gtest.h>
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>
#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/testing/club.h"
#include "core/testing/nodes.h"
#include "core/testing/town.h"

namespace chasqui::rows_test {

namespace {

TEST(RowWrites, a_busy_node_spreads_its_writes_over_the_period_and_meets_the_deadline) {
  Limits limits = Limits::bench();
  limits.overlay_write_ms = 1'000;
  testing::Nodes world(1, {64}, limits);
  world.run_for(seconds(15));
  const testing::Login sender = world.provision("sender");
  const testing::Client phone = world.connect(1, sender);
  std::vector<ConversationId> chats;
  while (chats.size() < 50) {
    chats.push_back(ConversationId::direct(sender.user, world.provision(absl::StrCat("user", chats.size())).user));
  }

  const auto written = [&] { return world.store_of(1).counts().bytes_written; };
  constexpr std::size_t text_bytes = 2'000;
  std::uint64_t largest_burst = 0;
  for (std::uint64_t second = 1; second <= 4; ++second) {
    for (const ConversationId& chat : chats) {
      const std::uint64_t before = written();
      world.send_frame(phone, testing::text_frame(second, chat, std::string(text_bytes, 'x')));
      world.run_for(milliseconds(20));
      if (second > 2) largest_burst = std::max(largest_burst, written() - before);
    }
  }
  const std::uint64_t text_bytes_per_second = chats.size() * text_bytes;
  EXPECT_GE(largest_burst, text_bytes);
  EXPECT_LT(largest_burst, text_bytes_per_second / 3);

  world.run_for(seconds(1));
  for (const ConversationId& chat : chats) {
    EXPECT_TRUE(world.store_of(1).get(keys::event(shard_of(chat, {64}), chat, Seq(4))).has_value());
  }
}

}  // namespace

}  // namespace chasqui::rows_test
