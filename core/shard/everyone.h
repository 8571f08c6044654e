// The rules of @everyone (docs/decisions/0044-everyone-is-counted-for-each-member.md). They never refuse a message:
// if its mention is not allowed, the message is stored without it. `level` is the shard's feature level.
#pragma once

#include <cstdint>

#include "proto/log.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

// Whether `command` mentions all members of `group` if it is accepted.
[[nodiscard]] bool mentions_everyone(std::uint32_t level, const state::Group& group, const log::Send& command);

// Stores the role that `command` sets, if any. The caller has accepted its `set_permissions` change.
void set_everyone_role(std::uint32_t level, const log::Send& command, state::Group& group);

}  // namespace chasqui::shard
