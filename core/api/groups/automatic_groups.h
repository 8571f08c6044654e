// What a registration or a login does about default groups and groups that follow a claim.
#pragma once

#include <cstdint>
#include <string>

#include "core/api/call.h"
#include "proto/api.pb.h"

namespace chasqui::api {

[[nodiscard]] std::uint64_t claim_value_hash(const std::string& value);

// Durably asks the user's job to follow the groups in `claims`. Does nothing if the provider has not stated them.
Task<> queue_claimed_groups(Call& call, const StoredAccount& account, const ExternalResponse& claims);

// Waits for about a second at most until the user has joined the groups, so that a first login usually shows them.
// It never fails the call.
Task<> await_automatic_groups(Call& call, UserId user);

}  // namespace chasqui::api
