// Copies a store at the cost of hard links, so that an offline command can change the copy and keep the original.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "storage/node_store.h"

namespace chasqui::storage {

// Creates `directory`, on the same file system, as a store with a new ID and the same rows and logs. Nothing may have
// written to `store` since it was opened.
[[nodiscard]] absl::Status clone_store(const NodeStore& store, const std::string& directory);

// Removes all rows of the shard, but not its log. That is durable only after the next flush.
[[nodiscard]] absl::Status erase_shard_rows(NodeStore& store, ShardId shard);

}  // namespace chasqui::storage
