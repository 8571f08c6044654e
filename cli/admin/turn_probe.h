// Allocates a relay at a TURN server and releases it. It sends no data through the relay.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "cli/admin/stun.h"
#include "core/base/now.h"
#include "net/turn_url.h"

namespace chasqui::cli {

struct TurnAllocation {
  std::string server_address;   // at which the server was reached
  std::string relayed_address;  // to which the other side of a call would send
};

// Fails with Unauthenticated if the server rejects the credentials, with FailedPrecondition for its other refusals, and
// with Unavailable if it cannot be reached. `ca_file` may be empty.
[[nodiscard]] absl::StatusOr<TurnAllocation> probe_turn(const net::TurnUrl& url, stun::Credentials credentials,
                                                        const std::string& ca_file, Duration timeout);

}  // namespace chasqui::cli
