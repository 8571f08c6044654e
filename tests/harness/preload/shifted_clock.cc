// Loaded into a server with LD_PRELOAD: its wall clock is CHASQUI_CLOCK_SHIFT_S seconds ahead.
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
  const char* shift = clock == CLOCK_REALTIME ? std::getenv("CHASQUI_CLOCK_SHIFT_S") : nullptr;
  if (shift != nullptr) time->tv_sec += std::strtol(shift, nullptr, 10);
  return result;
}
