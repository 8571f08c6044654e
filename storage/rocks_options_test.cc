#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/statistics.h>
#include <memory>
#include <string>

#include "storage/rocks_options.h"
#include "storage/testing.h"

namespace chasqui::storage {

// 500,000 keys have a filter of 610 KiB. By default, RocksDB would split this cache into parts of 512 KiB.
TEST(RocksOptions, the_filter_of_a_large_table_stays_in_the_cache) {
  const testing::TempDir directory;
  const RocksOptions all = rocks_options(sizing_for(std::uint64_t{1} << 40), 8 << 20, true);
  rocksdb::Options options(all.db, all.state);
  options.statistics = rocksdb::CreateDBStatistics();
  const std::string table = directory.path() + "/rows.sst";
  rocksdb::SstFileWriter writer({}, options);
  ASSERT_TRUE(writer.Open(table).ok());
  for (int key = 100'000; key < 600'000; ++key) ASSERT_TRUE(writer.Put(std::to_string(key), "").ok());
  ASSERT_TRUE(writer.Finish().ok());
  rocksdb::DB* opened = nullptr;
  ASSERT_TRUE(rocksdb::DB::Open(options, directory.path() + "/db", &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  ASSERT_TRUE(db->IngestExternalFile({table}, {}).ok());

  std::string value;
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(db->Get({}, "300000", &value).ok());
  EXPECT_LT(options.statistics->getTickerCount(rocksdb::BLOCK_CACHE_FILTER_MISS), 10U);
}

}  // namespace chasqui::storage
