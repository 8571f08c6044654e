// The source of streams alone; with a sink it is in snapshot_stream_test.cc.
#include "core/replica/snapshot_source.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace chasqui::replica {
namespace {

TEST(SnapshotSource, streams_that_nobody_pulls_any_more_make_room_for_one_that_waits) {
  const Limits limits;
  SnapshotSource source(limits);
  StreamId last;
  std::int64_t now_ms = 0;
  const auto is_served = [&](std::uint64_t node) {
    const Now now{MonoTime{now_ms * 1'000'000}, {}};
    chasqui::Outputs out;
    peer::SnapshotPull pull;
    pull.set_shard(7);
    pull.set_stream(node);
    pull.set_index(20);
    const StreamId before = last;
    source.pull(now, NodeId(node), pull, RaftIndex(20), last, out);
    StreamRowsRead read{last, {}};
    source.rows_read(now, read, out);
    now_ms += 100;
    return last != before;
  };
  ASSERT_TRUE(is_served(2));
  ASSERT_TRUE(is_served(3));
  EXPECT_FALSE(is_served(4));
  now_ms += 2 * static_cast<std::int64_t>(limits.stream_answer_ms);
  EXPECT_TRUE(is_served(4));
}

}  // namespace
}  // namespace chasqui::replica
