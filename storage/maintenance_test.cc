#include <gtest/gtest.h>

#include <set>
#include <utility>
#include <vector>

#include "storage/maintenance.h"
#include "storage/quarantine.h"
#include "storage/suspect.h"
#include "storage/testing.h"

namespace chasqui::storage::maintenance_test {
namespace {

struct Maintenance : ::testing::Test {
  void put(const std::string& key, const std::string& value) const {
    WriteBatch batch;
    batch.put(key, value);
    node->store().write(batch);
    node->store().flush_state();
  }
  [[nodiscard]] std::vector<std::string> files_containing(const std::string& text) const {
    std::vector<std::string> paths;
    for (const auto& file : std::filesystem::directory_iterator(directory + "/db")) {
      if (testing::slurp(file.path()).find(text) != std::string::npos) paths.push_back(file.path());
    }
    return paths;
  }

  testing::TempDir root;
  std::string directory = root / "store";
  std::unique_ptr<NodeStore> node = testing::open_store(directory);
  testing::Appends appends;
  Throttle unthrottled = [](std::uint64_t) { return true; };
  const std::string secret = "Zq7vKx93LmPw0RtY";
};

TEST_F(Maintenance, a_flipped_bit_in_a_table_the_wal_or_the_manifest_is_found_while_the_store_is_open) {
  put(secret, "value");
  ASSERT_TRUE(testing::write_one(node->log(), appends.entries(0, 1, {testing::entry(1, secret)})).ok());
  ASSERT_EQ(files_containing(secret).size(), 3U);
  for (const std::string& path : files_containing(secret)) {
    EXPECT_TRUE(verify_store_files(node->rocks(), unthrottled).ok());
    const std::string intact = testing::slurp(path);
    std::string damaged = intact;
    damaged[damaged.find(secret)] ^= 1;
    testing::spill(path, damaged);
    const absl::Status status = verify_store_files(node->rocks(), unthrottled);
    EXPECT_TRUE(absl::IsDataLoss(status) && status.ToString().find(path) != std::string::npos) << status.ToString();
    testing::spill(path, intact);
  }
}

TEST_F(Maintenance, a_purge_removes_overwritten_values_and_dropped_entries_from_all_files) {
  std::atomic<bool> cancelled{false};
  LogAppend first = appends.entries(0, 1, {testing::entry(1, secret), testing::entry(1, "deletion")});
  first.snapshot = Snapshot{RaftIndex(2), RaftTerm(1), "c", RaftIndex(1)};
  ASSERT_TRUE(testing::write_one(node->log(), first).ok());
  node->store().write(testing::applied(0, 2, 1));
  put("message", secret);
  auto snapshot = node->store().snapshot();
  put("message", "erased");
  ASSERT_TRUE(purge_deleted_values(node->rocks(), cancelled, unthrottled).ok());
  EXPECT_EQ(files_containing(secret).size(), 2U) << "the snapshot and the log still need it";

  snapshot.reset();
  LogAppend drop = appends.next(0);
  drop.drop_below = RaftIndex(3);
  ASSERT_TRUE(testing::write_one(node->log(), drop).ok());
  ASSERT_TRUE(purge_deleted_values(node->rocks(), cancelled, unthrottled).ok());
  node.reset();
  EXPECT_TRUE(files_containing(secret).empty());
  EXPECT_EQ(testing::open_store(directory)->store().get("message"), "erased");
}

TEST_F(Maintenance, a_check_and_a_purge_that_are_interrupted_after_each_step_still_end) {
  std::atomic<bool> cancelled{false};
  for (const char* key : {"a", "b", "c"}) {
    put(key, secret);
    put(key, "erased");
    ASSERT_TRUE(node->rocks().db().Flush({}, node->rocks().state()).ok());
  }
  ASSERT_TRUE(purge_deleted_values(node->rocks(), cancelled, unthrottled).ok());
  put("d", secret);
  ASSERT_TRUE(node->rocks().db().Flush({}, node->rocks().state()).ok());
  put("d", "erased");

  Progress progress;
  const auto resumed = [&] { return Resumption{progress, [&](const Progress& reached) { progress = reached; }}; };
  Progress saved;
  const auto interrupt = [&](std::uint64_t) {
    const Progress before = std::exchange(saved, progress);
    return before.stage == progress.stage && before.key == progress.key;
  };
  int steps = 0;
  while (!verify_store_files(node->rocks(), interrupt, resumed()).ok()) ASSERT_LT(++steps, 10);
  EXPECT_GE(steps, 2);
  const auto interrupt_after_state = [&](std::uint64_t) { return progress.stage != Progress::Stage::Purged; };
  EXPECT_TRUE(absl::IsCancelled(purge_deleted_values(node->rocks(), cancelled, interrupt_after_state, resumed())));
  const auto state_tables = [&] {
    std::vector<rocksdb::LiveFileMetaData> tables;
    node->rocks().db().GetLiveFilesMetaData(&tables);
    std::set<std::string> names;
    for (const rocksdb::LiveFileMetaData& table : tables) {
      if (table.column_family_name == node->rocks().state()->GetName()) names.insert(table.name);
    }
    return names;
  };
  const std::set<std::string> purged = state_tables();
  ASSERT_FALSE(purged.empty());
  EXPECT_TRUE(purge_deleted_values(node->rocks(), cancelled, unthrottled, resumed()).ok());
  EXPECT_EQ(state_tables(), purged) << "the purged tables are not written again";
  node.reset();
  EXPECT_TRUE(files_containing(secret).empty());
}

TEST_F(Maintenance, only_a_damaged_store_is_quarantined_and_never_over_an_earlier_one) {
  const std::string id = node->format().store;
  node.reset();
  mark_suspect(directory, absl::InternalError("a sync failed"));
  EXPECT_FALSE(can_quarantine(directory));
  mark_damaged(directory, absl::DataLossError("wrong checksum"));
  ASSERT_TRUE(can_quarantine(directory) && quarantine(directory).ok());
  EXPECT_EQ(quarantined_store(directory), id);

  EXPECT_NE(testing::open_store(directory)->format().store, id);
  mark_damaged(directory, absl::DataLossError("wrong checksum"));
  EXPECT_FALSE(can_quarantine(directory));
  ASSERT_TRUE(keep_quarantined(directory).ok());
  EXPECT_TRUE(can_quarantine(directory));
}

}  // namespace
}  // namespace chasqui::storage::maintenance_test
