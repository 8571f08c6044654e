// I75 and I76 on fixed histories: three linked nodes, of which node 0 is the home and the leader of the only shard.
#include "sim/invariants/i75_control_traffic.h"

#include <gtest/gtest.h>

#include <functional>

#include "core/base/levels.h"
#include "sim/invariants/i76_measurements.h"

namespace chasqui::sim::i75_control_traffic_test {
namespace {

class HealthyCluster : public testing::Test {
 protected:
  HealthyCluster() {
    see(EntryCommitted{});
    see(ConditionsChanged{0, &conditions_});
    for_each_link([this](std::uint32_t from, std::uint32_t to) { see(LinkReported{from, to, true}); });
    see(LeadChanged{0, ShardId(0), RaftTerm(2), true});
    clock_.set_reaches(3);
    clock_.set_store_level(levels::newest);
    clock_.set_level_agreed(levels::newest);
    clock_.mutable_health()->set_echo_us(1);
    clock_.mutable_health()->set_lag_us(10);
    clock_.mutable_health()->set_round_trip_us(500);
  }

  static void for_each_link(const std::function<void(std::uint32_t, std::uint32_t)>& visit) {
    for (std::uint32_t from = 0; from < 3; ++from) {
      visit(from, (from + 1) % 3);
      visit(from, (from + 2) % 3);
    }
  }
  void see(const Fact& fact) {
    rule_.see(at_, fact);
    traffic_.see(at_, fact);
    measurements_.see(at_, fact);
  }
  void send(std::uint32_t from, std::uint32_t to, const peer::PeerFrame& frame) {
    see(ControlFrameSent{from, to, &frame, levels::newest, levels::newest});
  }
  void pass_seconds(int count) {
    peer::PeerFrame frame;
    *frame.mutable_clock() = clock_;
    for (int i = 0; i < count; ++i) {
      at_ += second;
      for_each_link([&](std::uint32_t from, std::uint32_t to) { send(from, to, frame); });
      for (std::uint32_t node = 0; node < 3; ++node) see(NodeMeasured{node, {}});
    }
  }
  static std::string first_violation(const Invariant& checker) {
    return checker.violations().empty() ? "" : checker.violations().front().what;
  }
  bool is_reported(const std::string& words) const {
    return (first_violation(traffic_) + first_violation(measurements_)).find(words) != std::string::npos;
  }

  Conditions conditions_{.works = std::vector<bool>(3, true), .is_distant = std::vector<bool>(3)};
  ProgressRule rule_{Limits(), {{0, 1, 2}, {{0, 1, 2}}}};
  ControlTraffic traffic_{rule_};
  Measurements measurements_{rule_};
  peer::Clock clock_;
  Time at_ = 0;
};

TEST_F(HealthyCluster, may_exchange_clock_frames_for_ever) {
  pass_seconds(100);
  EXPECT_EQ(first_violation(traffic_) + first_violation(measurements_), "");
  EXPECT_GT(traffic_.checks(), 0U);
  EXPECT_GT(measurements_.checks(), 0U);
}

TEST_F(HealthyCluster, seeks_leaders_only_after_a_change) {
  peer::PeerFrame frame;
  frame.mutable_leaders_sought()->set_all(true);
  pass_seconds(5);
  send(1, 2, frame);
  EXPECT_EQ(first_violation(traffic_), "");
  pass_seconds(10);
  send(1, 2, frame);
  EXPECT_TRUE(is_reported("although nothing has changed"));
}

TEST_F(HealthyCluster, opens_no_tunnel_beside_a_stable_link) {
  see(TunnelChanged{0, 1, true});
  EXPECT_TRUE(is_reported("opens a tunnel to node 1 without a reason"));
}

TEST_F(HealthyCluster, must_report_a_drain) {
  see(DrainBegan{1});
  pass_seconds(1);
  EXPECT_TRUE(is_reported("hides its drain"));
}

TEST_F(HealthyCluster, returns_a_shard_to_its_home) {
  see(LeadChanged{0, ShardId(0), RaftTerm(3), false});
  see(LeadChanged{1, ShardId(0), RaftTerm(3), true});
  pass_seconds(9);
  EXPECT_EQ(first_violation(traffic_), "");
  pass_seconds(4);
  EXPECT_TRUE(is_reported("although node 0 is its home"));
}

TEST_F(HealthyCluster, leaves_a_shard_at_its_home) {
  pass_seconds(15);
  see(HandoverBegan{0, 1, ShardId(0)});
  EXPECT_TRUE(is_reported("neither its home nor better connected"));
}

TEST_F(HealthyCluster, reports_no_delay_that_was_not_injected) {
  clock_.mutable_health()->set_round_trip_us(900'000);
  pass_seconds(20);
  EXPECT_EQ(first_violation(measurements_), "") << "the window may still hold an earlier fault";
  pass_seconds(3);
  EXPECT_TRUE(is_reported("a round trip of 900000000 ns"));
}

TEST_F(HealthyCluster, reports_the_time_of_its_syncs) {
  pass_seconds(15);
  see(AppendDurable{0, AppendId(1)});
  pass_seconds(3);
  EXPECT_TRUE(is_reported("a last sync of 0 ns"));
}

}  // namespace
}  // namespace chasqui::sim::i75_control_traffic_test
