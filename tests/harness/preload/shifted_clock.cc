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

// OpenSSL dates certificates with time(). It has a variable of its own, so that a shifted server's certificates stay
// valid.
extern "C" std::time_t time(std::time_t* out) noexcept {
  timespec now{};
  syscall(SYS_clock_gettime, CLOCK_REALTIME_COARSE, &now);
  if (const char* shift = std::getenv("CHASQUI_TIME_SHIFT_S")) now.tv_sec += std::strtol(shift, nullptr, 10);
  if (out != nullptr) *out = now.tv_sec;
  return now.tv_sec;
}
