// For tests: a source and a sink of streams, with the wire and the disks between them.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/keys.h"
#include "core/replica/ingested_row.h"
#include "core/replica/snapshot_sink.h"
#include "core/replica/snapshot_source.h"

namespace chasqui::replica {

using Rows = std::map<std::string, std::string>;

// Two nodes, 1 with the state and 2 without, and what their owners do for them. Time stands still unless told.
class Streams : public testing::Test {
 protected:
  Streams() {
    limits_.stream_part_bytes = 1'000;
    for (std::uint64_t user = 1; user <= 100; ++user) {
      store_[keys::account(shard_, UserId(user))] = std::string(50, static_cast<char>('a' + user % 26));
    }
    set_applied(30);
    store_[keys::ingested(shard_)] = "of node 1 alone";
    store_[keys::account(ShardId(6), UserId(7))] = "of another shard";
    old_[keys::account(shard_, UserId(500))] = "of old";
  }
  void set_applied(std::uint64_t applied) {
    state::Shard numbers;
    numbers.set_applied_index(applied);
    store_[keys::numbers(shard_)] = numbers.SerializeAsString();
    applied_ = RaftIndex(applied);
  }
  Now now() const { return {MonoTime{ms_ * 1'000'000}, {}}; }

  void install(std::uint64_t index = 20) {
    chasqui::Outputs out;
    sink_.install(now(), shard_, NodeId(1), {RaftIndex(index), RaftTerm(3), "conf", RaftIndex(1)}, random_, last_in_,
                  out);
    carry_out(2, out);
  }
  void carry_out(int node, chasqui::Outputs& out) {
    for (Output& output : out) {
      if (auto* send = std::get_if<PeerSend>(&output)) {
        wire_.emplace_back(node, send->bytes);
      } else if (auto* open = std::get_if<StreamOpen>(&output)) {
        snapshots_[open->stream] = store_;
      } else if (auto* read = std::get_if<StreamRead>(&output)) {
        reads_.push_back(*read);
      } else if (auto* write = std::get_if<StreamWrite>(&output)) {
        for (Row& row : write->rows) {
          EXPECT_TRUE(staged_[write->stream].empty() || staged_[write->stream].rbegin()->first < row.key);
          staged_[write->stream][row.key] = row.value;
        }
        ++writes_;
        writes_done_.push_back({write->stream});
      } else if (auto* ingest = std::get_if<StreamIngest>(&output)) {
        old_.erase(old_.lower_bound(ingest->begin), old_.lower_bound(ingest->end));
        for (auto& [key, value] : staged_[ingest->stream]) old_[key] = value;
        for (Row& row : ingest->local) old_[row.key] = row.value;
        ingests_.push_back({ingest->stream});
      } else if (auto* close = std::get_if<StreamClose>(&output)) {
        (node == 1 ? closed_out_ : closed_in_).insert(close->stream);
        if (node == 1) snapshots_.erase(close->stream);
        if (node == 2) staged_.erase(close->stream);
      }
    }
    out.clear();
  }
  void deliver_one() {
    auto [from, bytes] = std::move(wire_.front());
    wire_.pop_front();
    chasqui::Outputs out;
    peer::PeerFrame frame;
    ASSERT_TRUE(frame.ParseFromString(bytes));
    if (frame.has_snapshot_pull()) {
      source_.pull(now(), NodeId(2), frame.snapshot_pull(), applied_, last_out_, out);
      carry_out(1, out);
    } else if (frame.has_snapshot_chunk()) {
      sink_.chunk(now(), NodeId(1), *frame.mutable_snapshot_chunk(), random_, last_in_, out);
      carry_out(2, out);
    } else {
      sink_.refused(now(), NodeId(1), frame.snapshot_refusal(), random_, last_in_, out);
      carry_out(2, out);
    }
  }
  void serve() {  // what the owners do: reads and writes
    chasqui::Outputs out;
    for (const StreamRead& read : std::exchange(reads_, {})) {
      StreamRowsRead done{read.stream, {}};
      std::uint64_t bytes = 0;
      const Rows& rows = snapshots_.at(read.stream);
      for (auto it = rows.lower_bound(read.range.begin); it != rows.end() && it->first < read.range.end; ++it) {
        if (bytes >= read.range.bytes_max) {
          done.result.more = true;
          break;
        }
        bytes += it->first.size() + it->second.size();
        done.result.rows.push_back({it->first, it->second});
      }
      source_.rows_read(now(), done, out);
      carry_out(1, out);
    }
    for (const StreamRowsWritten& written : std::exchange(writes_done_, {})) {
      sink_.rows_written(now(), written, out);
      carry_out(2, out);
    }
    for (const ShardId shard : sink_.staged()) {
      sink_.ingest(shard, out);
      carry_out(2, out);
    }
    for (const StreamIngested& ingested : std::exchange(ingests_, {})) {
      if (auto done = sink_.ingested(ingested, out)) done_ = *done;
      carry_out(2, out);
    }
  }
  void pass(std::int64_t ms) {
    ms_ += ms;
    chasqui::Outputs out;
    if (source_.next_deadline() <= now().mono) source_.tick(now(), out);
    carry_out(1, out);
    if (sink_.next_deadline() <= now().mono) sink_.tick(now(), random_, last_in_, out);
    carry_out(2, out);
  }
  // Until nothing happens without time passing, at most `steps`.
  void run(int steps = 10'000) {
    for (; steps > 0; --steps) {
      if (!wire_.empty()) {
        deliver_one();
      } else if (!reads_.empty() || !writes_done_.empty() || !ingests_.empty() || !sink_.staged().empty()) {
        serve();
      } else if (!done_ && earlier(source_.next_deadline(), sink_.next_deadline()) <= now().mono + milliseconds(400)) {
        pass(1);
      } else {
        return;
      }
    }
  }
  void lose_wire() { wire_.clear(); }
  void expect_whole() {
    ASSERT_TRUE(done_.has_value());
    EXPECT_EQ(done_->shard, shard_);
    EXPECT_EQ(done_->ingested.applied, applied_);
    Rows wanted = store_;
    wanted.erase(wanted.begin(), wanted.lower_bound(keys::shard_begin(shard_)));
    wanted[keys::ingested(shard_)] = ingested_row(done_->ingested);
    EXPECT_EQ(old_, wanted);
  }

  const ShardId shard_{7};
  Limits limits_;
  std::int64_t ms_ = 5'000;
  Rows store_;
  Rows old_;
  RaftIndex applied_;
  SnapshotSource source_{limits_};
  SnapshotSink sink_{limits_};
  Random random_{Seed{}};
  StreamId last_in_;
  StreamId last_out_;
  std::deque<std::pair<int, std::string>> wire_;
  std::vector<StreamRead> reads_;
  std::vector<StreamRowsWritten> writes_done_;
  std::vector<StreamIngested> ingests_;
  std::map<StreamId, Rows> snapshots_;
  std::map<StreamId, Rows> staged_;
  std::set<StreamId> closed_in_;
  std::set<StreamId> closed_out_;
  int writes_ = 0;
  std::optional<SnapshotSink::Done> done_;
};

}  // namespace chasqui::replica
