// Lets the nodes of a restore find each other without a list of peers, for a cluster that uses join tokens.
//
// Each node publishes its address and the hash of its key in the exchange. Once all have confirmed the same list, that
// list numbers them, and its hash becomes the cluster's ID. Nodes with different lists therefore never work together.
#pragma once

#include <string>
#include <vector>

#include "proto/peer.pb.h"
#include "runtime/commands/job.h"

namespace chasqui::restore {

inline constexpr char roster_folder[] = "restore-nodes";

// Checks --address, --zone and --region.
[[nodiscard]] absl::Status check_own_place(const Arguments& args, const Config& config);

// Creates this node's key in its data directory, and waits for all nodes. Returns them in the order of their numbers,
// and changes `config` as if it had listed them.
[[nodiscard]] absl::StatusOr<std::vector<peer::Join>> gather_roster(Job& job, const wire::Cells& cells, Config& config);

}  // namespace chasqui::restore
