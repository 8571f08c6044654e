#include "sim/world.h"

#include <utility>

#include "sim/world/parts.h"

namespace chasqui::sim {

Time settle_bound_of(const Plan& plan) {
  // Shards go on moving: a machine that has vanished is waited for, then each may have to move twice.
  // Above 100 nodes, each step of a move also waits for the pause between two maps (core/node/cluster/node_stores.cc).
  const Time pauses = plan.nodes > 100 ? Time{plan.nodes} * 60 * millisecond : 0;
  const Time moves =
      static_cast<Time>(plan.limits.gone_after_ms) * millisecond * 5 / 4 + Time{plan.shards} * 4 * second + pauses;
  return 35 * second + (plan.changes() ? moves : 0) + static_cast<Time>(plan.knobs.retry_cap_ms) * millisecond +
         (plan.knobs.thin_ppm > 0 ? 60 * second : 0);
}

Lie lie_named(std::string_view word) {
#define CHASQUI_SIM_LIE(name, lie_word, meaning) \
  if (word == lie_word) return Lie::name;
  CHASQUI_SIM_LIES(CHASQUI_SIM_LIE)
#undef CHASQUI_SIM_LIE
  return Lie::None;
}

World::World(Plan plan, WorldOptions options)
    : course_(std::make_unique<Course>(std::move(plan), std::move(options))),
      parts_(std::make_unique<Parts>(*course_)) {}

World::~World() = default;

Report World::run() {
  Course& course = *course_;
  Parts& world = *parts_;
  const Plan& plan = course.plan();
  world.rare_branches.begin();
  for (const auto& node : world.nodes) world.nodes.rises(*node);
  for (const auto& device : world.devices) {
    const std::uint64_t bits = course.noise(Concern::Connect, device->index, 0);
    const std::uint64_t sign_up_ms = device->person < 2 ? 0
                                                        : below(course.noise(Concern::Operators, device->person + 1, 0),
                                                                plan.knobs.sign_up_s * 1'000 + 1);
    const Time cells_added = plan.is_scenario() && !plan.regions.empty() ? 8 * second : 0;
    world.logins.set_call(*device, cells_added + static_cast<Time>(below(bits, 100) + sign_up_ms) * millisecond);
  }
  for (const auto& hostile : world.hostiles) world.logins.set_call(hostile->device, 200 * millisecond);
  for (std::size_t i = 0; i < plan.items.size(); ++i) {
    if (plan.items[i].mark.empty()) {
      course.push(plan.items[i].at, EventKind::ItemStarts, 0, i);
    } else {
      world.rare_branches.aim(i);
    }
  }
  course.push(Time{plan.seconds} * second, EventKind::Heal, 0, 0);

  while (!course.is_over() && course.events() < course.options().events_max && course.now() < course.options().until) {
    const std::optional<Event> event = course.next();
    if (!event) break;
    world.happens(*event);
    world.traffic.count_each_minute();
    world.recovery_points.sample();
    world.survey.sample();
    world.outcomes.sample();
    if (course.healed() && world.outcomes.majority_loss().at != 0) course.end(Ending::Stopped);  // It cannot settle.
  }
  world.traffic.count();

  Report report = course.report();
  report.steps = world.nodes.steps();
  report.crashes = world.nodes.killed();
  report.breaks = world.connections.breaks() + world.peers.breaks();
  report.members = world.operators.members();
  report.cells = world.operators.cells().all().size();
  report.fatal_pairs = world.operators.fatal_pairs();
  report.marks = world.rare_branches.reached();
  report.items = world.outcomes.all();
  for (const auto& node : world.nodes) {
    if (node->refused) report.lost_nodes[node->index] = node->salvageable();
  }
  report.majority_loss = world.outcomes.majority_loss();
  return report;
}

}  // namespace chasqui::sim
