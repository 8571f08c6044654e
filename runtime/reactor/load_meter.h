// Measures how much of its time a reactor thread sleeps.
#pragma once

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

 private:
  MonoTime window_begin_;
  std::int64_t slept_ns_ = 0;
  bool is_saturated_ = false;
};

}  // namespace chasqui
