// What the kernel counts for the server processes, summed over all of them. nullopt means that it is not available.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "bench/harness/servers.h"

namespace chasqui::bench::realistic {

// Returns a field of /proc/PID/io, such as "write_bytes:".
[[nodiscard]] std::optional<std::uint64_t> io_counter(Servers& servers, std::string_view field);

// Returns the voluntary context switches of all threads that are still running.
[[nodiscard]] std::optional<std::uint64_t> thread_sleeps(Servers& servers);

// Returns how long the threads of a process, or of all servers, have been runnable without getting a CPU.
[[nodiscard]] std::optional<double> cpu_wait_us(pid_t process);
[[nodiscard]] std::optional<double> cpu_wait_us(Servers& servers);
// Returns the CPU time that a hypervisor has withheld from this machine.
[[nodiscard]] std::optional<double> stolen_us();

// Returns the bytes that all processes have sent over loopback, including TCP/IP headers.
[[nodiscard]] std::optional<std::uint64_t> loopback_bytes();

}  // namespace chasqui::bench::realistic
