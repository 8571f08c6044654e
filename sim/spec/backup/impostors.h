// Servers that must not write to a destination, because it is not theirs to continue.
#pragma once

#include "sim/spec/backup/cluster.h"

namespace chasqui::sim::spec::archive {

// Starts one such server on a copy of a healthy cluster, and requires that it refuses the destination.
void check_impostor(Cluster copy, Dice& dice);

}  // namespace chasqui::sim::spec::archive
