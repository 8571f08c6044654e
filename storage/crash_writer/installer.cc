#include "storage/crash_writer/installer.h"

#include <unistd.h>

#include <cstdio>
#include <random>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "storage/crash_writer/writer.h"

namespace chasqui::storage {
namespace {

constexpr StreamId generation_stream(1);

// Its value begins with the generation and the number of its rows.
Row generation_row(ShardId shard, std::uint64_t generation, std::uint64_t rows, std::uint64_t number) {
  Row row{keys::feed(shard, RaftIndex(number * (1 + generation % 3))), absl::StrCat(generation, " ", rows, " ")};
  std::mt19937_64 random(number);
  while (row.value.size() < 1'000) {
    const std::uint64_t bits = random();
    row.value.append(reinterpret_cast<const char*>(&bits), sizeof bits);
  }
  return row;
}

std::string local_key(ShardId shard) {
  return keys::feed(shard, RaftIndex(7)) + "local";
}

}  // namespace

void write_generation(RocksStore& store, ShardId shard, std::uint64_t generation, std::uint64_t rows) {
  for (std::uint64_t number = 0; number < rows; ++number) {
    while (number % 100 == 0 && store.behind(store.load())) ::usleep(1'000);
    Row row = generation_row(shard, generation, rows, number);
    WriteBatch batch;
    batch.put(std::move(row.key), std::move(row.value));
    if (number == 0) batch.put(local_key(shard), absl::StrCat(generation));
    store.write(batch);
  }
}

absl::Status stage_generation(Staging& staging, ShardId shard, std::uint64_t generation, std::uint64_t rows) {
  absl::Status status;
  for (std::uint64_t number = 0; number < rows && status.ok(); ++number) {
    const Row row = generation_row(shard, generation, rows, number);
    status = staging.add(generation_stream, {&row, 1});
  }
  return status;
}

absl::Status ingest_generation(Staging& staging, ShardId shard, std::uint64_t generation) {
  const Row local{local_key(shard), absl::StrCat(generation)};
  return staging.ingest(generation_stream, keys::shard_begin(shard), keys::shard_end(shard), {&local, 1});
}

absl::StatusOr<std::uint64_t> generation_of(const RocksStore& store, ShardId shard) {
  std::uint64_t generation = 0;
  if (!absl::SimpleAtoi(store.get(local_key(shard)).value_or(""), &generation))
    return absl::DataLossError("the local row is missing");
  const RangeResult all =
      store.read(*store.snapshot(), {keys::shard_begin(shard), keys::shard_end(shard), UINT64_MAX, UINT64_MAX});
  const std::string expected = absl::StrCat(generation, " ", all.rows.size() - 1, " ");
  for (const Row& row : all.rows) {
    if (row.key != local_key(shard) && !row.value.starts_with(expected))
      return absl::DataLossError(absl::StrCat("a row does not begin with ", expected));
  }
  if (all.rows.size() < 2) return absl::DataLossError("only the local row is there");
  return generation;
}

int install_until_killed(const std::string& directory, std::uint64_t first_generation) {
  const auto node = NodeStore::open(writer_options(directory));
  if (!node.ok()) return exit_code(node.status());
  RocksStore& store = (*node)->store();
  for (std::uint64_t generation = first_generation;; ++generation) {
    // The neighbours share tables with the shard, and so does a row that it has written since its installation.
    for (const ShardId neighbour : {ShardId(0), ShardId(2)}) write_generation(store, neighbour, 0, 300);
    if (generation > first_generation) {
      WriteBatch batch;
      batch.put(local_key(ShardId(1)), absl::StrCat(generation - 1));
      store.write(batch);
    }
    store.flush_state();
    absl::Status status = stage_generation((*node)->staging(), ShardId(1), generation, 9'000);
    if (status.ok()) status = ingest_generation((*node)->staging(), ShardId(1), generation);
    if (!status.ok()) (*node)->fail(status);
    std::puts(absl::StrCat(generation).c_str());
    std::fflush(stdout);
  }
}

}  // namespace chasqui::storage
