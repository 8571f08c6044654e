// A shard's state from one node to another, part by part: what may be lost on the way, and what is never taken.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/keys.h"
#include "core/replica/snapshot_chunk.h"
#include "core/replica/test_streams.h"

namespace chasqui::replica {
namespace {

TEST_F(Streams, bring_the_whole_state_and_nothing_local) {
  install();
  run();
  expect_whole();
  EXPECT_GT(writes_, 5);
  EXPECT_TRUE(source_.empty());  // told that it is done
  EXPECT_TRUE(sink_.empty());
  EXPECT_EQ(closed_in_.size(), 1U);
  EXPECT_EQ(closed_out_.size(), 1U);
}

TEST_F(Streams, are_of_one_moment) {
  install();
  run(6);
  const Rows then = store_;
  store_[keys::account(shard_, UserId(99))] = "later";
  run();
  store_ = then;
  expect_whole();
}

TEST_F(Streams, go_on_at_the_last_key_after_a_break) {
  install();
  run(12);
  const int writes_before = writes_;
  ASSERT_GT(writes_before, 0);
  lose_wire();
  chasqui::Outputs out;
  sink_.reachable(now(), NodeId(1), random_, last_in_, out);
  carry_out(2, out);
  run();
  expect_whole();
  EXPECT_EQ(closed_out_.size(), 1U);  // the same snapshot to the end
}

TEST_F(Streams, ask_again_for_a_part_that_does_not_come) {
  install();
  run(12);
  lose_wire();
  pass(2'000);
  run();
  expect_whole();
  EXPECT_EQ(last_in_, StreamId(1));
}

TEST_F(Streams, begin_anew_when_the_source_has_let_go) {
  install();
  run(12);
  lose_wire();
  chasqui::Outputs out;
  source_.lose(shard_, out);
  carry_out(1, out);
  EXPECT_TRUE(source_.empty());
  set_applied(40);
  pass(2'000);
  run();
  expect_whole();
  EXPECT_EQ(last_in_, StreamId(2));
  EXPECT_TRUE(closed_in_.contains(StreamId(1)));  // what was staged of the first is gone
}

TEST_F(Streams, a_damaged_part_is_never_staged) {
  install();
  run(2);
  for (int tries = 0; tries < 100 && wire_.empty(); ++tries) run(1);
  ASSERT_FALSE(wire_.empty());
  peer::PeerFrame frame;
  ASSERT_TRUE(frame.ParseFromString(wire_.front().second));
  ASSERT_TRUE(frame.has_snapshot_chunk());
  const peer::PeerFrame whole = frame;
  const int before = writes_;
  const auto refuses = [&](auto change) {
    frame = whole;
    change(*frame.mutable_snapshot_chunk());
    SnapshotSink sink = sink_;
    chasqui::Outputs out;
    sink.chunk(now(), NodeId(1), *frame.mutable_snapshot_chunk(), random_, last_in_, out);
    return std::none_of(out.begin(), out.end(),
                        [](const Output& output) { return std::holds_alternative<StreamWrite>(output); });
  };
  const auto sealed = [](auto change) {
    return [change](peer::SnapshotChunk& chunk) {
      change(chunk);
      chunk.set_crc(chunk_crc(chunk));
    };
  };
  EXPECT_TRUE(refuses([](auto& chunk) { chunk.mutable_rows(0)->mutable_value()->at(0) ^= 1; }));
  EXPECT_TRUE(refuses([](auto& chunk) { chunk.set_last(!chunk.last()); }));
  EXPECT_TRUE(
      refuses(sealed([&](auto& chunk) { chunk.mutable_rows(0)->set_key(keys::account(ShardId(6), UserId(1))); })));
  EXPECT_TRUE(refuses(sealed([&](auto& chunk) { chunk.mutable_rows(0)->set_key(keys::ingested(shard_)); })));
  EXPECT_TRUE(refuses(sealed([&](auto& chunk) { chunk.mutable_rows(0)->set_key("?"); })));
  EXPECT_TRUE(refuses(sealed([&](auto& chunk) { chunk.mutable_rows()->SwapElements(0, 1); })));
  EXPECT_TRUE(refuses(sealed([&](auto& chunk) { chunk.set_upto(keys::shard_end(shard_)); })));
  EXPECT_TRUE(refuses(sealed([&](auto& chunk) { chunk.set_part(chunk.part() + 1); })));
  EXPECT_TRUE(refuses(sealed([&](auto& chunk) {
    chunk.set_last(true);
    chunk.clear_rows();
  })));  // without its numbers
  EXPECT_FALSE(refuses([](auto&) {}));
  EXPECT_EQ(writes_, before);
}

TEST_F(Streams, a_copy_without_its_numbers_is_rejected_and_not_requested_again) {
  install();
  run(2);
  for (int tries = 0; tries < 100 && wire_.empty(); ++tries) run(1);
  peer::PeerFrame frame;
  ASSERT_TRUE(!wire_.empty() && frame.ParseFromString(wire_.front().second));
  peer::SnapshotChunk& chunk = *frame.mutable_snapshot_chunk();
  chunk.set_last(true);
  chunk.clear_rows();
  chunk.set_crc(chunk_crc(chunk));
  chasqui::Outputs out;
  sink_.chunk(now(), NodeId(1), chunk, random_, last_in_, out);
  EXPECT_EQ(sink_.given_up(), std::vector{shard_});
}

TEST_F(Streams, a_state_behind_its_descriptor_is_not_begun) {
  install(31);
  run(100);
  EXPECT_FALSE(done_.has_value());
  EXPECT_TRUE(source_.empty());
}

TEST_F(Streams, what_stands_still_is_given_up_and_closed) {
  install();
  run(12);
  lose_wire();
  for (int i = 0; i < 31; ++i) {
    pass(1'000);
    lose_wire();
  }
  EXPECT_EQ(sink_.given_up(), std::vector<ShardId>{shard_});
  EXPECT_TRUE(source_.empty());
  EXPECT_TRUE(staged_.empty());
  sink_.drop(shard_);
  EXPECT_TRUE(sink_.empty());
  EXPECT_EQ(sink_.next_deadline(), MonoTime::never());
  EXPECT_EQ(source_.next_deadline(), MonoTime::never());
  EXPECT_EQ(old_.count(keys::account(shard_, UserId(500))), 1U);  // the old state is as it was
}

// Seed 7000874 of --changing --seconds 40.
TEST_F(Streams, are_given_up_at_once_where_the_shard_has_left_their_source) {
  install();
  peer::PeerFrame asked;
  ASSERT_TRUE(asked.ParseFromString(wire_.front().second));
  lose_wire();
  chasqui::Outputs out;
  SnapshotSource::send_elsewhere(NodeId(2), asked.snapshot_pull(), out);
  carry_out(1, out);
  run(2);
  EXPECT_EQ(sink_.given_up(), std::vector<ShardId>{shard_});
}

TEST_F(Streams, are_given_up_when_the_disk_is_nearly_full) {
  install();
  run(12);
  chasqui::Outputs out;
  sink_.give_up_pulling(out);
  carry_out(2, out);
  run(2);  // a part on its way to the disk is written first
  sink_.give_up_pulling(out);
  carry_out(2, out);
  EXPECT_EQ(sink_.given_up(), std::vector<ShardId>{shard_});
  EXPECT_TRUE(staged_.empty());
}

TEST_F(Streams, whose_source_is_dead_are_given_up_at_once_and_whose_link_is_down_soon) {
  for (const bool is_dead : {true, false}) {
    install();
    run(12);
    lose_wire();
    chasqui::Outputs out;
    sink_.unreachable(now(), NodeId(3), true, out);  // another
    EXPECT_TRUE(sink_.given_up().empty());
    sink_.unreachable(now(), NodeId(1), is_dead, out);
    EXPECT_EQ(sink_.given_up().size(), is_dead ? 1U : 0U);
    carry_out(2, out);
    for (int i = 0; i < 4; ++i) {
      pass(1'000);
      lose_wire();
    }
    EXPECT_EQ(sink_.given_up().size(), 1U);
    sink_.drop(shard_);
    for (int i = 0; i < 31; ++i) pass(1'000);  // the source lets go, too
  }
}

TEST_F(Streams, are_few_at_once_and_the_others_wait) {
  chasqui::Outputs out;
  for (std::uint64_t node = 2; node <= 4; ++node) {
    peer::SnapshotPull pull;
    pull.set_shard(7);
    pull.set_stream(node);
    pull.set_index(20);
    source_.pull(now(), NodeId(node), pull, applied_, last_out_, out);
  }
  EXPECT_EQ(last_out_, StreamId(2));
  peer::PeerFrame frame;
  ASSERT_TRUE(frame.ParseFromString(std::get<PeerSend>(out.back()).bytes));
  EXPECT_EQ(frame.snapshot_refusal().reason(), peer::SnapshotRefusal::BUSY);
}

TEST_F(Streams, are_sent_no_faster_than_the_node_may) {
  limits_.stream_bytes_per_s = 10'000;  // ten parts
  install();
  const std::int64_t begin = ms_;
  run();
  expect_whole();
  const auto bytes = static_cast<std::int64_t>(writes_) * 1'000;
  EXPECT_GE(ms_ - begin, (bytes - 2'000) / 10);
  EXPECT_LE(ms_ - begin, bytes / 10 + 200);
}

TEST_F(Streams, a_stranger_changes_nothing) {
  install();
  run(6);
  peer::SnapshotChunk chunk;
  chunk.set_shard(7);
  chasqui::Outputs out;
  sink_.chunk(now(), NodeId(3), chunk, random_, last_in_, out);
  peer::SnapshotRefusal refusal;
  refusal.set_shard(7);
  sink_.refused(now(), NodeId(3), refusal, random_, last_in_, out);
  StreamRowsRead read{StreamId(77), {}};
  source_.rows_read(now(), read, out);
  sink_.rows_written(now(), StreamRowsWritten{StreamId(77)}, out);
  EXPECT_FALSE(sink_.ingested(StreamIngested{StreamId(77)}, out).has_value());
  EXPECT_TRUE(out.empty());
  run();
  expect_whole();
}

}  // namespace
}  // namespace chasqui::replica
