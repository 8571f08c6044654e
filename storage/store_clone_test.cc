#include "storage/store_clone.h"

#include "storage/crash_writer/installer.h"
#include "storage/testing.h"

namespace chasqui::storage::store_clone_test {
namespace {

constexpr ShardId kept(0);
constexpr ShardId small(1);
constexpr ShardId large(2);

std::unique_ptr<NodeStore> open_without_compaction(const std::string& directory) {
  NodeStore::Options options = testing::small_options(directory);
  options.compacts = false;
  return NodeStore::open(options).value();
}

bool has_rows(RocksStore& store, ShardId shard) {
  return !store.read(*store.snapshot(), {keys::shard_begin(shard), keys::shard_end(shard), 1}).rows.empty();
}

TEST(StoreClone, shares_the_tables_and_changes_without_the_original) {
  const testing::TempDir root;
  {
    const auto node = testing::open_store(root / "old");
    write_generation(node->store(), kept, 1, 3'000);
    write_generation(node->store(), small, 1, 10);
    write_generation(node->store(), large, 1, 12'000);
    node->store().flush_state();
  }
  const auto original = open_without_compaction(root / "old");
  ASSERT_TRUE(clone_store(*original, root / "new").ok());
  for (const auto& file : std::filesystem::directory_iterator(root / "new/db"))
    EXPECT_TRUE(file.path().extension() != ".sst" || file.hard_link_count() == 2) << file.path();

  auto clone = open_without_compaction(root / "new");
  EXPECT_NE(clone->format().store, original->format().store);
  for (const ShardId shard : {small, large}) ASSERT_TRUE(erase_shard_rows(*clone, shard).ok());
  clone->store().flush_state();
  clone.reset();

  clone = testing::open_store(root / "new");
  EXPECT_EQ(generation_of(clone->store(), kept).value_or(0), 1U);
  for (const ShardId shard : {small, large}) {
    EXPECT_FALSE(has_rows(clone->store(), shard));
    EXPECT_EQ(generation_of(original->store(), shard).value_or(0), 1U);
  }
}

}  // namespace
}  // namespace chasqui::storage::store_clone_test
