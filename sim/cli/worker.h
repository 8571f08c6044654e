// Worker processes of the simulator's commands.
#pragma once

#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>

namespace chasqui::sim {

// Like fork(), but the child is killed when its parent ends.
inline pid_t fork_worker() {
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid == 0 && ::prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && ::getppid() != parent) ::_exit(1);
  return pid;
}

}  // namespace chasqui::sim
