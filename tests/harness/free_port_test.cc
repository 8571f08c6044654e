#include <gtest/gtest.h>

#include <cstdint>
#include <set>

#include "tests/harness/server_process.h"

namespace chasqui::e2e {
namespace {

TEST(FreePort, is_given_once_though_nobody_listens_on_it_yet) {
  std::set<std::uint16_t> ports;
  for (int i = 0; i < 500; ++i) ports.insert(bench::free_port());
  EXPECT_EQ(ports.size(), 500U);
}

}  // namespace
}  // namespace chasqui::e2e
