// The CPU priority of background work.
#pragma once

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <cstdint>

namespace chasqui {

// Makes the calling thread, and the threads that it starts, give way to chat without losing their share of the CPU.
// The caller must limit its own rate.
//
// A SCHED_BATCH thread does not preempt others when it wakes. From Linux 6.12 on, its longer time slice also lets a
// waking reactor preempt it. SCHED_IDLE and high nice values are unsuitable: on a busy machine, such a thread starves
// while it holds locks, delays the exit of a killed process, and cannot raise its priority again without privileges.
inline void use_background_priority() {
  const struct {  // the kernel's sched_attr, which older C libraries do not declare
    std::uint32_t size = 48;
    std::uint32_t policy = SCHED_BATCH;
    std::uint64_t flags = 0;
    std::int32_t nice = ::getpriority(PRIO_PROCESS, 0);
    std::uint32_t priority = 0;
    std::uint64_t slice_ns = 4'000'000;  // the default is at most 3 ms
    std::uint64_t deadline_ns = 0;
    std::uint64_t period_ns = 0;
  } attributes;
  if (::syscall(SYS_sched_setattr, 0, &attributes, 0) == 0) return;
  const sched_param none{};  // the systemd unit of an older version allows only this call
  (void)::sched_setscheduler(0, SCHED_BATCH, &none);
}

}  // namespace chasqui
