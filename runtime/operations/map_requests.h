// Requests to change the cluster map, for both an operator's commands and a process's own needs: admitting a node and
// publishing its address. Call these functions on the first node's thread.
//
// A status of Aborted means that the same request may succeed in a moment. Any other refusal is final.
#pragma once

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "core/io.h"
#include "proto/peer.pb.h"
#include "runtime/operations/local_nodes.h"

namespace chasqui {

// Returns OK, Aborted or FailedPrecondition.
[[nodiscard]] absl::Status map_answer_status(const MapAnswer& answer);

// Applies `wish` to a copy of this process's map. If `changes` is not null, it is set to whether the copy has changed.
[[nodiscard]] absl::Status try_map_change(const LocalNodes& nodes, const peer::MapWish& wish, bool* changes = nullptr);

// Sends `wish` to the leader of the map. It succeeds only once `shows` finds the change in this process's map, so that
// the operator's next command sees it.
void request_map_change(const LocalNodes& nodes, const peer::MapWish& wish, std::function<bool()> shows,
                        std::function<void(absl::Status)> done);

// Checks the peer address, the zone and the region of a node. `is_plain`: the cluster does not use TLS between its
// nodes.
[[nodiscard]] absl::Status check_peer_place(const std::string& address, const std::string& zone,
                                            const std::string& region, bool is_plain);

// The form in which the map stores the secret of a join token.
[[nodiscard]] std::string join_secret_hash(const std::string& secret);

}  // namespace chasqui
