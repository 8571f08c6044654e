// A server of another cluster in the devices' list of URLs, such as a node that has lost its disk and runs as a new
// server (knob `foreign_ppm`). It knows no login. A device that believes it ends its session, which violates I23.
#pragma once

#include <cstdint>
#include <string>

#include "core/client/login_refusals.h"
#include "sim/connection.h"
#include "sim/plan/plan.h"

namespace chasqui::sim {

// Whether a connection that begins at `now` goes to that server. `bits` are random.
[[nodiscard]] bool reaches_foreign_server(const Plan& plan, Time now, std::uint64_t bits);

// The connection's entry in the device's list, which has up to five URLs of its cluster and then the foreign server.
// Once the faults have healed, the list has one load balancer, because a URL that stays dead prolongs a device's doubt.
[[nodiscard]] client::ListedServer listed_server(const Plan& plan, const Connection& connection, bool is_healed);

// Returns the ServerMessage that refuses the Hello in a ClientMessage, or "" if it has none.
[[nodiscard]] std::string foreign_response(const std::string& request);

}  // namespace chasqui::sim
