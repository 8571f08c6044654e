// Reconciles restored shards as the processes of a parallel restore do, each with a store that has only its own shards.
#pragma once

#include <cstdint>

#include "core/restore/restore.h"
#include "sim/disk/sim_store.h"

namespace chasqui::sim {

[[nodiscard]] restore::State restorable(SimStore& store, const wire::Cells& cells);

// Fills `restored`, which is empty. `seed` decides which process has which shard, and in which order a process reads
// the updates of the others. This replaces `plan.latest` with each process's part of `latest`.
void restore_in_parallel(const SimStore& captured, const SimStore& latest, const wire::Cells& cells, restore::Plan plan,
                         std::size_t processes, std::uint64_t seed, SimStore& restored);

}  // namespace chasqui::sim
