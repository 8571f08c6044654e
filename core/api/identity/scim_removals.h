// The removals in a change of a SCIM group. They take effect whatever else the request contains, because providers do
// not retry a refused request.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/api/groups/scim_group_records.h"

namespace chasqui::api {

using ScimMemberIds = std::set<std::uint64_t>;

// Returns 0 unless `value` is a user ID.
[[nodiscard]] std::uint64_t scim_member_id(const std::string& value);
// The members of `group` whom `change` does not remove.
[[nodiscard]] ScimMemberIds kept_scim_members(const records::ScimGroup& group, const ScimGroupChange& change);

// Adds to `wanted.evicted` those users of the client whom `change` removes by ID, and who are in the conversation
// without being listed.
Task<> add_scim_evictions(Call& call, const StoredScimGroup& known, const ScimGroupChange& change,
                          records::ScimGroup& wanted);
// Waits until the conversation has followed `stored`, and fails with UNAVAILABLE if a removal may still be pending.
Task<> await_scim_removals(Call& call, const StoredScimGroup& before, const records::ScimGroup& stored);

// The Call::Recovery of a ScimGroupUpdateRequest: applies only its removals, and then fails with `failure`.
Task<> remove_despite_refusal(Call& call, client::Error failure);

}  // namespace chasqui::api
