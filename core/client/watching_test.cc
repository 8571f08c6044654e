#include "core/client/watch.h"

#include <gtest/gtest.h>

namespace chasqui::client::watching_test {
namespace {

TEST(Watching, who_watches_nobody_any_more_tells_the_server_once) {
  Watching watching;
  const MonoTime now{1};
  watching.watch({}, now);
  EXPECT_FALSE(watching.next_request(now).has_value());
  watching.watch({UserId(7)}, now);
  ASSERT_TRUE(watching.next_request(now).has_value());

  watching.watch({}, now);
  EXPECT_TRUE(watching.next_request(now).has_value());
  EXPECT_FALSE(watching.next_request(now + seconds(3'600)).has_value());
  EXPECT_EQ(watching.next_deadline(), MonoTime::never());
}

}  // namespace
}  // namespace chasqui::client::watching_test
