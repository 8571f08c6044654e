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

TEST(StreamFiles, later_writes_do_not_count_as_the_rest_of_a_copy) {
  const storage::testing::TempDir directory;
  const auto store = storage::testing::open_store(directory.path());
  const auto key = [](std::uint64_t number) { return keys::feed(ShardId(0), RaftIndex(number)); };
  const auto write_rows = [&](std::uint64_t first) {
    WriteBatch batch;
    for (std::uint64_t number = first; number < first + 4'000; ++number) batch.put(key(number), std::string(100, 'x'));
    store->store().write(batch);
    store->store().flush_state();
  };
  std::promise<Input> done;
  StreamFiles files(
      *store, [&](Input input) { std::exchange(done, {}).set_value(std::move(input)); },
      [](const absl::Status& status) { ADD_FAILURE() << status; });
  const auto rest_after_1000_rows = [&](std::uint64_t first) {
    std::future<Input> result = done.get_future();
    StreamRead read{StreamId(1), {key(first), keys::shard_end(ShardId(0)), 1'000, UINT64_MAX}, true};
    files.carry_out(read);
    return std::get<StreamRowsRead>(result.get()).remaining_bytes;
  };

  write_rows(0);
  files.carry_out(StreamOpen{StreamId(1)});
  const std::uint64_t three_quarters = rest_after_1000_rows(0);
  write_rows(4'000);
  const std::uint64_t half = rest_after_1000_rows(1'000);
  EXPECT_GT(half, three_quarters / 2);
  EXPECT_LT(half, three_quarters * 4 / 5);
}

}  // namespace
}  // namespace chasqui::stream_files_test
