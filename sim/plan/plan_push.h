// Adds push subscriptions and changes of chat settings to a quarter of the plans with one server or one cluster.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

// `may_aim`: crashes may be triggered by coverage points.
void draw_push(Plan& plan, bool may_aim);

}  // namespace chasqui::sim
