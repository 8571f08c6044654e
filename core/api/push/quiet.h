// Whether a user's do-not-disturb or quiet hours apply. Everything that alerts from the server must ask this.
#pragma once

#include <cstdint>
#include <vector>

#include "core/api/call.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::api {

[[nodiscard]] client::Quiet quiet_of(const state::Account& account);

// Returns one result for each time. It asks the node's owner for the zone's offsets only if there are quiet hours, and
// never fails: if this node does not know the zone, the stored offset applies.
Task<std::vector<bool>> quiet_at(Call& call, const client::Quiet& quiet, const std::vector<std::int64_t>& times_ms);
Task<bool> is_quiet_now(Call& call, const client::Quiet& quiet);

}  // namespace chasqui::api
