// The stores of a data directory, one for each core node: store/, store-2/, store-3/ and so on.
// A caller that changes them must hold the data directory's lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "storage/format.h"

namespace chasqui {

// A data directory with this file is being rebuilt by an offline command. The file says what to do.
inline constexpr char incomplete_file[] = "INCOMPLETE";
// Returns FailedPrecondition with the file's advice if the file exists.
[[nodiscard]] absl::Status check_not_incomplete(const std::string& data_dir);

// A data directory with this file has not been used since a parallel restore (runtime/commands/finished_restore.h).
inline constexpr char restored_file[] = "RESTORED";
// A data directory with this file was restored with --rehearsal (Config::is_rehearsal).
inline constexpr char rehearsal_file[] = "REHEARSAL";

// The directory of the store of the core node at `place` in its process.
[[nodiscard]] std::string store_directory_in(const std::string& data_dir, std::size_t place);

// The FORMAT of the first store, quarantined or not, that has ever been opened. nullopt if the data directory is new.
// If stores exist but none has a readable FORMAT, returns the first one's error.
[[nodiscard]] absl::StatusOr<std::optional<storage::Format>> find_stored_format(const std::string& data_dir);

// Writes `format`, with a new store ID each, to the stores of a new data directory. Because this precedes the opening
// of any store, an interrupted first start can be told from a lost store.
[[nodiscard]] absl::Status create_stores(const std::string& data_dir, std::uint64_t count, storage::Format format);

// Returns DataLoss if a store is missing. A server without replicas must not replace it with an empty one.
[[nodiscard]] absl::Status check_stores_exist(const std::string& data_dir, std::uint64_t count);

// A node of a static cluster that starts on an empty disk without node.shards cannot know whether its cluster is new.
// It uses the default count, and the file store/PROVISIONAL marks its stores until it first links to a peer. Until then
// they hold no votes or data that anyone depends on, so the node may recreate them with a peer's count.
namespace provisional {

[[nodiscard]] absl::Status mark(const std::string& data_dir);
[[nodiscard]] bool is_marked(const std::string& data_dir);
// Removes the mark durably. This must succeed before a peer link is accepted.
[[nodiscard]] absl::Status confirm(const std::string& data_dir);

// Records the cluster's count in the mark. The process must then restart without accepting a link.
[[nodiscard]] absl::Status record_shards(const std::string& data_dir, ShardCount shards);
// If a count is recorded, erases the stores but not the mark, and returns the count.
[[nodiscard]] absl::StatusOr<std::optional<ShardCount>> erase_if_superseded(const std::string& data_dir);

}  // namespace provisional
}  // namespace chasqui
