// If the check of an open store finds no damage, or repairs it, a restart returns all data.
#include "storage/file_ledger.h"

#include <unistd.h>

#include <array>
#include <atomic>
#include <functional>
#include <thread>

#include "storage/export.h"
#include "storage/maintenance.h"
#include "storage/testing.h"

namespace chasqui::storage::file_ledger_test {
namespace {

namespace fs = std::filesystem;
using testing::slurp;
using testing::spill;

// These tests open hundreds of stores, so they avoid the cost of syncs if there is room in memory.
testing::TempDir fast_directory() {
  std::error_code error;
  const bool has_room = fs::space("/dev/shm", error).available > (1U << 30) && !error;
  return has_room && ::access("/dev/shm", W_OK) == 0 ? testing::TempDir("/dev/shm") : testing::TempDir();
}

// An open store that has been restarted once. It has tables, and rows and entries that are only in memory and the WAL.
class SmallStore {
 public:
  SmallStore() {
    add_entry();
    node_.reset();
    node_ = testing::open_store(directory_);
    put("flushed");
    node_->store().flush_state();
    put("unflushed");
    for (int i = 0; i < 3; ++i) add_entry();
    EXPECT_TRUE(node_->log().close_gap().ok());
  }

  [[nodiscard]] NodeStore& node() { return *node_; }

  // Returns the path of the newest file whose name contains `part`.
  [[nodiscard]] std::string path_of(const std::string& part) const {
    std::string newest;
    for (const auto& file : fs::recursive_directory_iterator(directory_)) {
      if (file.path().filename().string().find(part) != std::string::npos)
        newest = std::max(newest, file.path().string());
    }
    EXPECT_FALSE(newest.empty()) << part;
    return newest;
  }

  void put(const std::string& key) {
    WriteBatch batch;
    batch.put(key, std::string(200, 'v'));
    node_->store().write(batch);
  }

  void add_entry(std::size_t bytes = 10) {
    LogAppend append = appends_.entries(0, ++entries_, {testing::entry(1, std::string(bytes, 'e'))});
    EXPECT_TRUE(testing::write_one(node_->log(), std::move(append)).ok());
  }

  [[nodiscard]] absl::Status verify() const {
    return verify_store_files(node_->rocks(), [](std::uint64_t) { return true; });
  }

  // Closes the store. After a crash, the core rebuilds unflushed rows from the log.
  void expect_all_data_after_a_crash_and_a_clean_stop() {
    const std::string crashed = root_ / "crashed";
    fs::copy(directory_, crashed, fs::copy_options::recursive);
    expect_all_data(crashed, "flushed");
    node_.reset();
    expect_all_data(directory_, "unflushed");
  }

 private:
  void expect_all_data(const std::string& directory, const std::string& newest_row) const {
    const auto node = testing::open_store(directory);
    ASSERT_NE(node, nullptr);
    EXPECT_EQ(node->take_log().at(0).entries.size(), entries_);
    EXPECT_EQ(node->store().get("flushed"), std::string(200, 'v'));
    EXPECT_EQ(node->store().get(newest_row), std::string(200, 'v'));
  }

  testing::TempDir root_ = fast_directory();
  std::string directory_ = root_ / "store";
  std::unique_ptr<NodeStore> node_ = testing::open_store(directory_);
  testing::Appends appends_;
  std::uint64_t entries_ = 0;
};

// Unlike spill(), this never empties the file, which would make ext4 sync it.
void write_in_place(const std::string& path, const std::string& bytes) {
  std::fstream(path, std::ios::binary | std::ios::in | std::ios::out) << bytes;
  fs::resize_file(path, bytes.size());
}

void flip_bits(const std::string& path, std::size_t at, unsigned mask) {
  std::string bytes = slurp(path);
  bytes.at(at) = static_cast<char>(static_cast<unsigned char>(bytes.at(at)) ^ mask);
  write_in_place(path, bytes);
}

// Calls `damage` for every `step`-th offset of a file, each time on an intact store.
void expect_found_or_harmless(const std::string& file, std::size_t step,
                              const std::function<void(const std::string&, std::size_t)>& damage) {
  auto store = std::make_unique<SmallStore>();
  ASSERT_GT(fs::file_size(store->path_of(file)), 0U) << file;
  for (std::size_t at = 0; !::testing::Test::HasFailure(); at += step) {
    const std::string path = store->path_of(file);
    const std::string intact = slurp(path);
    if (at >= intact.size()) break;
    SCOPED_TRACE(path + " at byte " + std::to_string(at));
    damage(path, at);
    const absl::Status status = store->verify();
    if (status.ok()) {
      store->expect_all_data_after_a_crash_and_a_clean_stop();
      store = std::make_unique<SmallStore>();
    } else {
      EXPECT_TRUE(absl::IsDataLoss(status) && status.ToString().find(path) != std::string::npos) << status;
      write_in_place(path, intact);
    }
  }
  EXPECT_TRUE(store->verify().ok()) << "the reports were not caused by the damage";
}

void flip_one_bit(const std::string& path, std::size_t at) {
  flip_bits(path, at, 1U << (at % 8));
}

void truncate_at(const std::string& path, std::size_t at) {
  fs::resize_file(path, at);
}

constexpr std::array ledger_files{"MANIFEST-", ".log", "CURRENT", "FORMAT", "TAIL.0", "TAIL.1"};

TEST(RestartFiles, a_flipped_bit_in_any_byte_is_found_or_harmless) {
  for (const char* file : ledger_files) expect_found_or_harmless(file, 1, flip_one_bit);
}

TEST(RestartFiles, a_truncation_to_any_length_is_found_or_harmless) {
  for (const char* file : ledger_files) expect_found_or_harmless(file, 1, truncate_at);
}

TEST(RestartFiles, a_flipped_bit_in_any_byte_of_a_table_is_found_or_harmless) {
  expect_found_or_harmless(".sst", 1, flip_one_bit);
}

TEST(RestartFiles, damage_to_the_other_files_of_rocksdb_is_found_or_harmless) {
  for (const char* file : {"OPTIONS-", "IDENTITY"}) {
    expect_found_or_harmless(file, 1 << 20, flip_one_bit);
    expect_found_or_harmless(file, 1 << 20, [](const std::string& path, std::size_t) { fs::remove(path); });
  }
}

TEST(RestartFiles, a_table_that_is_missing_or_has_another_format_version_is_found_but_not_repairable) {
  const SmallStore store;
  const std::string table = store.path_of(".sst");
  flip_bits(table, fs::file_size(table) - 12, 4);
  EXPECT_TRUE(absl::IsDataLoss(store.verify())) << store.verify();
  fs::remove(table);
  EXPECT_TRUE(absl::IsDataLoss(store.verify())) << store.verify();
  EXPECT_FALSE(is_repairable(store.verify()));
}

void expect_repaired(SmallStore& store) {
  const absl::Status damage = store.verify();
  ASSERT_TRUE(absl::IsDataLoss(damage) && is_repairable(damage)) << damage;
  const absl::Status repaired = repair_from_memory(store.node().rocks());
  ASSERT_TRUE(repaired.ok()) << repaired;
  // Later writes must reach the repaired files.
  store.put("later");
  store.node().store().flush_state();
  store.add_entry();
  EXPECT_TRUE(store.node().log().close_gap().ok());
  EXPECT_TRUE(store.verify().ok()) << store.verify();
  store.expect_all_data_after_a_crash_and_a_clean_stop();
}

TEST(RestartFiles, a_flipped_extended_or_deleted_file_is_repaired_from_memory) {
  const std::function<void(const std::string&)> damages[] = {
      [](const std::string& path) { flip_bits(path, 5, 0x40); },  // in a log: the length of the first record
      [](const std::string& path) { write_in_place(path, slurp(path) + slurp(path)); },
      [](const std::string& path) { fs::remove(path); }};
  for (const char* file : ledger_files) {
    for (const auto& damage : damages) {
      SCOPED_TRACE(std::string(file) + ", damage " + std::to_string(&damage - damages));
      SmallStore store;
      damage(store.path_of(file));
      expect_repaired(store);
    }
  }
}

TEST(RestartFiles, an_open_file_that_was_replaced_by_an_equal_copy_is_repaired) {
  for (const char* file : {"MANIFEST-", ".log"}) {
    SCOPED_TRACE(file);
    SmallStore store;
    const std::string path = store.path_of(file);
    spill(path + ".copy", slurp(path));
    fs::rename(path + ".copy", path);
    expect_repaired(store);
  }
}

TEST(RestartFiles, an_empty_wal_that_was_deleted_is_replaced) {
  SmallStore store;
  store.node().store().flush_state();
  ASSERT_EQ(fs::file_size(store.path_of(".log")), 0U);
  fs::remove(store.path_of(".log"));
  expect_repaired(store);
}

TEST(RestartFiles, a_repair_keeps_a_format_that_was_raised_after_opening) {
  SmallStore store;
  Format raised = store.node().format();
  raised.version = format_version;
  ASSERT_TRUE(store.node().raise_format_version(raised.version).ok());
  EXPECT_TRUE(store.verify().ok()) << store.verify();
  fs::remove(store.path_of("FORMAT"));
  ASSERT_TRUE(repair_from_memory(store.node().rocks()).ok());
  EXPECT_EQ(read_format(store.node().directory()).value_or(Format()), raised);
}

TEST(RestartFiles, a_manifest_is_repaired_while_rocksdb_appends_to_it) {
  SmallStore store;
  const std::string manifest = store.path_of("MANIFEST-");
  std::atomic<bool> is_done{false};
  std::thread writer([&] {
    for (int round = 0; round < 30; ++round) {
      store.add_entry();
      store.put(std::to_string(round));
      store.node().store().flush_state();
    }
    is_done = true;
  });
  absl::Status status;
  do {
    fs::remove(manifest);
    status.Update(repair_from_memory(store.node().rocks()));
  } while (!is_done);
  writer.join();
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_TRUE(store.verify().ok()) << store.verify();
}

TEST(RestartFiles, writes_file_switches_and_checkpoints_cause_no_false_alarm) {
  SmallStore store;
  const testing::TempDir checkpoints = fast_directory();
  const std::string first_manifest = store.path_of("MANIFEST-");
  std::atomic<bool> is_done{false};
  std::thread writer([&] {
    for (int round = 0; round < 12; ++round) {
      for (int i = 0; i < 5; ++i) store.add_entry(40'000);
      EXPECT_TRUE(store.node().log().close_gap().ok());
      store.put(std::string(100'000, 'k') + std::to_string(round));  // the manifest holds each table's key range
      store.node().store().flush_state();
      if (round % 4 != 0) continue;
      EXPECT_TRUE(create_checkpoint(store.node().rocks(), checkpoints / std::to_string(round)).ok());
      fs::remove_all(checkpoints / std::to_string(round));
    }
    is_done = true;
  });
  absl::Status status;
  while (!is_done) status.Update(store.verify());
  writer.join();
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_TRUE(store.verify().ok()) << store.verify();
  EXPECT_NE(store.path_of("MANIFEST-"), first_manifest) << "the test must include a switch of the manifest";
}

}  // namespace
}  // namespace chasqui::storage::file_ledger_test
