#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "storage/scan.h"
#include "storage/testing.h"

namespace chasqui::storage::scan_test {
namespace {

using testing::slurp;
using testing::spill;
using testing::TempDir;

constexpr int rows_per_table = 200;
constexpr int tables = 3;

std::string key_of(int row) {
  return absl::StrCat("row", 1'000 + row);
}

// Three table files in level 1, and one in level 0 that keeps an iterator going past a gap.
class Scan : public ::testing::Test {
 protected:
  void SetUp() override {
    reopen();
    for (int row = 0; row < tables * rows_per_table; ++row) {
      put(row);
      if ((row + 1) % rows_per_table == 0) flush();
    }
    ASSERT_TRUE(rocks->db().CompactRange({}, rocks->state(), nullptr, nullptr).ok());
    rocksdb::ColumnFamilyMetaData layout;
    rocks->db().GetColumnFamilyMetaData(rocks->state(), &layout);
    ASSERT_EQ(layout.levels[1].files.size(), std::size_t{tables});
    middle = directory.path() + layout.levels[1].files[1].name;
    put(0);
    put(tables * rows_per_table - 1);
    flush();
  }

  void reopen() {
    rocks.reset();
    RocksDb::Options options;
    options.directory = directory.path();
    options.sizing = sizing_for(256 << 20);
    options.create = true;
    rocks = RocksDb::open(options).value();
  }

  static std::string value_of(int row) {
    return std::string(view(blake2b_256(key_of(row)))).append(view(blake2b_256(key_of(-row), "")));
  }
  void put(int row) { ASSERT_TRUE(rocks->db().Put({}, rocks->state(), key_of(row), value_of(row)).ok()); }
  void flush() { ASSERT_TRUE(rocks->db().Flush({}, rocks->state()).ok()); }

  void corrupt(int row) {
    std::string bytes = slurp(middle);
    bytes.at(bytes.find(value_of(row).substr(8, 16))) ^= 1;
    spill(middle, bytes);
    reopen();
  }

  // The number of rows, or -1 if the scan reports corruption.
  int count(bool backwards) {
    int rows = 0;
    const auto visit = [&rows](std::string_view, std::string_view) { return ++rows > 0; };
    return scan(rocks->db(), rocks->state(), {}, {"a", "z", backwards}, visit).IsCorruption() ? -1 : rows;
  }

  TempDir directory;
  std::unique_ptr<RocksDb> rocks;
  std::string middle;  // the path of the second table file
};

TEST_F(Scan, damage_in_any_block_is_reported_in_both_directions) {
  const std::string intact = slurp(middle);
  for (const int row : {rows_per_table, rows_per_table * 3 / 2, 2 * rows_per_table - 1}) {
    spill(middle, intact);
    corrupt(row);
    EXPECT_EQ(count(false), -1) << row;
    EXPECT_EQ(count(true), -1) << row;
  }
}

// Seeking to each next key would not help here: the library steps over deleted rows by itself.
TEST_F(Scan, damage_behind_a_deleted_row_is_reported) {
  ASSERT_TRUE(rocks->db().Delete({}, rocks->state(), key_of(rows_per_table - 1)).ok());
  corrupt(rows_per_table);
  EXPECT_EQ(count(false), -1);
}

TEST_F(Scan, a_deleted_range_is_not_mistaken_for_damage) {
  ASSERT_TRUE(rocks->db().DeleteRange({}, rocks->state(), key_of(150), key_of(450)).ok());
  put(300);
  EXPECT_EQ(count(false), 301);
  EXPECT_EQ(count(true), 301);
}

}  // namespace
}  // namespace chasqui::storage::scan_test
