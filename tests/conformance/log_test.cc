// The simulator's log does what the real one does. What was acknowledged is there after every crash, in order and byte
// for byte; of the rest a prefix may be there. The real log may keep more in front: it drops entries in bulk.
#include <gtest/gtest.h>

#include <span>
#include <string>
#include <vector>

#include "tests/conformance/log_makers.h"

namespace chasqui::conformance::log_test {
namespace {

using storage::testing::Appends;
using storage::testing::entry;

std::vector<std::string> payloads(const ReplicaImage& image) {
  std::vector<std::string> all;
  for (const LogEntry& e : image.entries) all.push_back(bytes_of(e));
  return all;
}
using Payloads = std::vector<std::string>;

template <class Maker>
class ConformingLog : public ::testing::Test {
 protected:
  void restart(std::uint64_t draw) {
    maker_.crash(draw);
    appends_ = Appends();
  }
  Maker maker_;
  Appends appends_;
};
using Makers = ::testing::Types<SimLogMaker, RealLogMaker>;
TYPED_TEST_SUITE(ConformingLog, Makers);

TYPED_TEST(ConformingLog, what_was_acknowledged_is_there_in_order_and_byte_for_byte) {
  std::string all_bytes;
  for (int i = 0; i < 256; ++i) all_bytes += static_cast<char>(i);
  Payloads expected{"configuration", "", all_bytes, std::string(100'000, 'x')};  // over several blocks of the WAL
  LogAppend first =
      this->appends_.entries(2, 1, {entry(1, expected[0], EntryType::Change), entry(1, "", EntryType::Barrier)});
  first.hard_state = HardState{RaftTerm(1), ReplicaId(9)};
  this->maker_.append(first);
  this->maker_.append(this->appends_.entries(2, 3, {entry(1, expected[2]), entry(3, expected[3])}));
  this->maker_.sync();
  for (std::uint64_t draw = 0; draw < 8; ++draw) {
    this->restart(draw);
    const auto images = this->maker_.image();
    ASSERT_EQ(images.size(), 1U);
    EXPECT_EQ(images[0].shard, ShardId(2));
    EXPECT_EQ(images[0].hard_state, (HardState{RaftTerm(1), ReplicaId(9)}));
    EXPECT_EQ(images[0].first_index, RaftIndex(1));
    EXPECT_EQ(payloads(images[0]), expected) << "after crash " << draw;
    EXPECT_EQ(images[0].entries[0].type, EntryType::Change);
    EXPECT_EQ(images[0].entries[1].type, EntryType::Barrier);
    EXPECT_EQ(images[0].entries[3].term, RaftTerm(3));
    expected.push_back(std::to_string(draw));
    this->maker_.append(this->appends_.entries(2, expected.size(), {entry(3, expected.back())}));
    this->maker_.sync();
  }
}

TYPED_TEST(ConformingLog, what_was_not_acknowledged_is_absent_or_there_as_a_whole) {
  bool absent = false;
  bool there = false;
  Payloads expected;
  for (std::uint64_t draw = 0; draw < 24; ++draw) {
    expected.push_back("kept");
    this->maker_.append(this->appends_.entries(0, expected.size(), {entry(1, "kept")}));
    this->maker_.sync();
    const std::string big(5'000, static_cast<char>('a' + draw));
    this->maker_.append(this->appends_.entries(0, expected.size() + 1, {entry(1, big), entry(1, "two")}));
    this->restart(draw);
    Payloads whole = expected;
    whole.insert(whole.end(), {big, "two"});
    const Payloads found = payloads(this->maker_.image().at(0));
    ASSERT_TRUE(found == expected || found == whole) << "after crash " << draw << ": " << found.size();
    (found == whole ? there : absent) = true;
    expected = found;
  }
  EXPECT_TRUE(absent);
  EXPECT_TRUE(there);
}

TYPED_TEST(ConformingLog, an_append_over_a_tail_cuts_it_wholly_or_not_at_all) {
  for (std::uint64_t draw = 0; draw < 12; ++draw) {
    this->maker_.append(this->appends_.entries(1, draw == 0 ? 1 : 2,
                                               {entry(draw + 1, "a"), entry(draw + 1, "b"), entry(draw + 1, "c")}));
    this->maker_.sync();
    const std::uint64_t first = draw == 0 ? 1 : 2;
    this->maker_.append(this->appends_.entries(1, first + 1, {entry(draw + 2, "new")}));
    this->restart(draw);
    Payloads found = payloads(this->maker_.image().at(0));
    if (draw > 0) found.erase(found.begin());
    ASSERT_TRUE(found == (Payloads{"a", "b", "c"}) || found == (Payloads{"a", "new"})) << "after crash " << draw;
  }
}

TYPED_TEST(ConformingLog, entries_are_dropped_behind_a_snapshot_and_what_follows_stays) {
  std::vector<LogEntry> many;
  for (int i = 1; i <= 300; ++i) many.push_back(entry(1, std::to_string(i)));
  this->maker_.append(this->appends_.entries(0, 1, many));
  this->maker_.sync();
  this->maker_.apply(0, 290, 1);
  LogAppend drop = this->appends_.next(0);
  drop.snapshot = Snapshot{RaftIndex(290), RaftTerm(1), "c", RaftIndex(1)};
  drop.drop_below = RaftIndex(280);
  this->maker_.append(drop);
  this->maker_.sync();
  this->restart(0);
  const ReplicaImage image = this->maker_.image().at(0);
  EXPECT_EQ(image.first_index, RaftIndex(280));
  EXPECT_EQ(payloads(image).front(), "280");
  EXPECT_EQ(payloads(image).back(), "300");
  EXPECT_EQ(image.snapshot.index, RaftIndex(290));
  EXPECT_EQ(image.snapshot.configuration, "c");
}

TYPED_TEST(ConformingLog, an_installed_snapshot_begins_the_log_anew) {
  this->maker_.append(this->appends_.entries(0, 1, {entry(1, "a"), entry(1, "b")}));
  this->maker_.sync();
  this->maker_.apply(0, 100, 2);
  LogAppend reset = this->appends_.next(0);
  reset.reset = true;
  reset.snapshot = Snapshot{RaftIndex(100), RaftTerm(2), "c", RaftIndex(50)};
  this->maker_.append(reset);
  this->maker_.append(this->appends_.entries(0, 101, {entry(2, "next")}));
  this->maker_.sync();
  this->restart(1);
  const ReplicaImage image = this->maker_.image().at(0);
  EXPECT_EQ(image.first_index, RaftIndex(101));
  EXPECT_EQ(payloads(image), (Payloads{"next"}));
}

// ---------------------------------------------------------------------------------------------- what a disk may not do

TEST(RealLog, a_disk_that_lost_what_it_had_synced_is_named_at_the_next_start) {
  RealDisk real;
  Appends appends;
  ASSERT_TRUE(storage::testing::write_one(real.node().log(), appends.entries(0, 1, {entry(1, "a")})).ok());
  real.disk().lie(true);
  ASSERT_TRUE(storage::testing::write_one(real.node().log(), appends.entries(0, 2, {entry(1, "b")})).ok());
  ASSERT_TRUE(real.node().log().close_gap().ok());  // a second later, at most
  real.lose_power({Unsynced::Gone, 0});
  EXPECT_TRUE(absl::IsDataLoss(real.opened())) << real.opened();
  EXPECT_NE(real.opened().message().find("Do not restart the node"), absl::string_view::npos) << real.opened();
}

// The guard is a second behind: what a lying disk loses within it is lost in silence where a node stands alone.
TEST(RealLog, what_a_lying_disk_loses_within_the_guards_second_is_not_seen) {
  RealDisk real;
  Appends appends;
  ASSERT_TRUE(storage::testing::write_one(real.node().log(), appends.entries(0, 1, {entry(1, "a")})).ok());
  real.disk().lie(true);
  ASSERT_TRUE(storage::testing::write_one(real.node().log(), appends.entries(0, 2, {entry(1, "b")})).ok());
  real.lose_power({Unsynced::Gone, 0});
  ASSERT_TRUE(real.opened().ok()) << real.opened();
  EXPECT_EQ(payloads(real.log_found().at(0)), (Payloads{"a"}));
}

// Zeros where a record should be that nobody was told of: the file system shows a file longer than what was written.
// The node takes them off by itself (storage/wal_tail.h), and has what was synced.
TEST(RealLog, zeros_behind_what_was_synced_are_torn_and_nothing_synced_is_missing) {
  for (std::uint64_t draw = 0; draw < 30; ++draw) {
    RealDisk real;
    Appends appends;
    ASSERT_TRUE(storage::testing::write_one(real.node().log(), appends.entries(0, 1, {entry(1, "a")})).ok());
    const LogAppend waiting = appends.entries(0, 2, {entry(1, std::string(100 + 3'000 * (draw % 3), 'b'))});
    real.lose_power_in_sync({Unsynced::Zeros, draw}, std::span(&waiting, 1));
    ASSERT_TRUE(real.opened().ok()) << real.opened();
    EXPECT_EQ(payloads(real.log_found().at(0)).front(), "a");
  }
}

}  // namespace
}  // namespace chasqui::conformance::log_test
