// Counts the system calls of the server processes by name, with a BPF program on the raw tracepoint sys_enter.
//
// It needs Linux 5.8 with system call tracepoints, and root or the capabilities CAP_BPF and CAP_PERFMON. It needs no
// mounted file system. The servers never stop for it, so it can run in the measured period. The kernel detaches the
// program when the object is destroyed or this process exits.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "bench/harness/servers.h"

namespace chasqui::bench::realistic {

class SystemCalls {
 public:
  using Counts = std::map<std::string, std::uint64_t>;  // an uncommon call is named by its number, as in "syscall_99"

  // Starts counting for all threads of the running servers. The error names the step that the kernel refused.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<SystemCalls>> attach(Servers& servers);
  ~SystemCalls();
  SystemCalls(const SystemCalls&) = delete;
  SystemCalls& operator=(const SystemCalls&) = delete;

  // Returns the calls since attach().
  [[nodiscard]] absl::StatusOr<Counts> read() const;

 private:
  SystemCalls() = default;

  int counters_ = -1;  // an array, indexed by the number of the call
  int program_ = -1;
  int attachment_ = -1;
};

}  // namespace chasqui::bench::realistic
