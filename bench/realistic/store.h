// A filled store that bench_realistic can reuse. Runs work on a copy, so all of them start from the same state.
//
// Its directory contains:
//   servers/  the data directories of the stopped nodes
//   devices   the group IDs, and each device's credentials and journal, so that it does not fetch its history again
//   options   the options that it was filled with; this file is written last
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "bench/harness/devices.h"
#include "bench/realistic/population.h"

namespace chasqui::bench::realistic {

// Calls `fill` if `store` is missing or empty, and then records `options` in it. Otherwise, checks that the store was
// completely filled with the same `options`.
[[nodiscard]] absl::Status fill_once(const std::string& store, const std::string& options,
                                     const std::function<absl::Status()>& fill);

// Creates the users PREFIX0, PREFIX1 and so on and their chats on running servers, and writes the file
// `folder`/devices.
[[nodiscard]] absl::Status add_population(Servers& servers, const Population& population, const std::string& prefix,
                                          const std::string& folder);

// Fills `store` through real servers if it is missing or empty. Otherwise, checks that it matches the arguments.
[[nodiscard]] absl::Status prepare_store(const std::string& store, const Population& population,
                                         const Servers::Options& options);

// Copies the nodes' data into `folder` and syncs it. `evict` drops the copy from the page cache.
// Returns the total size of the RocksDB tables in bytes.
[[nodiscard]] absl::StatusOr<std::uint64_t> copy_server_data(const std::string& store, const std::string& folder,
                                                             bool evict);

// Adds the store's devices to `devices` and returns the IDs of the groups.
[[nodiscard]] absl::StatusOr<std::vector<ConversationId>> load_devices(const std::string& store,
                                                                       const Population& population,
                                                                       const Servers& servers, Devices& devices);

}  // namespace chasqui::bench::realistic
