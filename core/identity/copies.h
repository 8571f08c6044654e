// Detects that two copies of one data directory are running. They have the same identity, so only their being alive at
// the same time tells them from a restart.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/process_numbers.h"

namespace chasqui::identity {

enum class Presence : std::uint8_t {
  Alone,
  Unknown,    // the earlier process may have ended: ask again later
  Duplicate,  // it has certainly run at the same time
};

// The runs of this process's peers. A run is a random number for each start of a process; older versions send 0.
class PeerRuns {
 public:
  static constexpr std::size_t remembered_max = 8;  // for each peer

  struct Link {
    bool is_open = false;      // to the run that connected last
    std::uint64_t echoed = 0;  // the last challenge that the link has answered
  };
  // Judges a run that wants to connect. After Unknown, send the run's number as a challenge on the open link. A
  // response proves, without any clock, that the connected process has outlived the start of the other one.
  [[nodiscard]] Presence judge(ProcessId peer, std::uint64_t run, Link link) const;
  void connected(ProcessId peer, std::uint64_t run);

 private:
  std::map<ProcessId, std::deque<std::uint64_t>> runs_;  // newest first
};

// What another process with this node's number has written to shared storage, and renews while it runs.
struct Lease {
  std::int64_t renewed_ms = 0;  // by its clock
  Duration length;
};

// Tells this data directory's leases from those of a copy.
struct Seat {
  std::uint64_t current = 0;  // differs between copies of the directory, and after each boot of the machine
  // The process that last stopped cleanly here. Its leases are void, so a reboot needs no wait.
  std::uint64_t released = 0;
  std::int64_t released_ms = 0;

  // `written_ms` is the latest time that this process has put into a lease, or 0. A later lease with its seat is from a
  // copy of the running process, such as a snapshot of a virtual machine with its memory.
  [[nodiscard]] bool is_foreign(std::uint64_t seat, std::int64_t renewed_ms, std::int64_t written_ms) const {
    if (seat == released && renewed_ms <= released_ms) return false;
    return seat != current || (written_ms != 0 && renewed_ms > written_ms);
  }
};

class LeaseWatch {
 public:
  // Duplicate is final. A lease counts for at most its length after it was first seen, even if a clock is wrong.
  [[nodiscard]] Presence observe(Now now, std::optional<Lease> foreign);

 private:
  std::optional<std::int64_t> newest_ms_;
  MonoTime seen_;  // when `newest_ms_` last changed
  int renewals_ = 0;
};

}  // namespace chasqui::identity
