// The CPU priority of background work.
#pragma once

#include <sched.h>

namespace chasqui {

// Makes the calling thread, and threads that it starts, yield to every other thread at once. With a high nice value
// instead, a waking reactor can still wait for the end of a time slice.
inline void use_idle_priority() {
  const sched_param none{};
  (void)::sched_setscheduler(0, SCHED_IDLE, &none);
}

}  // namespace chasqui
