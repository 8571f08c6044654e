#include "runtime/cluster/store_generations.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "storage/testing.h"

namespace chasqui::store_generations_test {
namespace {

using storage::testing::TempDir;

const ProcessId one(1);
const ProcessId two(2);

// Process 1 with its store, and process 2, which hears of it.
class Generations : public ::testing::Test {
 protected:
  Generations() { start(); }

  void stop() {
    teller_.reset();
    store_.reset();
  }
  void start() {
    store_ = storage::testing::open_store(store_path_);
    teller_ = std::make_unique<StoreGenerations>(first_.path(), std::map{std::pair{NodeId(1), store_.get()}});
  }
  void write_and_tell() {
    const LogAppend append = appends_.entries(0, ++last_, {storage::testing::entry(1, "promised")});
    ASSERT_TRUE(storage::testing::write_one(store_->log(), append).ok());
    ASSERT_TRUE(store_->log().close_gap().ok());
    const peer::StoreGenerations told = teller_->take_risen();
    ASSERT_EQ(told.stores_size(), 1);
    StoreGenerations(second_.path(), {}).hear(told.stores(0));
  }
  void copy() { std::filesystem::copy(store_path_, first_ / "copy", std::filesystem::copy_options::recursive); }
  void put_copy_back() {
    stop();
    std::filesystem::remove_all(store_path_);
    std::filesystem::rename(first_ / "copy", store_path_);
    start();
  }
  bool is_found_old() { return teller_->old_copy(two, StoreGenerations(second_.path(), {}).heard_of(one)) != nullptr; }

  const TempDir first_;
  const TempDir second_;
  const std::string store_path_ = first_ / "store";
  storage::testing::Appends appends_;
  std::uint64_t last_ = 0;
  std::unique_ptr<storage::NodeStore> store_;
  std::unique_ptr<StoreGenerations> teller_;
};

TEST_F(Generations, a_store_that_is_started_again_is_no_old_copy) {
  EXPECT_FALSE(is_found_old());
  write_and_tell();
  EXPECT_FALSE(is_found_old()) << "nor when a link is made again";
  stop();
  start();
  EXPECT_FALSE(is_found_old());
  EXPECT_FALSE(is_found_old()) << "nor at a second link before its first write";
}

TEST_F(Generations, a_copy_that_lacks_one_write_is_found_though_who_heard_of_it_has_restarted) {
  write_and_tell();
  copy();
  write_and_tell();
  put_copy_back();
  EXPECT_TRUE(is_found_old());
}

TEST_F(Generations, a_running_process_that_has_gone_back_in_time_is_found_at_its_next_connection) {
  EXPECT_FALSE(is_found_old());
  write_and_tell();
  peer::StoreGenerations later = StoreGenerations(second_.path(), {}).heard_of(one);
  later.mutable_stores(0)->set_generation(later.stores(0).generation() + 1);
  EXPECT_NE(teller_->old_copy(two, later), nullptr);
}

TEST_F(Generations, a_new_store_is_not_held_to_what_the_lost_one_told) {
  for (int i = 0; i < 3; ++i) write_and_tell();
  stop();
  std::filesystem::remove_all(store_path_);
  start();
  EXPECT_FALSE(is_found_old());
  last_ = 0;
  write_and_tell();
  EXPECT_EQ(StoreGenerations(second_.path(), {}).heard_of(one).stores(0).store(), store_->format().store);
}

TEST_F(Generations, nothing_is_told_while_nothing_is_written) {
  EXPECT_TRUE(teller_->take_risen().stores().empty());
  write_and_tell();
  EXPECT_TRUE(teller_->take_risen().stores().empty());
}

TEST_F(Generations, a_damaged_file_accuses_nobody) {
  write_and_tell();
  const std::string path = second_ / "GENERATIONS";
  std::fstream(path, std::ios::in | std::ios::out).seekp(-9, std::ios::end).put('\x7f');  // of the generation
  stop();
  start();
  EXPECT_FALSE(is_found_old());
  std::filesystem::resize_file(path, 3);
  EXPECT_TRUE(StoreGenerations(second_.path(), {}).heard_of(one).stores().empty());
}

}  // namespace
}  // namespace chasqui::store_generations_test
