// How one process acquires its cluster's identity.
//
// The member with the lowest number generates the ID once every other member has reported that it has none. All others
// adopt it from a connected peer. This needs no log entry, so it also works before an upgrade is finalized, and an
// older version that runs in between just ignores it.
//
// The driver must store identity() durably before it shows it to a peer or to any storage.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/identity/identity.h"

namespace chasqui::identity {

// A data directory at the start of a process.
struct Start {
  ProcessId process;
  std::string store;               // the ID of its first store
  std::optional<Identity> stored;  // nullopt if it has none, or if all of its stores are new
  HistoryEpoch epoch;              // the highest in its stores; 0 if they have no data
  bool has_run_older_version = false;
};

// Returns FailedPrecondition if the data directory with `stored` has been part of a cluster as another process.
[[nodiscard]] absl::Status check_process(const Identity& stored, ProcessId configured);

class Agreement {
 public:
  explicit Agreement(const Start& start);

  [[nodiscard]] const Identity& identity() const { return identity_; }
  // False while the process has new stores that no peer has accepted. It must not use any shared storage then.
  [[nodiscard]] bool is_admitted() const;

  // Call it when both sides have accepted a link, and when the peer reports a change on it.
  void hear(ProcessId peer, const std::string& peer_store, const Identity& theirs);
  // Whether this process is the one to generate the ID, and should therefore connect to all `others`.
  [[nodiscard]] bool is_gathering(const std::set<ProcessId>& others) const;
  // Takes `random` as the ID if this process has gathered all reports.
  void generate_if_due(const std::set<ProcessId>& others, const std::string& random);

  void check_invariants() const;

 private:
  void note_store(ProcessId process, const std::string& store);

  ProcessId process_;
  Identity identity_;
  std::set<ProcessId> without_id_;  // members that have reported so in this run
};

}  // namespace chasqui::identity
