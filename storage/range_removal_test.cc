// Shards that are large compared with the store's tables, which have 1 MiB here: what replacing one costs, and what
// readers see meanwhile.
#include "storage/range_removal.h"

#include <future>

#include "storage/crash_writer/installer.h"
#include "storage/export.h"
#include "storage/testing.h"

namespace chasqui::storage::range_removal_test {
namespace {

constexpr ShardId replaced(1);
constexpr std::uint64_t large_rows = 60'000;  // 30 staged tables; RocksDB stops all writes at 24 in level 0

// As the kernel has counted them for this process.
std::uint64_t bytes_written() {
  std::ifstream counters("/proc/self/io");
  std::string name;
  std::uint64_t value = 0;
  while (counters >> name >> value && name != "wchar:") {
  }
  return value;
}

class LargeShard : public ::testing::Test {
 protected:
  void fill(std::uint64_t replaced_rows) {
    write_generation(store(), ShardId(0), 1, 6'000);
    write_generation(store(), replaced, 1, replaced_rows);
    write_generation(store(), ShardId(2), 1, 6'000);
    store().flush_state();
    wait_for_compactions();
    (void)store().snapshot();  // Its end may start further compactions, which would count as the test's writes.
    wait_for_compactions();
  }
  void wait_for_compactions() {
    const auto is_set = [this](const std::string& property) {
      std::uint64_t value = 0;
      return node_->rocks().db().GetIntProperty(node_->rocks().state(), property, &value) && value > 0;
    };
    using Properties = rocksdb::DB::Properties;
    while (is_set(Properties::kCompactionPending) || is_set(Properties::kNumRunningCompactions))
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  [[nodiscard]] std::vector<std::string> last_level() const {
    rocksdb::ColumnFamilyMetaData family;
    node_->rocks().db().GetColumnFamilyMetaData(node_->rocks().state(), &family);
    std::vector<std::string> names;
    for (const rocksdb::SstFileMetaData& table : family.levels.back().files) names.push_back(table.name);
    return names;
  }
  void install(std::uint64_t rows) {
    ASSERT_TRUE(stage_generation(node_->staging(), replaced, 2, rows).ok());
    const absl::Status status = ingest_generation(node_->staging(), replaced, 2);
    ASSERT_TRUE(status.ok()) << status;
  }
  void expect_neighbours_intact() {
    for (const ShardId neighbour : {ShardId(0), ShardId(2)})
      EXPECT_EQ(generation_of(store(), neighbour).value_or(0), 1U);
  }
  [[nodiscard]] std::uint64_t table_bytes() const {
    std::uint64_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory_ / "db")) {
      std::error_code removed;
      if (const std::uint64_t size = file.file_size(removed); file.path().extension() == ".sst" && !removed)
        bytes += size;
    }
    return bytes;
  }
  static RangeRead all_of(ShardId shard) {
    return {keys::shard_begin(shard), keys::shard_end(shard), UINT64_MAX, UINT64_MAX};
  }
  RocksStore& store() { return node_->store(); }

  testing::TempDir directory_;
  std::unique_ptr<NodeStore> node_ = testing::open_store(directory_.path());
};

TEST_F(LargeShard, is_installed_without_being_rewritten_even_during_a_scan_of_another) {
  fill(500);
  const auto scan = store().snapshot_for_scans();
  const std::uint64_t before = bytes_written();
  install(large_rows);
  EXPECT_LT(store().load().level_0_files, 3U);
  EXPECT_EQ(store().compaction_pending_bytes(), 0U);
  EXPECT_LT(bytes_written() - before, large_rows * 1'300);
  EXPECT_EQ(generation_of(store(), replaced).value_or(0), 2U);
  expect_neighbours_intact();
  EXPECT_EQ(store().read_in_bulk(*scan, all_of(ShardId(2))).value_or(RangeResult()).rows.size(), 6'001U);
}

TEST_F(LargeShard, frees_its_space_when_it_is_erased_even_during_a_scan_of_another) {
  fill(30'000);
  const auto scan = store().snapshot_for_scans();
  const std::uint64_t before = bytes_written();
  ASSERT_TRUE(node_->staging().ingest(StreamId(2), keys::shard_begin(replaced), keys::shard_end(replaced), {}).ok());
  EXPECT_LT(table_bytes(), 14'000'000U);
  EXPECT_LT(bytes_written() - before, 15'000'000U);
  EXPECT_TRUE(store().read(*store().snapshot(), all_of(replaced)).rows.empty());
  expect_neighbours_intact();
}

// RocksDB rewrites the last level's tables that have a sequence number once no snapshot needs that number.
TEST_F(LargeShard, is_not_rewritten_when_a_scan_that_outlasted_its_installation_ends) {
  fill(500);
  auto scan = store().snapshot_for_scans();
  install(large_rows / 4);
  const std::vector<std::string> installed = last_level();
  ASSERT_GT(installed.size(), 5U);
  write_generation(store(), ShardId(0), 1, 1);
  scan.reset();
  wait_for_compactions();
  EXPECT_EQ(last_level(), installed);
}

TEST_F(LargeShard, never_looks_empty_to_a_scan_that_began_earlier) {
  fill(500);
  const auto scan = store().snapshot_for_scans();
  install(100);
  EXPECT_TRUE(absl::IsUnavailable(store().read_in_bulk(*scan, all_of(replaced)).status()));
  EXPECT_EQ(store().read_in_bulk(*store().snapshot_for_scans(), all_of(replaced)).value_or(RangeResult()).rows.size(),
            101U);
}

TEST_F(LargeShard, waits_for_an_earlier_read_and_keeps_later_readers_out) {
  fill(500);
  auto earlier = store().snapshot();
  auto installed = std::async(std::launch::async, [this] { install(100); });
  while (!node_->rocks().gate().current_begin()) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  const auto scan = store().snapshot_for_scans();
  auto lookup = std::async(std::launch::async, [this] {
    return store().read(*store().snapshot_of_whole_shards(), all_of(replaced)).rows.size();
  });
  auto checkpoint =
      std::async(std::launch::async, [this] { return create_checkpoint(node_->rocks(), directory_ / "checkpoint"); });
  EXPECT_EQ(checkpoint.wait_for(std::chrono::milliseconds(200)), std::future_status::timeout);
  EXPECT_EQ(store().read(*earlier, all_of(replaced)).rows.size(), 501U);
  earlier.reset();
  installed.get();
  EXPECT_EQ(lookup.get(), 101U);
  EXPECT_TRUE(checkpoint.get().ok());
  EXPECT_TRUE(absl::IsUnavailable(store().read_in_bulk(*scan, all_of(replaced)).status()));
}

// Versions up to 0.3.0 erased a replica so, and a snapshot keeps that deletion alive.
TEST_F(LargeShard, does_not_stall_the_store_above_a_range_deletion) {
  fill(500);
  const auto scan = store().snapshot_for_scans();
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  const RocksDb& rocks = node_->rocks();
  ASSERT_TRUE(
      rocks.db().DeleteRange(options, rocks.state(), keys::shard_begin(replaced), keys::shard_end(replaced)).ok());
  store().flush_state();
  auto installed = std::async(std::launch::async, [this] { install(30'000); });
  while (installed.wait_for(std::chrono::milliseconds(2)) == std::future_status::timeout)
    ASSERT_FALSE(store().behind(store().load()));
  EXPECT_EQ(generation_of(store(), replaced).value_or(0), 2U);
  expect_neighbours_intact();
}

// Versions up to 0.3.0 left a large shard in level 0, and exited before its compaction had finished.
TEST_F(LargeShard, that_is_stuck_in_level_0_does_not_stop_the_log) {
  node_.reset();
  NodeStore::Options options = testing::small_options(directory_.path());
  options.compacts = false;
  node_ = NodeStore::open(options).value();
  for (int table = 0; table < 30; ++table) {
    WriteBatch batch;
    batch.put(keys::handle(replaced, "name"), std::to_string(table));
    store().write(batch);
    store().flush_state();
  }
  ASSERT_EQ(store().load().level_0_files, 30U);
  node_.reset();
  testing::hold_compaction_up(std::chrono::seconds(2));
  node_ = testing::open_store(directory_.path());
  EXPECT_FALSE(store().load().slowed);
  EXPECT_TRUE(testing::write_one(node_->log(), testing::Appends().entries(0, 1, {testing::entry(1, "a")})).ok());
  EXPECT_GE(store().load().level_0_files, 30U) << "the write has waited for the compaction";
  while (store().behind(store().load())) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_EQ(store().get(keys::handle(replaced, "name")), "29");
}

}  // namespace
}  // namespace chasqui::storage::range_removal_test
