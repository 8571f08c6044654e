// How the work of multi-threaded servers is divided among their reactor threads.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bench/harness/servers.h"

namespace chasqui::bench {

// Each result has one value per thread, ordered by process and then by core node.
class ReactorThreads {
 public:
  // The servers must be idle, because a reactor thread is recognized by waiting in epoll.
  ReactorThreads(Servers& servers, std::uint64_t threads_per_process);

  // Returns the CPU time so far, or nothing if the kernel does not expose it.
  [[nodiscard]] std::vector<double> cpu_us() const;
  // Returns a Prometheus metric whose only label is the core node, or nothing if the servers lack it.
  [[nodiscard]] std::vector<double> metric(const std::string& name) const;

 private:
  Servers& servers_;
  std::vector<std::string> schedstat_paths_;
};

}  // namespace chasqui::bench
