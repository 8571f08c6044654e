#include "core/client/login_refusals.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace chasqui::client::login_refusals_test {
namespace {

// Returns a letter for each refusal: ask at once, ask later, or believe.
std::string verdicts(std::uint32_t servers, const std::vector<std::uint32_t>& refusers, Duration between = {}) {
  LoginRefusals refusals;
  std::string letters;
  MonoTime now;
  for (const std::uint32_t index : refusers) {
    refusals.set_server({index, servers});
    letters += std::string("alb").at(static_cast<std::size_t>(refusals.add(now)));
    now = now + between;
  }
  return letters;
}

TEST(LoginRefusals, every_server_is_asked_first) {
  EXPECT_EQ(verdicts(5, {0, 1, 2, 3, 4}), "aaaab");
  EXPECT_EQ(verdicts(5, {0, 1, 2, 0}), "aaab");
}

TEST(LoginRefusals, a_single_url_is_asked_three_times_for_each_login) {
  EXPECT_EQ(verdicts(1, {0, 0, 0, 0, 0, 0}), "aabaab");
  EXPECT_EQ(verdicts(0, {0}), "b");
}

TEST(LoginRefusals, a_minority_is_believed_only_after_five_minutes) {
  EXPECT_EQ(verdicts(2, {1, 1, 1, 1, 1, 1}, seconds(60)), "aalllb");
}

}  // namespace
}  // namespace chasqui::client::login_refusals_test
