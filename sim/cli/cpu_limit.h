// How much CPU a run may use. Not how long it may take: on a busy machine that would say nothing about the seed.
#pragma once

#include <sys/time.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Of one seed. A step that never ends can be seen from outside only.
constexpr unsigned seed_cpu_seconds_max = 120;

// An hour of nine nodes takes minutes: a second more for each minute of each node.
inline unsigned cpu_seconds_max(const Plan& plan) {
  return seed_cpu_seconds_max + std::max(plan.seconds / 60, 1U) * plan.nodes;
}

// From now on, of this process.
inline void limit_cpu(unsigned seconds) {
  struct itimerval timer{};
  timer.it_value.tv_sec = seconds;
  ::setitimer(ITIMER_PROF, &timer, nullptr);
}

// `status`, as of waitpid.
inline bool ended_by_cpu_limit(int status) {
  return WIFSIGNALED(status) && WTERMSIG(status) == SIGPROF;
}

}  // namespace chasqui::sim
