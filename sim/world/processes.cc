#include "sim/world/processes.h"

#include <algorithm>
#include <utility>

#include "core/base/levels.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr Time stop_most = 4 * second;  // then the program ends, done or not (runtime/reactor/reactor_life.cc)
constexpr Time look_before = second;    // who could take over since then only, came too late for it

}  // namespace

// Where an item changes the program the old one runs first.
Processes::Processes(Course& course, Parts& world) : Part(course, world) {
  for (const Item& item : plan_.items) {
    if (item.kind != ItemKind::Upgrade) continue;
    const std::uint32_t process = plan_.process_of(item.subject % plan_.nodes);
    for (const auto& node : world_.nodes) {
      if (plan_.is_scenario() || plan_.process_of(node->index) == process)
        node->level = static_cast<std::uint32_t>(plan_.knobs.old_level);
    }
  }
}

bool Processes::is_up(std::uint32_t process) const {
  return std::ranges::all_of(world_.nodes.of_process(process), [](const auto& node) { return node->up(); });
}

bool Processes::is_frozen(std::uint32_t process) const {
  return std::ranges::any_of(world_.nodes.of_process(process),
                             [this](const auto& node) { return node->frozen_until > now(); });
}

// All nodes of its process go with it.
void Processes::crash(VirtualNode& node, Time down, bool silently) {
  const std::uint32_t process = plan_.process_of(node.index);
  for (const auto& each : world_.nodes.of_process(process)) {
    each->is_powered_off = silently;
    world_.nodes.crashes(*each, down);
  }
  world_.peers.process_dies(process, silently);
}

void Processes::cut_power(Time down) {
  for (const auto& each : world_.nodes) crash(*each, down, true);
}

// A frozen machine's nodes stand still together.
void Processes::pause(VirtualNode& node, const Item& item) {
  const std::uint32_t process = plan_.process_of(node.index);
  for (const auto& each : world_.nodes.of_process(process)) {
    if (!each->up()) continue;
    each->frozen_until = std::max(each->frozen_until, now() + item.length);
    if (item.size == 1 && !each->mono_stopped_at) each->mono_stopped_at = each->now(now());
    see(NodeHindered{each->index, item.length});
  }
  world_.peers.process_pauses(process);
}

// Another version of the program, if the store lets it run. Whoever goes back is told so by its start.
void Processes::change_program(VirtualNode& node, const Item& item) {
  const auto nodes = world_.nodes.of_process(plan_.process_of(node.index));
  const auto level = static_cast<std::uint32_t>(item.size);
  if (std::ranges::any_of(nodes, [level](const auto& each) { return each->store_level > level; })) return;
  crash(node, item.length, false);
  for (const auto& each : nodes) each->level = level;
}

void Processes::upgrade_refused_programs() {
  if (!plan_.is_cluster()) return;
  std::uint32_t required = levels::first;
  for (const auto& node : world_.nodes) required = std::max(required, node->store_level);
  for (const auto& node : world_.nodes) {
    if (node->level >= required || !world_.stores.has_lost_a_store(plan_.process_of(node->index))) continue;
    crash(*node, 0, false);
    for (const auto& each : world_.nodes.of_process(plan_.process_of(node->index))) each->level = required;
  }
}

void Processes::stop(VirtualNode& node, const Item& item) {
  const std::uint32_t process = plan_.process_of(node.index);
  bool has_begun = false;
  for (const auto& each : world_.nodes.of_process(process)) {
    if (!each->up() || each->is_stopping) continue;
    see(OperatorStep{each->index, "stop"});
    each->is_stopping = true;
    each->stopping_since = now();
    each->stopping_incarnation = each->incarnation;
    world_.nodes.feed(*each, Drain{});
    has_begun = true;
  }
  if (!has_begun) return;
  push(now() + stop_most - look_before, EventKind::ItemEnds, 0, number_of(item));
  push(now() + stop_most, EventKind::ItemEnds, 0, number_of(item));
}

void Processes::go_on_stopping(VirtualNode& node, Time down) {
  const std::uint32_t process = plan_.process_of(node.index);
  bool has_stopped = false;
  for (const auto& each : world_.nodes.of_process(process)) {
    if (!each->is_stopping) continue;
    if (!std::exchange(each->is_near_its_end, true)) {
      each->had_handed_over = each->up() && each->node->handed_over();
      continue;
    }
    each->is_stopping = each->is_near_its_end = false;
    if (!each->up() || each->incarnation != each->stopping_incarnation) continue;  // it was killed meanwhile
    std::uint64_t sessions = 0;
    for (const auto& connection : world_.connections) {
      if (connection != nullptr && connection->node == each->index && connection->node_open) ++sessions;
    }
    see(NodeStopped{each->index, sessions, each->had_handed_over || each->node->handed_over()});
    world_.nodes.crashes(*each, down, each->log.pending());
    has_stopped = true;
  }
  if (has_stopped) world_.peers.process_dies(process, false);
}

}  // namespace chasqui::sim
