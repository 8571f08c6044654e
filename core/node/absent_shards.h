// The responses for a shard that does not exist (docs/decisions/0055-cells.md).
//
// After the restore of a backup that is older than a cell, devices still hold IDs of that cell. They must learn that
// these accounts and conversations are gone, because a device sends nothing until it has verified all of its
// conversations. Use these responses only after the leader of the cluster map has confirmed that the shard is absent.
#pragma once

#include "core/node/outcome.h"

namespace chasqui {

// Reads find nothing, and writes are refused permanently.
[[nodiscard]] Outcome outcome_without_shard(const client::ClientFrame& request);
[[nodiscard]] Outcome outcome_without_shard(const AskedOfShard& request);

}  // namespace chasqui
