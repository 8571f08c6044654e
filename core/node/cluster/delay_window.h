// The delays of one kind, such as disk syncs, in each of the last 20 seconds.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "core/base/check.h"
#include "core/base/now.h"

namespace chasqui {

// A result of zero means that there are too few measurements.
class DelayWindow {
 public:
  static constexpr std::size_t length_s = 20;

  void add(Duration delay) {
    const std::int64_t us = std::clamp<std::int64_t>(delay.ns / 1'000, 1, delay_us_max);
    ++count_;
    sum_us_ += us;
    weighted_us_ += us * std::min(us, second_us) / second_us;
  }

  // A second counts with the mean of its delays. One long stall among many short delays affects everything that
  // arrives during it, so the mean that is weighted by time counts if it is higher.
  void end_second() {
    const std::int64_t us = count_ == 0 ? 0 : std::max(sum_us_ / count_, weighted_us_);
    std::shift_right(seconds_us_.begin(), seconds_us_.end(), 1);
    seconds_us_.front() = static_cast<std::int32_t>(std::min(us, delay_us_max));
    count_ = sum_us_ = weighted_us_ = 0;
  }

  [[nodiscard]] Duration last_second() const { return from_us(seconds_us_.front()); }
  // Returns the newest delay, unless it is older than `count` seconds.
  [[nodiscard]] Duration newest_within(std::size_t count) const {
    for (std::size_t age = 0; age < count; ++age) {
      if (seconds_us_.at(age) > 0) return from_us(seconds_us_.at(age));
    }
    return {};
  }
  // Returns the delay that `count` of the seconds have reached.
  [[nodiscard]] Duration reached_in(std::size_t count) const {
    CHASQUI_ASSERT(count >= 1 && count <= length_s, "the window has that many seconds");
    auto sorted = seconds_us_;
    std::ranges::nth_element(sorted, sorted.begin() + count - 1, std::greater());
    return from_us(sorted[count - 1]);
  }
  [[nodiscard]] Duration median() const {
    const std::size_t measured = length_s - static_cast<std::size_t>(std::ranges::count(seconds_us_, 0));
    return measured == 0 && count_ > 0 ? from_us(sum_us_ / count_) : reached_in(measured / 2 + 1);
  }

  [[nodiscard]] static Duration from_us(std::int64_t us) { return {us * 1'000}; }

 private:
  static constexpr std::int64_t second_us = 1'000'000;
  static constexpr std::int64_t delay_us_max = 60 * second_us;

  std::array<std::int32_t, length_s> seconds_us_{};  // the newest first; 0: nothing was measured
  std::int64_t count_ = 0;                           // this and the sums are of the current second
  std::int64_t sum_us_ = 0;
  std::int64_t weighted_us_ = 0;
};

}  // namespace chasqui
