// Applies the account part of a transaction: roles, suspension, password resets, TOTP and bots.
#pragma once

#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

// A refusal changes nothing, except that it counts a wrong TOTP code.
[[nodiscard]] Effects change_account(const ShardView& view, const log::AccountChange& change);

}  // namespace chasqui::shard
