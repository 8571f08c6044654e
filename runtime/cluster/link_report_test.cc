#include "runtime/cluster/link_report.h"

#include <gtest/gtest.h>

#include <array>

namespace chasqui::link_report_test {
namespace {

TEST(LinkMeter, warns_of_a_cut_link_but_not_of_a_node_that_stops_or_starts) {
  std::array<LinkMeter, 2> meters;
  // Nodes 1 and 2 are always linked. The arguments say whether each of them reaches node 3.
  const auto warnings_in = [&meters](int samples, bool first, bool second) {
    StatusWarnings warnings;
    for (int i = 0; i < samples; ++i) {
      meters[0].sample({{ProcessId(2), true}, {ProcessId(3), first}});
      meters[1].sample({{ProcessId(1), true}, {ProcessId(3), second}});
      peer::NodeReport one;
      peer::NodeReport two;
      *one.mutable_links() = meters[0].report();
      *two.mutable_links() = meters[1].report();
      add_link_warnings({{ProcessId(1), &one}, {ProcessId(2), &two}}, warnings);
    }
    return warnings;
  };
  EXPECT_TRUE(warnings_in(10, true, true).empty());
  EXPECT_TRUE(warnings_in(2, false, true).empty());
  EXPECT_TRUE(warnings_in(10, false, false).empty());
  EXPECT_TRUE(warnings_in(3, false, true).empty());
  EXPECT_EQ(warnings_in(1, false, true).at(0).nodes, (std::vector<std::uint64_t>{1, 3}));
  EXPECT_TRUE(warnings_in(1, true, true).empty());
}

}  // namespace
}  // namespace chasqui::link_report_test
