// The log as it is found at start: everything that a replica needs is read and checked before it is used (R2 to R4).
// Entries that are only retained for other replicas are skipped, and are checked when they are sent.
//
// Refused with DataLoss, never repaired: a row with a wrong checksum; a gap; an entry whose predecessor is not the one
// it was written behind; a log that ends before the state that it made, begins after it, or holds another term there.
#pragma once

#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "core/log_image.h"
#include "storage/log.h"
#include "storage/rocks_store.h"

namespace chasqui::storage {

struct LoadedLog {
  std::vector<ReplicaImage> images;  // by shard, ascending; those that have ever lived in this store
  std::map<ShardId, LogTail> tails;
};

// Shards at or above `shards` are damage too.
[[nodiscard]] absl::StatusOr<LoadedLog> read_log(const RocksDb& rocks, const RocksStore& store);

}  // namespace chasqui::storage
