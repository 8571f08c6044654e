// Checks what the operator claims when a recovery or a restore replaces a cluster: that its other nodes are stopped,
// and that nobody else has replaced it. It gathers the evidence for core/backup/succession.h.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/backup/succession.h"
#include "core/identity/identity.h"
#include "runtime/commands/job.h"
#include "runtime/config/cluster_plan.h"

namespace chasqui::restore {

class Takeover {
 public:
  struct Plan {
    std::optional<backup::Repository> root;  // the destination to which the old cluster writes
    std::string history;
    identity::Identity ancestor;
    std::set<std::uint64_t> kept_nodes;
    std::vector<PeerProcess> discarded = {};  // as far as their addresses are known
    bool is_recovery = false;
    bool is_restored_cluster = false;     // a restore of several nodes
    std::set<std::string> attempts = {};  // of a recovery: the IDs of its unfinished attempts
    // Those attempts can no longer finish, because their survivors meet in the same exchange.
    bool replaces_attempts = false;
  };

  Takeover(Job& job, Plan plan);

  // These two return FailedPrecondition unless the command has the override. The first waits until the leases of dead
  // nodes have expired, except in a dry run.
  [[nodiscard]] absl::Status check_others_are_stopped();
  [[nodiscard]] absl::Status check_is_only_successor() const;

  // Records this successor in the backup, and checks again. Of concurrent commands, at most one succeeds.
  [[nodiscard]] absl::Status announce();
  // Call it on each survivor of a recovery before the announcement.
  [[nodiscard]] static absl::Status note_attempt(const std::string& survivor, const std::string& id);
  [[nodiscard]] static std::string read_attempt(const std::string& survivor);  // "" if there is none
  // Call it once the data directories are complete. Until then, the same survivors can repeat the command.
  static void forget_attempt(const std::vector<std::string>& survivors);

 private:
  [[nodiscard]] absl::Status refuse_running(const std::vector<std::uint64_t>& nodes, const char* evidence) const;
  [[nodiscard]] absl::StatusOr<std::string> find_rival() const;  // "" if there is none
  [[nodiscard]] std::string folder() const { return backup::successors_folder(plan_.history); }

  Job& job_;
  Plan plan_;
  backup::format::Successor own_;
  backup::WriterWatch writers_;
};

// Returns the destination if it has this history of `owner`. It gives up after ten seconds, even on a hung mount.
[[nodiscard]] absl::StatusOr<backup::Repository> probe_destination(const backup::Location& location,
                                                                   const std::string& history,
                                                                   const identity::Identity& owner);

}  // namespace chasqui::restore
