// Lets the processes acquire their cluster's identity as the runtime does (core/identity/agreement.h), and confronts
// them and their backup with a stranger that has the same configuration.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/backup/settings.h"
#include "core/identity/agreement.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Identities : public Part {
 public:
  using Part::Part;

  void started(const VirtualNode& node);
  void link_changed(std::uint32_t process, std::uint32_t peer, bool is_open);
  [[nodiscard]] std::optional<identity::Identity> for_storage(std::uint32_t process);
  // Runs that round once more as a node of another cluster, which must not write to the destination.
  void intrude(backup::Settings settings, backup::RoundRequest request, Now time);
  // Empty unless a process lacks the ID although all members are connected and run the newest version.
  [[nodiscard]] std::string unsettled();

 private:
  struct Process {
    std::optional<identity::Agreement> agreement;  // its identity is on the disk
    bool is_current = false;                       // it runs a version with identities
    bool has_run_older_version = false;
    std::string store;
    std::set<std::uint32_t> links;
  };

  [[nodiscard]] static identity::Identity stranger_identity();
  [[nodiscard]] const identity::Identity& shown_by(std::uint32_t process);
  [[nodiscard]] std::set<ProcessId> members_beside(std::uint32_t process) const;
  [[nodiscard]] bool can_connect(std::uint32_t process, std::uint32_t peer) const;
  void hear(std::uint32_t process, std::uint32_t peer);
  void gather(std::uint32_t process);
  void spread(std::uint32_t process);

  std::map<std::uint32_t, Process> processes_;
  const identity::Identity stranger_ = stranger_identity();
  const identity::Identity of_older_version_ = identity::parse_from_peer("").value_or(identity::Identity());
  std::uint64_t generated_ = 0;
};

}  // namespace chasqui::sim
