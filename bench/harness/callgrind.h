// Counts the instructions and allocations of servers with Callgrind. Unlike CPU time, these counts hardly depend on
// what else the machine does. They exclude the kernel's work.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "bench/harness/servers.h"

namespace chasqui::bench::callgrind {

struct Counts {
  std::uint64_t instructions = 0;
  std::uint64_t allocations = 0;
};

// Returns the command that runs a server under Callgrind. `folder` is the parent of its data directory.
[[nodiscard]] std::vector<std::string> wrapper(const std::string& folder);

// These need Servers::Options::uses_callgrind. After instrument(), the servers are much slower. They also
// translate all their code again, so warm them up before reset().
[[nodiscard]] absl::Status instrument(Servers& servers, bool on);
[[nodiscard]] absl::Status reset(Servers& servers);
// Returns the counts since reset(). Call it once. If `profile` is not empty, the first server's profile is copied
// there.
[[nodiscard]] absl::StatusOr<Counts> collect(Servers& servers, const std::string& profile);

}  // namespace chasqui::bench::callgrind
