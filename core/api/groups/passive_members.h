// How a change to an account reaches the flags of a group (core/shard/passive_members.h).
#pragma once

#include "core/api/call.h"

namespace chasqui::api {

// Makes the group's shard check all members again. Call it after the change to the account has committed.
Task<> request_passive_check(Call& call, ConversationId group);

}  // namespace chasqui::api
