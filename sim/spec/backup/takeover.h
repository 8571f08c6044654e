// What a recovery learns from the backup about the nodes that it would discard (core/backup/succession.h).
#pragma once

#include "sim/spec/backup/cluster.h"

namespace chasqui::sim::spec::archive {

// Lets some processes of a copy of a healthy cluster die, and requires that a watch of their heads names exactly the
// others as running, after two archive intervals.
void check_takeover(Cluster copy, Dice dice);

}  // namespace chasqui::sim::spec::archive
