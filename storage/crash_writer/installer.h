// Shards whose rows all name one generation, so that a test sees any mixture of an old and a new state.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "storage/node_store.h"

namespace chasqui::storage {

// Each row takes 1 kB, and cannot be compressed. Successive generations share only some of their keys.
void write_generation(RocksStore& store, ShardId shard, std::uint64_t generation, std::uint64_t rows);
[[nodiscard]] absl::Status stage_generation(Staging& staging, ShardId shard, std::uint64_t generation,
                                            std::uint64_t rows);
// Replaces the shard with what has been staged for it, and with a local row of that generation.
[[nodiscard]] absl::Status ingest_generation(Staging& staging, ShardId shard, std::uint64_t generation);

// DataLoss unless the shard consists of one whole generation.
[[nodiscard]] absl::StatusOr<std::uint64_t> generation_of(const RocksStore& store, ShardId shard);

// Installs one generation of shard 1 after another, and prints the number of each when it is durable.
int install_until_killed(const std::string& directory, std::uint64_t first_generation);

}  // namespace chasqui::storage
