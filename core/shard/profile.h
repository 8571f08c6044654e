// The name and the picture that a user shows: who sees them.
#pragma once

#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

inline constexpr char no_profiles_yet[] =
    "display names and pictures cannot be set until all nodes of the cluster run this version: try again after the "
    "upgrade";

// `gate`: the user's, towards who asks. Whom the user has blocked sees the handle alone.
[[nodiscard]] bool shows_profile(const state::Account& account, client::Gate gate);

}  // namespace chasqui::shard
