// What the kernel counts for the server processes, summed over all of them. nullopt means that it is not available.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "bench/harness/servers.h"

namespace chasqui::bench::realistic {

// Returns a field of /proc/PID/io, such as "write_bytes:".
[[nodiscard]] std::optional<std::uint64_t> io_counter(Servers& servers, std::string_view field);

// Counts the servers' system calls while `work` runs. This needs root and a mounted tracefs; without them, `work` is
// not called. Counting makes system calls slower, so CPU time must be measured separately.
// `warm_up` runs first, to let the caller catch up after the pause for attaching the counters.
[[nodiscard]] std::optional<std::uint64_t> count_system_calls(Servers& servers, const std::function<void()>& warm_up,
                                                              const std::function<void()>& work);

// Returns the bytes that all processes have sent over loopback, including TCP/IP headers.
[[nodiscard]] std::optional<std::uint64_t> loopback_bytes();

}  // namespace chasqui::bench::realistic
