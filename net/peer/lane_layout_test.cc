#include "net/peer/lane_layout.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "net/peer/peer_hello.h"

namespace chasqui::lane_layout_test {

PeerMail mail_from(std::size_t thread, std::string bytes = "frame") {
  return {node_of(ProcessId(1), thread), NodeId(2), std::move(bytes)};
}

TEST(LaneLayout, one_thread_wants_no_lanes_and_a_large_cluster_two_per_peer) {
  EXPECT_EQ(lanes_wanted(1, 2), 0U);
  EXPECT_EQ(lanes_wanted(8, 2), 9U);
  EXPECT_EQ(lanes_wanted(8, 8), 5U);
  EXPECT_EQ(lanes_wanted(48, 999), 2U);
}

TEST(LaneLayout, the_lanes_of_all_peers_are_spread_evenly) {
  for (const std::size_t threads : {2U, 3U, 8U, 48U, 64U}) {
    for (const std::size_t peers : {2U, 4U, 7U, 30U, 999U}) {
      std::vector<int> message_lanes(threads);
      std::vector<int> file_lanes(threads);
      for (std::size_t rank = 0; rank < peers; rank++) {
        const LaneLayout layout{lanes_wanted(threads, peers), threads, rank};
        for (std::size_t lane = 1; lane < layout.lanes; lane++) message_lanes.at(layout.thread_of(lane))++;
        file_lanes.at(layout.thread_of(layout.lanes))++;
      }
      EXPECT_LE(std::ranges::max(message_lanes) - std::ranges::min(message_lanes), 1) << threads << ", " << peers;
      EXPECT_LE(std::ranges::max(file_lanes) - std::ranges::min(file_lanes), 1) << threads << ", " << peers;
    }
  }
}

TEST(LaneLayout, a_thread_sends_on_its_own_lane_if_it_has_one) {
  for (std::size_t lanes = 2; lanes <= 9; lanes++) {
    const LaneLayout layout{lanes, 8, 3};
    for (std::size_t lane = 1; lane < lanes; lane++) {
      EXPECT_EQ(layout.connection_for(mail_from(layout.thread_of(lane))), lane);
    }
    for (std::size_t thread = 0; thread < 8; thread++) EXPECT_LT(layout.connection_for(mail_from(thread)), lanes);
  }
}

TEST(LaneLayout, only_the_frames_of_the_runtime_use_the_file_lane) {
  const LaneLayout layout{5, 4, 0};
  std::vector<std::string> on_file_lane;
  const google::protobuf::Descriptor& kinds = *peer::PeerFrame::descriptor();
  for (int i = 0; i < kinds.field_count(); i++) {
    peer::PeerFrame frame;
    peer::PeerFrame::GetReflection()->MutableMessage(&frame, kinds.field(i));
    if (layout.connection_for(mail_from(0, frame.SerializeAsString())) == 5) {
      on_file_lane.emplace_back(kinds.field(i)->name());
    }
  }
  EXPECT_EQ(on_file_lane, (std::vector<std::string>{"blob_pull", "blob_piece", "upload_relay"}));
  EXPECT_FALSE(is_file_transfer(""));
}

}  // namespace chasqui::lane_layout_test
