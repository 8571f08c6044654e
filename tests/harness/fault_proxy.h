// Runs the fault-injecting proxy (proxy/main.mjs) as a child process, and controls it. It needs Node.js.
//
// One process serves any number of ports. A call that the proxy refuses, or the proxy's exit, aborts the program.
#pragma once

#include <cstdint>
#include <string>

#include "tests/harness/program.h"

namespace chasqui::e2e {

// The faults of one direction. The proxy never changes or reorders bytes, so a lost packet only delays the stream.
struct LinkFault {
  std::uint32_t delay_ms = 0;
  std::uint32_t jitter_ms = 0;  // the most that is added to the delay
  std::uint32_t lost_per_mille = 0;
  std::uint64_t bytes_per_s = 0;  // 0 is unlimited
  bool is_held = false;           // Nothing arrives, and neither side sees an error.
  bool connects_late = false;     // The target sees a connection only when its first bytes are due.
};

class FaultProxy {
 public:
  enum class Direction : std::uint8_t { Up, Down, Both };  // Up is from the client to the target.
  struct Route {
    std::uint64_t id = 0;
    std::string address;  // HOST:PORT, for the clients
  };

  FaultProxy();

  // Listens on a free port of loopback, and forwards connections to `target`, which is HOST:PORT.
  [[nodiscard]] Route open(const std::string& target);
  // Replaces the faults of open and future connections.
  void set(const Route& route, Direction direction, const LinkFault& fault);
  void reset_connections(const Route& route);

  // Totals over all routes.
  [[nodiscard]] std::uint64_t connections();
  [[nodiscard]] std::uint64_t bytes();

 private:
  std::string call(const std::string& request);

  Program program_;
};

}  // namespace chasqui::e2e
