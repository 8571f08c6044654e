// What operators do to the set of nodes, in plans that ask for it (`--changing`).
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Last of the faults: it takes out the faults that, with these, would be beyond the promise.
void draw_changes(Plan& plan, bool may_aim);

}  // namespace chasqui::sim
