#include "runtime/media/file_rows.h"

#include <algorithm>

#include "core/base/keys.h"
#include "core/store.h"
#include "proto/state.pb.h"

namespace chasqui {
namespace {

constexpr std::uint64_t file_rows_at_once = 1'000;

}  // namespace

std::string FileRows::page(const storage::ReadSnapshot& snapshot, std::size_t node, ShardId shard,
                           const std::string& begin, std::uint64_t rows_max, std::vector<FileRow>& rows) const {
  RangeRead range;
  range.begin = begin;
  range.end = keys::blob_end(shard);
  range.rows_max = rows_max;
  const RangeResult found = stores_[node]->store().read(snapshot, range);
  for (const Row& row : found.rows) {
    if (const auto reference = media::Reference::of(row)) rows.push_back(FileRow::of(node, shard, *reference));
  }
  return found.more ? found.rows.back().key + '\0' : std::string();
}

std::vector<ShardId> FileRows::shards(std::size_t node) const {
  std::vector<ShardId> shards = stores_[node]->store().shards();
  std::erase(shards, map_shard_of(stores_[node]->format().shards));
  return shards;
}

std::uint32_t FileRows::level(std::size_t node, ShardId shard) const {
  const absl::StatusOr<state::Shard> numbers = stores_[node]->store().numbers(shard);
  return numbers.ok() ? numbers->feature_level() : 0;
}

RowScan FileRows::snapshot(std::size_t node) const {
  return RowScan(stores_[node]->store());
}

std::optional<RangeResult> RowScan::operator()(const RangeRead& range) const {
  absl::StatusOr<RangeResult> rows = store_.read_in_bulk(*snapshot_, range);
  return rows.ok() ? std::optional(*std::move(rows)) : std::nullopt;
}

// Most have one or none: so first one is read.
void FileRows::add(const storage::ReadSnapshot& snapshot, std::size_t node, ShardId shard, const std::string& hash,
                   std::vector<FileRow>& rows) const {
  std::uint64_t rows_max = 1;
  for (std::string begin = keys::blob(shard, hash, ConversationId()); !begin.empty(); rows_max = file_rows_at_once) {
    const std::size_t before = rows.size();
    begin = page(snapshot, node, shard, begin, rows_max, rows);
    const auto other = std::find_if(rows.begin() + static_cast<std::ptrdiff_t>(before), rows.end(),
                                    [&](const FileRow& row) { return row.hash != hash; });
    if (other == rows.end()) continue;
    rows.erase(other, rows.end());
    return;
  }
}

std::vector<FileRow> FileRows::including_direct(const std::string& hash) const {
  std::vector<FileRow> rows;
  for (std::size_t node = 0; node < stores_.size(); ++node) {
    const auto snapshot = stores_[node]->store().snapshot_of_whole_shards();
    for (const ShardId shard : shards(node)) add(*snapshot, node, shard, hash, rows);
  }
  return rows;
}

std::vector<FileRow> FileRows::of(const std::string& hash) const {
  std::vector<FileRow> rows = including_direct(hash);
  std::erase_if(rows, [](const FileRow& row) { return !row.direct_id.empty(); });
  return rows;
}

bool FileRows::needs_local_file(const std::string& hash) const {
  return !std::ranges::all_of(of(hash), &FileRow::is_moved);
}

bool FileRows::is_named(const std::string& hash) const {
  return !of(hash).empty();
}

bool FileRows::has_row(std::size_t node, ShardId shard, const std::string& hash, RaftIndex stored) const {
  std::vector<FileRow> rows;
  add(*stores_[node]->store().snapshot_of_whole_shards(), node, shard, hash, rows);
  return std::ranges::count(rows, stored, &FileRow::stored) > 0;
}

bool FileRows::has_direct_row(std::size_t node, ShardId shard, const std::string& hash, const std::string& id) const {
  std::vector<FileRow> rows;
  add(*stores_[node]->store().snapshot_of_whole_shards(), node, shard, hash, rows);
  return std::ranges::count(rows, id, &FileRow::direct_id) > 0;
}

}  // namespace chasqui
