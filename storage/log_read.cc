#include "storage/log_read.h"

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "storage/log_rows.h"
#include "storage/rocks_db.h"
#include "storage/scan.h"

#include <algorithm>
#include <optional>
#include <set>

namespace chasqui::storage {
namespace {

absl::Status damaged(ShardId shard, const std::string& what) {
  return absl::DataLossError(
      absl::StrCat("the log of shard ", shard.value(), " is damaged: ", what,
                   ". Do not restart the node on this store: restore it, or in a cluster use a new --data-dir"));
}

// nullopt-like NotFound if there is no such row.
absl::StatusOr<std::string> row(const RocksDb& rocks, const std::string& key) {
  std::string value;
  const rocksdb::Status status = rocks.db().Get(rocksdb::ReadOptions(), rocks.log(), key, &value);
  if (status.ok()) return value;
  if (status.IsNotFound()) return absl::NotFoundError("no such row");
  return from_rocksdb("cannot read the log", status);
}

absl::Status read_numbers(const RocksDb& rocks, ReplicaImage& image, LogTail& tail) {
  const auto bounds = row(rocks, log_rows::bounds_key(image.shard));
  if (absl::IsNotFound(bounds.status())) return damaged(image.shard, "it has rows but no bounds record");
  if (!bounds.ok()) return bounds.status();
  const auto first = log_rows::parse_bounds(image.shard, *bounds);
  if (!first.ok()) return first.status();
  image.first_index = tail.first = tail.first_known = *first;

  if (const auto value = row(rocks, log_rows::hard_state_key(image.shard)); value.ok()) {
    const auto hard_state = log_rows::parse_hard_state(image.shard, *value);
    if (!hard_state.ok()) return hard_state.status();
    image.hard_state = tail.hard_state = *hard_state;
  } else if (!absl::IsNotFound(value.status())) {
    return value.status();
  }
  if (const auto value = row(rocks, log_rows::snapshot_key(image.shard)); value.ok()) {
    auto snapshot = log_rows::parse_snapshot(image.shard, *value);
    if (!snapshot.ok()) return snapshot.status();
    image.snapshot = *std::move(snapshot);
    tail.snapshot_index = image.snapshot.index;
    tail.snapshot_term = image.snapshot.term;
  } else if (!absl::IsNotFound(value.status())) {
    return value.status();
  }
  return absl::OkStatus();
}

// The row is outdated if the log has been reset since, or if an older version has dropped entries.
absl::Status skip_retained(const RocksDb& rocks, ReplicaImage& image, LogTail& tail) {
  const auto value = row(rocks, log_rows::retained_key(image.shard));
  if (!value.ok()) return absl::IsNotFound(value.status()) ? absl::OkStatus() : value.status();
  auto retained = log_rows::parse_retained(image.shard, *value);
  if (!retained.ok()) return retained.status();
  if (retained->last() > tail.snapshot_index) return damaged(image.shard, "it retains entries after its snapshot");
  image.first_index = tail.first_known = std::max(tail.first, retained->last());
  image.retained = *std::move(retained);
  return absl::OkStatus();
}

absl::Status scan_log(const RocksDb& rocks, const std::string& begin, const std::string& end, const RowVisitor& visit) {
  return from_rocksdb("cannot read the log", scan(rocks.db(), rocks.log(), {}, {begin, end}, visit));
}

absl::StatusOr<std::set<ShardId>> shards_with_logs(const RocksDb& rocks) {
  std::set<ShardId> shards;
  for (ShardId next; next.value() < shard_ids_max;) {
    std::optional<ShardId> found;
    const auto take_first = [&found](std::string_view key, std::string_view /*value*/) {
      found = keys::shard_of(key);
      return false;
    };
    const absl::Status status =
        scan_log(rocks, log_rows::shard_prefix(next), keys::shard_end(ShardId(shard_ids_max - 1)), take_first);
    if (!status.ok()) return status;
    if (!found) break;
    shards.insert(*found);
    next = found->next();
  }
  return shards;
}

absl::Status add_entry(RaftIndex index, std::string_view value, ReplicaImage& image, LogTail& tail) {
  if (const RaftIndex expected = tail.last().next(); index != expected) {
    return damaged(image.shard,
                   absl::StrCat("entry ", expected.value(), " is missing, and the next entry is ", index.value()));
  }
  auto parsed = log_rows::parse_entry(image.shard, index, value);
  if (!parsed.ok()) return parsed.status();
  if (!tail.entries.empty() && parsed->crc_before != tail.entries.back().crc) {
    return damaged(image.shard,
                   absl::StrCat("entry ", index.value(), " does not match the checksum of the previous entry"));
  }
  tail.entries.push_back({parsed->entry.term, parsed->crc});
  image.entries.push_back(std::move(parsed->entry));
  return absl::OkStatus();
}

absl::Status read_entries(const RocksDb& rocks, ReplicaImage& image, LogTail& tail) {
  absl::Status added;
  const auto add = [&](std::string_view key, std::string_view value) {
    RaftIndex index;
    if (!log_rows::is_entry_key(key, image.shard, index)) return false;
    added = add_entry(index, value, image, tail);
    return added.ok();
  };
  // Below first_index there may be rows that were dropped and not yet compacted away: they are stepped over.
  const absl::Status scanned =
      scan_log(rocks, log_rows::entry_key(image.shard, image.first_index), keys::shard_end(image.shard), add);
  if (scanned.ok() && added.ok() && tail.entries.empty() && tail.first_known > tail.first)
    return damaged(image.shard, absl::StrCat("entry ", tail.first_known.value(), " is missing"));
  return scanned.ok() ? added : scanned;
}

// The law between the two families: the log leads from a point that the state has reached to one at or past its end.
absl::Status check_state(const RocksStore& store, ShardId shard, const LogTail* tail) {
  const auto numbers = store.numbers(shard);
  if (!numbers.ok() && !absl::IsNotFound(numbers.status())) return numbers.status();
  const RaftIndex applied(numbers.ok() ? numbers->applied_index() : 0);
  if (tail == nullptr) {
    if (!applied) return absl::OkStatus();
    return damaged(shard, absl::StrCat("it is missing, but the state has applied entry ", applied.value()));
  }
  const auto ingested = store.ingested(shard);
  if (!ingested.ok() && !absl::IsNotFound(ingested.status())) return ingested.status();
  if (ingested.ok()) {
    // A crash may come between the two writes of an install: the log is the old one, and the replica writes the
    // descriptor as its first act (core/replica/image.h, finish_install).
    if (tail->snapshot_index.value() < ingested->index()) return absl::OkStatus();
    // The state may be ahead of the log that begins behind the descriptor, as long as it is as it came.
    if (applied.value() == ingested->applied() && applied > tail->last()) return absl::OkStatus();
  }
  if (applied > tail->last()) {
    return damaged(shard, absl::StrCat("it ends at ", tail->last().value(), ", but the state has applied entry ",
                                       applied.value()));
  }
  if (tail->first_known > applied.next()) {
    return damaged(shard, absl::StrCat("it begins at ", tail->first_known.value(),
                                       ", but the state has applied entries only up to ", applied.value()));
  }
  if (tail->snapshot_index > tail->last()) {
    return damaged(shard, absl::StrCat("it ends at ", tail->last().value(), ", before its snapshot at ",
                                       tail->snapshot_index.value()));
  }
  if (applied >= tail->first_known &&
      numbers->applied_term() != tail->entries[applied.value() - tail->first_known.value()].term.value()) {
    return damaged(
        shard, absl::StrCat("its entry ", applied.value(), " has a different term from the one the state has applied (",
                            numbers->applied_term(), ")"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<LoadedLog> read_log(const RocksDb& rocks, const RocksStore& store) {
  const absl::StatusOr<std::set<ShardId>> logged = shards_with_logs(rocks);
  if (!logged.ok()) return logged.status();
  std::set<ShardId> shards = *logged;
  for (const ShardId shard : store.shards()) shards.insert(shard);
  LoadedLog loaded;
  for (const ShardId shard : shards) {
    const bool there = logged->contains(shard);
    if (there) {
      ReplicaImage image;
      image.shard = shard;
      LogTail& tail = loaded.tails[shard];
      if (auto status = read_numbers(rocks, image, tail); !status.ok()) return status;
      if (auto status = skip_retained(rocks, image, tail); !status.ok()) return status;
      if (auto status = read_entries(rocks, image, tail); !status.ok()) return status;
      loaded.images.push_back(std::move(image));
    }
    if (auto status = check_state(store, shard, there ? &loaded.tails.at(shard) : nullptr); !status.ok()) return status;
  }
  CHASQUI_ASSERT(loaded.images.size() == loaded.tails.size(), "every shard that was found has both");
  return loaded;
}

}  // namespace chasqui::storage
