// The resources that this process may use, and the default sizes that follow from them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/base/ids.h"
#include "runtime/config/config.h"

namespace chasqui {

// UINT64_MAX means unlimited or unknown.
struct Machine {
  std::uint64_t cores = UINT64_MAX;
  std::uint64_t memory_bytes = UINT64_MAX;
  std::uint64_t disk_bytes = UINT64_MAX;  // the size of the data directory's file system
};

// Respects the CPU affinity and cgroup limits. `data_dir` need not exist yet.
[[nodiscard]] Machine inspect_machine(const std::string& data_dir);

// Returns the contents of a file, or an empty string if it cannot be read.
using ReadSystemFile = std::function<std::string(const std::string& path)>;
// Lowers `machine` to the tightest limits of the process's cgroups (v1 and v2) and their visible ancestors.
// A fractional CPU quota is rounded up.
[[nodiscard]] Machine apply_cgroup_limits(Machine machine, const ReadSystemFile& read);

// The number of core nodes for a new data directory: cluster.nodes_per_process, or else three quarters of the cores.
//
// A standalone server gets no more than its shards, memory and disk can carry. A static cluster ignores `machine` and
// uses only the hardware's cores, because all founders, of any version, must arrive at the same number.
[[nodiscard]] std::uint64_t nodes_for(const Config& config, const Machine& machine, ShardCount shards);

// The size of all block caches together: storage.block_cache_bytes, or else a quarter of the memory.
[[nodiscard]] std::uint64_t block_cache_bytes_for(const Config& config, const Machine& machine);

}  // namespace chasqui
