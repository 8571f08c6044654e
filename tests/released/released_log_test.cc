// The logs that released versions kept, applied by this build: the rows and the rolling hash must be those that the
// released version made of them. What `apply` does otherwise since then waits for a higher feature level than theirs.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "core/shard/apply.h"
#include "core/shard/state_verifier.h"
#include "core/testing/mem_store.h"
#include "storage/testing.h"
#include "tests/model/row_text.h"

namespace chasqui::released_log_test {
namespace {

constexpr std::uint32_t shards = 64;  // of each kept store
constexpr std::uint64_t everything = ~std::uint64_t{0};

testing::MemStore::Rows rows_of(const storage::RocksStore& store, ShardId shard) {
  RangeRead all;
  all.begin = keys::shard_begin(shard);
  all.end = keys::shard_end(shard);
  all.rows_max = everything;
  all.bytes_max = everything;
  testing::MemStore::Rows rows;
  for (const Row& row : store.read(*store.snapshot(), all).rows) rows[row.key] = row.value;
  return rows;
}

class KeptLog : public ::testing::TestWithParam<std::filesystem::path> {};

TEST_P(KeptLog, makes_the_rows_that_the_released_version_made) {
  const storage::testing::TempDir folder;
  ASSERT_EQ(std::system(absl::StrCat("tar xJf ", GetParam().string(), " -C ", folder.path()).c_str()), 0);
  auto opened = storage::NodeStore::open(storage::testing::small_options(folder / "data/store", shards));
  ASSERT_TRUE(opened.ok()) << opened.status().ToString();
  const storage::RocksStore& store = (*opened)->store();
  std::uint64_t entries = 0;
  for (const ReplicaImage& image : (*opened)->take_log()) {
    const RaftIndex applied = shard::Machine(image.shard, ShardCount{shards}, store).applied_index();
    ASSERT_EQ(image.first_index, RaftIndex(1)) << "a kept log begins with the first entry";
    testing::MemStore made;
    shard::Machine machine(image.shard, ShardCount{shards}, made);
    for (const LogEntry& entry : image.entries) {
      const RaftIndex index = machine.applied_index().next();
      if (index > applied) break;
      const bool is_command = entry.type == EntryType::Command;
      (void)machine.apply(index, entry.term, is_command, is_command ? *entry.payload : std::string());
      ++entries;
    }
    WriteBatch batch;
    machine.write_out(batch, 0);
    made.write(batch);
    EXPECT_EQ(model::first_difference(rows_of(store, image.shard), made.rows()), "") << "shard " << image.shard.value();
    shard::StateVerifier verifier;
    for (const auto& [key, value] : made.rows()) verifier.add(key, value);
    EXPECT_EQ(verifier.finish().gaps(), 0U) << verifier.first_gap();
  }
  EXPECT_GT(entries, 100U);
}

std::vector<std::filesystem::path> kept_stores() {
  std::vector<std::filesystem::path> all;
  for (const auto& file : std::filesystem::recursive_directory_iterator(CHASQUI_SOURCE_DIR "/tests/released")) {
    // One that was killed has rows of nothing that it applied: they were in memory.
    if (file.path().filename() == "kept.tar.xz") all.push_back(file.path());
  }
  std::sort(all.begin(), all.end());
  return all;
}

INSTANTIATE_TEST_SUITE_P(Released, KeptLog, ::testing::ValuesIn(kept_stores()), [](const auto& store) {
  return absl::StrCat("format_", store.param.parent_path().filename().string());
});

}  // namespace
}  // namespace chasqui::released_log_test
