// How a job adds and removes the members of a default group, or of one that follows a claim or a SCIM client.
// Repeating a call is harmless. What cannot be done is reported in the audit log.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/api/call.h"

namespace chasqui::api {

// Returns those of `accounts` who are members afterwards.
Task<std::vector<UserId>> join_automatically(Call& call, std::span<const StoredAccount> accounts, ConversationId id,
                                             const char* reason);

// Returns whether the user is out of the group afterwards. If no person can inherit an owner's group, `last_heir`
// does, and is added to the group for that.
Task<bool> leave_automatically(Call& call, const StoredAccount& account, ConversationId id, const char* reason,
                               UserId last_heir = {});

}  // namespace chasqui::api
