// Retries find their results wherever a direct conversation stores them (core/shard/sender_row.h).
#include <gtest/gtest.h>
#include <span>
#include "core/node.h"
#include "core/testing/town.h"

namespace chasqui::retries_test {

namespace {

TEST(Retries, the_last_64_results_survive_an_upgrade_and_leave_the_header) {
  testing::Nodes world(1, {1}, Limits::bench(), {levels::moves});
  const testing::Login ana = world.provision("ana");
  const ConversationId chat = ConversationId::direct(ana.user, ana.user);
  testing::Client phone = world.connect(1, ana);
  // Returns the seq of the accepted message, or 0.
  const auto send = [&](std::uint64_t number) -> std::uint64_t {
    const std::size_t before = world.received(phone).size();
    world.send_frame(phone, testing::send(number, chat));
    world.run_for(milliseconds(5));
    for (const client::ServerFrame& frame : std::span(world.received(phone)).subspan(before)) {
      if (frame.has_accepted()) return frame.accepted().seq();
    }
    return 0;
  };
  const auto header_bytes = [&] {
    world.run_for(limit_ms(1'000 + Limits{}.overlay_write_ms));
    return world.store(1).rows().at(keys::header(ShardId(0), chat)).size();
  };
  for (std::uint64_t number = 1; number <= 70; ++number) ASSERT_EQ(send(number), number);
  EXPECT_GT(header_bytes(), 1000U);

  world.kill(1);
  ASSERT_TRUE(world.restart_as(1, levels::newest));
  world.run_for(seconds(5));
  phone = world.connect(1, ana, Version(), 2);
  for (std::uint64_t number = 71; number <= 90; ++number) {
    ASSERT_EQ(send(number), number);
    for (const std::uint64_t back : {0U, 1U, 7U, 8U, 63U}) EXPECT_EQ(send(number - back), number - back);
    EXPECT_EQ(send(number - 64), 0U);
  }
  EXPECT_LT(header_bytes(), 400U);
}

}  // namespace

}  // namespace chasqui::retries_test
