// The name and the picture that a user shows: who sees them.
#pragma once

#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

inline constexpr char no_profiles_yet[] =
    "display names and pictures cannot be set until all nodes of the cluster run this version: try again after the "
    "upgrade";

// `entry`: the user's index entry of the direct conversation with the reader. A blocked reader sees only the handle.
[[nodiscard]] bool shows_profile(const state::Account& account, const state::Index& entry);

}  // namespace chasqui::shard
