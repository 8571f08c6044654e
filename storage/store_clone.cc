#include "storage/store_clone.h"

#include "core/base/keys.h"
#include "storage/durable_file.h"
#include "storage/export.h"

namespace chasqui::storage {

absl::Status clone_store(const NodeStore& store, const std::string& directory) {
  constexpr std::uint64_t file_bytes_max = 16 << 20;
  if (absl::Status status = make_directory(directory); !status.ok()) return status;
  if (absl::Status status = create_checkpoint(store.rocks(), directory + "/db"); !status.ok()) return status;
  // The copy has the same deleted values in its tables, so it also keeps the schedule of their purge.
  for (const char* name : {"TAIL.0", "TAIL.1", "MAINTENANCE"}) {
    const absl::StatusOr<std::string> content = read_file(store.directory() + "/" + name, file_bytes_max);
    if (absl::IsNotFound(content.status())) continue;
    if (absl::Status status = content.ok() ? write_file(directory, name, *content) : content.status(); !status.ok())
      return status;
  }
  Format format = store.format();
  format.store = random_store_id();
  return write_format(directory, format);
}

absl::Status erase_shard_rows(NodeStore& store, ShardId shard) {
  // Removing a range rewrites some tables, so a few rows are deleted one by one.
  const RangeRead range{keys::shard_begin(shard), keys::shard_end(shard), 10'000};
  const RangeResult first = store.store().read(*store.store().snapshot(), range);
  if (first.more) return store.staging().ingest(StreamId(1), range.begin, range.end, {});
  WriteBatch batch;
  for (const Row& row : first.rows) batch.remove(row.key);
  if (!batch.writes.empty()) store.store().write(batch);
  return absl::OkStatus();
}

}  // namespace chasqui::storage
