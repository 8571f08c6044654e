#include "core/client/login_refusals.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/client/model_server.h"

namespace chasqui::client::login_refusals_test {
namespace {

// Returns a letter for each refusal: ask soon, ask later, or believe.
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

TEST(LoginRefusals, the_client_pauses_between_its_attempts) {
  testing::ModelServer server;
  testing::ModelDevice device(server, 1, 1);
  server.devices.clear();
  device.open();
  device.client->set_server({0, 1});
  std::int64_t waited_ms = 0;
  for (device.settle(); device.heard<Ended>().empty() && waited_ms < 1'000; device.settle()) {
    device.pass(10);
    waited_ms += 10;
  }
  EXPECT_EQ(waited_ms, 300);
}

}  // namespace
}  // namespace chasqui::client::login_refusals_test
