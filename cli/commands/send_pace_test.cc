#include "cli/commands/send_pace.h"

#include <gtest/gtest.h>

namespace chasqui::cli {
namespace {

TEST(SendPace, who_must_wait_hears_how_long_and_not_every_second) {
  SendPace pace;
  EXPECT_EQ(pace.look(60, 340, true), "");
  EXPECT_EQ(pace.look(65, 335, true), "");
  EXPECT_EQ(pace.look(70, 330, true),
            "70 messages processed, 330 waiting; the server accepts 5 per second: about 1 min 6 s left");
  int said = 0;
  for (std::uint64_t i = 1; i <= 30; ++i) said += pace.look(70 + 5 * i, 330 - 5 * i, true).empty() ? 0 : 1;
  EXPECT_EQ(said, 1) << "again half a minute later";
}

TEST(SendPace, where_nobody_waits_nothing_is_said) {
  SendPace fast;
  for (std::uint64_t i = 1; i <= 100; ++i) EXPECT_EQ(fast.look(3000 * i, 4000, false), "");
  SendPace idle;
  for (std::uint64_t i = 1; i <= 100; ++i) EXPECT_EQ(idle.look(7, 0, false), "");
}

}  // namespace
}  // namespace chasqui::cli
