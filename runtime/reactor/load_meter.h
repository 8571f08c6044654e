// Measures how much of its time a reactor thread sleeps, and how much it runs.
#pragma once

#include <algorithm>
#include <ctime>

#include "core/base/now.h"

namespace chasqui {

class LoadMeter {
 public:
  // A wait that returns sooner has found its event ready.
  static constexpr Duration sleep_min{50'000};
  static constexpr Duration window = milliseconds(50);

  // Records a wait for events, and returns whether the thread has slept in it.
  bool waited(MonoTime begin, MonoTime end) {
    const bool has_slept = end - begin >= sleep_min;
    if (has_slept) slept_ns_ += (end - begin).ns;
    if (const Duration elapsed = end - window_begin_; elapsed >= window) {
      is_saturated_ = window_begin_ != MonoTime() && slept_ns_ * 10 < elapsed.ns;
      window_begin_ = end;
      slept_ns_ = 0;
    }
    return has_slept;
  }

  // The thread slept for less than a tenth of the last window.
  [[nodiscard]] bool is_saturated() const { return is_saturated_; }

  // Returns the share of one core that the calling thread has used lately.
  [[nodiscard]] std::uint8_t cpu_percent(MonoTime now) {
    timespec used{};
    if (now - cpu_read_at_ < milliseconds(500) || clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used) != 0)
      return cpu_percent_;
    const std::int64_t used_ns = seconds(used.tv_sec).ns + used.tv_nsec;
    cpu_percent_ = static_cast<std::uint8_t>(
        std::min<std::int64_t>(100, 100 * (used_ns - cpu_used_ns_) / (now - cpu_read_at_).ns));
    cpu_used_ns_ = used_ns;
    cpu_read_at_ = now;
    return cpu_percent_;
  }

 private:
  MonoTime cpu_read_at_;
  std::int64_t cpu_used_ns_ = 0;
  std::uint8_t cpu_percent_ = 0;
  MonoTime window_begin_;
  std::int64_t slept_ns_ = 0;
  bool is_saturated_ = false;
};

}  // namespace chasqui
