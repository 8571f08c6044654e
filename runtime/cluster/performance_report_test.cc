#include "runtime/cluster/performance_report.h"

#include <gtest/gtest.h>

#include "proto/cluster_api.pb.h"

namespace chasqui::performance_report_test {
namespace {

MonoTime at_second(std::int64_t second) {
  return MonoTime() + seconds(second);
}

TEST(PerformanceMeter, reports_the_last_interval_of_all_threads_and_nothing_new_while_idle) {
  PerformanceMeter meter;
  std::array<NodePerformance, 2> threads;
  threads[0].stages.of(MessageStage::Apply).add(seconds(1), 100);
  meter.sample(at_second(5), threads);
  threads[0].stages.of(MessageStage::Apply).add(milliseconds(1), 3);
  threads[1].stages.of(MessageStage::Apply).add(milliseconds(7));
  EXPECT_TRUE(meter.sample(at_second(10), threads));
  api::ClusterNode node;
  describe_performance(meter.report(), node);
  EXPECT_DOUBLE_EQ(node.activity().messages_per_second(), 0.8);
  EXPECT_DOUBLE_EQ(node.activity().stage_ms().apply(), 2.5);
  EXPECT_FALSE(node.activity().stage_ms().has_delivery());
  EXPECT_TRUE(meter.sample(at_second(15), threads));
  EXPECT_FALSE(meter.sample(at_second(20), threads));
}

TEST(PerformanceMeter, reports_a_disk_that_stays_slow_under_traffic_without_any_peers) {
  PerformanceMeter meter;
  std::array<NodePerformance, 1> threads;
  std::int64_t second = 0;
  const auto is_strained_after = [&](int samples, int sync_ms, std::uint32_t messages) {
    threads[0].disk_sync = milliseconds(sync_ms);
    for (int i = 0; i < samples; ++i) {
      threads[0].stages.of(MessageStage::Apply).add({}, messages);
      meter.sample(at_second(second += 5), threads);
    }
    return !meter.report().strained().empty();
  };
  EXPECT_FALSE(is_strained_after(20, 300, 0));
  EXPECT_FALSE(is_strained_after(3, 300, 1));
  EXPECT_TRUE(is_strained_after(1, 300, 1));
  EXPECT_FALSE(is_strained_after(1, 5, 1));
}

TEST(PerformanceMeter, warns_once_of_each_resource_and_link_and_skips_resources_of_newer_versions) {
  std::array<NodePerformance, 2> threads;
  threads[0].conditions.of(NodeResource::Disk).state = ResourceCondition::State::Recovering;
  threads[1].conditions.of(NodeResource::Disk) = {ResourceCondition::State::Slow, milliseconds(300), milliseconds(2)};
  threads[1].links = {{NodeId(1), milliseconds(200), true}, {NodeId(3), milliseconds(1), false}};
  PerformanceMeter meter;
  meter.sample(at_second(5), threads);
  peer::NodeReport first;
  first.mutable_performance()->add_slow_links(2);
  first.mutable_performance()->add_degraded()->set_resource(99);
  peer::NodeReport second;
  *second.mutable_performance() = meter.report();

  StatusWarnings warnings;
  add_performance_warnings({{ProcessId(1), &first}, {ProcessId(2), &second}}, warnings);
  ASSERT_EQ(warnings.size(), 2U);
  EXPECT_TRUE(
      warnings[0].message.starts_with("Node 2 has a slow disk: a sync took at least 300 ms, compared with 2 ms"));
  EXPECT_EQ(warnings[1].nodes, (std::vector<std::uint64_t>{1, 2}));
}

}  // namespace
}  // namespace chasqui::performance_report_test
