// Entries that the log keeps only for other replicas.
#include "storage/export.h"
#include "storage/log_rows.h"
#include "storage/maintenance.h"
#include "storage/testing.h"

namespace chasqui::storage::retained_log_test {
namespace {

// It has the entries 1 to 200. Those up to 150 are applied, and are retained in two segments.
class RetainedEntries : public ::testing::Test {
 protected:
  RetainedEntries() {
    std::vector<LogEntry> entries;
    for (int index = 1; index <= 200; ++index) entries.push_back(testing::entry(1, "payload " + std::to_string(index)));
    write(appends_.entries(0, 1, entries));
    node_->store().write(testing::applied(0, 150, 1));
    node_->store().flush_state();
    LogAppend append = appends_.next(0);
    append.hard_state = HardState{RaftTerm(1), ReplicaId()};
    append.snapshot = Snapshot{RaftIndex(150), RaftTerm(1), "configuration", RaftIndex(1)};
    append.retained = std::make_shared<const RetainedLog>(retained_);
    write(std::move(append));
  }
  void write(LogAppend append) { ASSERT_TRUE(testing::write_one(node_->log(), std::move(append)).ok()); }
  ReplicaImage reopen() {
    node_.reset();
    node_ = testing::open_store(directory_.path());
    appends_ = {};
    return node_->take_log().at(0);
  }
  absl::StatusOr<LogSlice> read_from(std::uint64_t first) {
    return read_log_slice(node_->rocks(), ShardId(0), RaftIndex(first), RaftIndex(200), UINT64_MAX);
  }

  const RetainedLog retained_{
      {}, {}, {{RaftIndex(100), RaftTerm(1), 4'000, 7}, {RaftIndex(150), RaftTerm(1), 2'000, 9}}};
  testing::TempDir directory_;
  testing::Appends appends_;
  std::unique_ptr<NodeStore> node_ = testing::open_store(directory_.path());
};

TEST_F(RetainedEntries, are_not_loaded_at_a_start_but_can_be_read) {
  const ReplicaImage image = reopen();
  EXPECT_EQ(image.first_index, RaftIndex(150));
  EXPECT_EQ(image.entries.size(), 51U);
  ASSERT_EQ(image.retained.segments.size(), 2U);
  EXPECT_EQ(image.retained.segments[0].since_ms, 7);
  EXPECT_EQ(image.retained.segments[1].bytes, 2'000U);
  EXPECT_EQ(*read_from(20).value().entries.at(0).payload, "payload 20");
}

TEST_F(RetainedEntries, precede_entries_that_a_new_leader_replaces) {
  reopen();
  write(appends_.entries(0, 151, {testing::entry(2, "of a new leader")}));
  EXPECT_EQ(*reopen().entries.back().payload, "of a new leader");  // Its checksum continues that of entry 150.
}

TEST_F(RetainedEntries, leave_the_files_once_they_are_dropped) {
  reopen();
  LogAppend append = appends_.next(0);
  append.retained = std::make_shared<const RetainedLog>(RetainedLog{RaftIndex(150), RaftTerm(1), {}});
  append.drop_below = RaftIndex(151);
  write(std::move(append));
  std::atomic<bool> cancelled = false;
  ASSERT_TRUE(purge_dropped_entries(node_->rocks(), cancelled).ok());
  std::uint64_t rows = 0;
  ASSERT_TRUE(node_->rocks().db().GetIntProperty(node_->rocks().log(), "rocksdb.estimate-num-keys", &rows));
  EXPECT_LT(rows, 60U);
  EXPECT_EQ(read_from(20).value().first, RaftIndex(151));
  EXPECT_EQ(reopen().first_index, RaftIndex(151));
}

TEST_F(RetainedEntries, go_with_the_log_when_a_snapshot_is_installed) {
  reopen();
  node_->store().write(testing::applied(0, 300, 1));
  node_->store().flush_state();
  LogAppend append = appends_.next(0);
  append.reset = true;
  append.snapshot = Snapshot{RaftIndex(300), RaftTerm(1), "configuration", RaftIndex(1)};
  write(std::move(append));
  EXPECT_TRUE(read_from(1).value().entries.empty());
  EXPECT_EQ(reopen().first_index, RaftIndex(301));
}

TEST_F(RetainedEntries, that_are_damaged_fail_the_read_and_not_the_start) {
  const RocksDb& rocks = node_->rocks();
  ASSERT_TRUE(rocks.db().Put({}, rocks.log(), log_rows::entry_key(ShardId(0), RaftIndex(30)), "damaged").ok());
  reopen();
  EXPECT_TRUE(absl::IsDataLoss(read_from(20).status()));
}

}  // namespace
}  // namespace chasqui::storage::retained_log_test
