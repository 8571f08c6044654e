// Makes a store large quickly, with long messages that RocksDB cannot compress.
//
// The messages go through the running servers, so the result is ordinary data. It has far fewer rows than the same
// number of bytes in short messages would have.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "bench/harness/servers.h"

namespace chasqui::bench::soak {

// Stores at least `bytes` of text in the chats that new users have with themselves.
[[nodiscard]] absl::Status write_history(Servers& servers, std::uint64_t bytes);

}  // namespace chasqui::bench::soak
