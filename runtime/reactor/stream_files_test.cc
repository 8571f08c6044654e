#include "runtime/reactor/stream_files.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <mutex>
#include <variant>

#include "storage/testing.h"

namespace chasqui::stream_files_test {
namespace {

// Else a node that takes shards in, or erases them, holds up every move away from it.
TEST(StreamFiles, a_state_goes_out_while_another_waits_to_come_in) {
  const storage::testing::TempDir directory;
  const auto store = storage::testing::open_store(directory.path());
  storage::testing::hold_compaction_up(std::chrono::seconds(3));
  for (std::uint64_t index = 1; index <= 6; ++index) {  // level 0 has no room for an ingestion
    store->store().write(storage::testing::applied(0, index, 1));
    store->store().flush_state();
  }

  std::promise<Input> first;
  std::future<Input> first_done = first.get_future();
  std::once_flag once;
  StreamFiles files(
      *store,
      [&](Input done) {
        if (std::holds_alternative<StreamRowsWritten>(done)) return;
        std::call_once(once, [&] { first.set_value(std::move(done)); });
      },
      [](const absl::Status& status) { ADD_FAILURE() << status; });
  StreamWrite write{StreamId(1), {{keys::handle(ShardId(1), "new"), "of the new state"}}};
  files.carry_out(write);
  StreamIngest ingest{StreamId(1), keys::shard_begin(ShardId(1)), keys::shard_end(ShardId(1)), {}};
  files.carry_out(ingest);

  files.carry_out(StreamOpen{StreamId(2)});
  StreamRead read;
  read.stream = StreamId(2);
  read.range.begin = keys::shard_begin(ShardId(0));
  read.range.end = keys::shard_end(ShardId(0));
  read.range.rows_max = 10;
  files.carry_out(read);
  const Input done = first_done.get();
  ASSERT_TRUE(std::holds_alternative<StreamRowsRead>(done));
  EXPECT_EQ(std::get<StreamRowsRead>(done).result.rows.size(), 1U);
}

}  // namespace
}  // namespace chasqui::stream_files_test
