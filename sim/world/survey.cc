#include "sim/world/survey.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr std::uint32_t strangers_nodes_max = 64;  // All pairs are compared.
constexpr Time survey_interval = 250 * millisecond;
constexpr std::int64_t clock_error_ms_max = 4'000;  // Two such clocks still agree (consensus.md, R7).
constexpr Time backlog_max = 200 * millisecond;     // of inputs that wait for the CPU

}  // namespace

void Survey::sample() {
  if (now() < next_at_) return;
  next_at_ = now() + survey_interval;
  Conditions conditions;
  conditions.is_distant.resize(plan_.nodes);
  for (const auto& node : world_.nodes) {
    conditions.works.push_back(works(*node));
    const bool is_member = !plan_.is_cluster() || world_.operators.is_member(node->index);
    conditions.has_absent_member = conditions.has_absent_member || (is_member && !conditions.works.back());
    if (!node->up()) continue;
    if (conditions.works.back()) add_delays(*node, conditions);
    conditions.has_old_program = conditions.has_old_program || node->level < levels::newest;
    if (conditions.exception.empty()) conditions.exception = exception_at(*node);
  }
  if (plan_.is_cluster() && plan_.nodes <= strangers_nodes_max) add_strangers(conditions);
  if (conditions.exception.empty() && world_.peers.has_undetected_failure())
    conditions.exception = "a link has failed, and an end has not timed out yet";
  if (conditions == conditions_) return;
  conditions_ = std::move(conditions);
  if (tracing()) {
    trace(absl::StrCat("conditions: ", std::ranges::count(conditions_.works, true), " nodes work, sync ",
                       conditions_.sync / millisecond, " ms, hop ", conditions_.hop / millisecond, " ms, stall ",
                       conditions_.stall / millisecond, " ms ", std::string(conditions_.exception)));
  }
  see(ConditionsChanged{0, &conditions_});
}

bool Survey::works(const VirtualNode& node) const {
  const std::uint32_t process = plan_.process_of(node.index);
  if (!node.up() || node.is_stopping || world_.processes.is_frozen(process) || node.stuck_until > now()) return false;
  if (world_.repairs.has_corrupt_disk(node)) return false;
  if (!plan_.is_cluster()) return true;
  return world_.operators.is_member(node.index) &&
         !world_.stores.awaits_replacement(node.index, world_.operators.map());
}

void Survey::add_strangers(Conditions& conditions) const {
  for (std::uint32_t one = 0; one < plan_.nodes; ++one) {
    for (std::uint32_t other = 0; other < one && conditions.works[one]; ++other) {
      const std::pair processes(plan_.process_of(other), plan_.process_of(one));
      // A node with a new disk can start an older program than the others still accept.
      const bool is_too_old = world_.nodes[one]->level < world_.nodes[other]->links_level ||
                              world_.nodes[other]->level < world_.nodes[one]->links_level;
      if (conditions.works[other] && processes.first != processes.second &&
          (is_too_old || !world_.stores.know_each_other(processes.first, processes.second)))
        conditions.strangers.insert(processes);
    }
  }
  // A member that can authenticate none of the others cannot learn the current map, and counts as absent.
  std::set<std::uint32_t> working;
  for (std::uint32_t node = 0; node < plan_.nodes; ++node) {
    if (conditions.works[node]) working.insert(plan_.process_of(node));
  }
  for (const std::uint32_t process : working) {
    const auto is_stranger = [&](std::uint32_t other) {
      return other == process || conditions.strangers.contains(std::minmax(process, other));
    };
    if (working.size() > 1 && std::ranges::all_of(working, is_stranger)) conditions.has_absent_member = true;
  }
}

Time Survey::usual_hop() const {
  if (!plan_.is_cluster()) return 0;
  const std::uint64_t near_us = std::max(plan_.knobs.peer_us, plan_.zones.empty() ? 0 : plan_.knobs.zone_us);
  const Time between_regions = plan_.regions.empty() ? 0 : Time{std::ranges::max(plan_.region_delays_ms)} * millisecond;
  return 2 * static_cast<Time>(near_us) * microsecond + between_regions;
}

Time Survey::step_cost(const VirtualNode& node) const {
  const std::uint64_t factor = node.cpu_slow_until > now() ? node.cpu_factor : 1;
  return static_cast<Time>(plan_.knobs.step_cost_us_max * factor) * microsecond;
}

void Survey::add_delays(const VirtualNode& node, Conditions& conditions) const {
  const auto rounding = static_cast<Time>(plan_.knobs.round_ns);
  const Time slowness = node.slowness.until > now() ? node.slowness.delay : 0;
  const auto of = [&](NodeResource resource) { return node.slowness.resource() == resource ? slowness : 0; };
  const std::uint64_t sync_us = 4 * plan_.knobs.sync_us * (node.slow_until > now() ? node.slow_factor : 1);
  const Time stalls = node.slowness.kind == Slowness::Kind::IntermittentDisk ? 2 : 1;
  conditions.sync =
      std::max(conditions.sync, static_cast<Time>(sync_us) * microsecond + stalls * of(NodeResource::Disk) + rounding);
  // Both ends of a link may be slow.
  const Time hop = usual_hop() + 2 * of(NodeResource::Network) + rounding;
  conditions.hop = std::max(conditions.hop, hop);
  const Time wake = static_cast<Time>(plan_.knobs.wake_late_us_max) * microsecond;
  conditions.stall = std::max(conditions.stall, of(NodeResource::Cpu) + step_cost(node) + wake + rounding);
  const Time election_timeout = static_cast<Time>(plan_.limits.election_timeout_ms) * millisecond;
  conditions.is_distant[node.index] = of(NodeResource::Network) > 0 && 2 * hop >= election_timeout;
  conditions.is_slowed = conditions.is_slowed || slowness > 0 || node.slow_until > now() || node.cpu_slow_until > now();
}

std::string_view Survey::exception_at(const VirtualNode& node) const {
  const std::int64_t clock_error_ms = node.now(now()).wall.ms - wall_at_start_ms - now() / millisecond;
  if (plan_.is_cluster() && std::abs(clock_error_ms) > clock_error_ms_max) return "a clock is wrong";
  if (std::max(node.full_until, node.behind_until) > now()) return "a disk is full, or its store is behind";
  if (world_.late_scans.has_stuck_prefetches(node)) return "a disk does not respond to reads";
  const Time work = static_cast<Time>(node.inbox.size()) * step_cost(node) / 2;  // A step costs half of it on average.
  const bool is_overloaded = node.slowness.time_for(work, now()) > backlog_max;
  return is_overloaded && node.frozen_until <= now() ? "the load exceeds a CPU's capacity" : "";
}

}  // namespace chasqui::sim
