#include "storage/process_resources.h"

#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/status.h>

#include <cerrno>
#include <cstdint>
#include <cstring>

#include "storage/node_store.h"
#include "storage/testing.h"
#include "storage/units.h"

namespace chasqui::storage {

TEST(ProcessResources, the_stores_leave_three_quarters_of_the_descriptors_to_sessions) {
  EXPECT_EQ(open_files_for(1, 1'024, 1'024 * mib), 256);
  EXPECT_EQ(open_files_for(8, 20'000, 1'024 * mib), 625);
  EXPECT_EQ(open_files_for(48, 1'048'576, 1'024 * mib), 5'461);
  EXPECT_EQ(open_files_for(48, 1'024, 1'024 * mib), 64) << "fewer would not be enough for a compaction";
}

TEST(ProcessResources, memory_bounds_the_open_tables_if_descriptors_do_not) {
  EXPECT_EQ(open_files_for(1, UINT64_MAX, 1'024 * mib), 16'384);
  EXPECT_EQ(open_files_for(1, UINT64_MAX, mib), 512);
  EXPECT_EQ(open_files_for(1, UINT64_MAX, UINT64_MAX), 1 << 20);
}

TEST(ProcessResources, clients_never_get_the_descriptors_of_the_stores) {
  EXPECT_EQ(client_descriptors_for(1, 1'024, 1'024 * mib), 700U);
  EXPECT_EQ(client_descriptors_for(1, 20'000, 64 * mib), 18'862U) << "a small cache keeps fewer tables open";
  EXPECT_EQ(client_descriptors_for(48, 1'048'576, 1'024 * mib), 781'376U);
  EXPECT_EQ(client_descriptors_for(4, 128, 1'024 * mib), 0U);
}

TEST(ProcessResources, a_lack_of_descriptors_is_not_reported_as_a_failed_disk) {
  for (const int error : {EMFILE, ENFILE}) {
    EXPECT_EQ(exit_code(io_error("cannot open", "TAIL.0", error)), 1);
    const rocksdb::Status status = rocksdb::Status::IOError("While open a file", std::strerror(error));
    EXPECT_EQ(exit_code(from_rocksdb("cannot flush the store", status)), 1);
  }
  EXPECT_EQ(exit_code(io_error("cannot open", "TAIL.0", EIO)), exit_suspect);
}

TEST(ProcessResources, a_store_is_opened_with_its_share_of_threads_and_files) {
  const testing::TempDir directory;
  NodeStore::Options options = testing::small_options(directory.path());
  options.stores = 3;
  options.block_cache_bytes = 128 * mib;
  const auto store = NodeStore::open(options);
  ASSERT_TRUE(store.ok()) << store.status();

  const rocksdb::DBOptions used = (*store)->rocks().db().GetDBOptions();
  EXPECT_GE(used.env->GetBackgroundThreads(rocksdb::Env::LOW), 3);
  EXPECT_GE(used.env->GetBackgroundThreads(rocksdb::Env::HIGH), 3);
  EXPECT_EQ(used.max_background_jobs, 2) << "a store still runs one flush and one compaction at a time";
  EXPECT_EQ(used.max_open_files, open_files_for(3, descriptor_limit(), 128 * mib));
}

}  // namespace chasqui::storage
