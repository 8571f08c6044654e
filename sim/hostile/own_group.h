// A hostile user creates a group with honest members and then sends valid, invalid and forged requests to it. As the
// owner, the user passes the permission checks that stop most requests of group_tricks.h.
#pragma once

#include "proto/client.pb.h"
#include "sim/draw.h"
#include "sim/hostile/hostile.h"

namespace chasqui::sim {

// Generates one request. A payload that the gateway must refuse is recorded in `scene.defects`.
void fill_own_group_send(const HostileSession& session, Scene& scene, Dice& dice, client::Send& send);

}  // namespace chasqui::sim
