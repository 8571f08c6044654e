// Limits the rate of a background job by making its thread sleep. Any thread may cancel it.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace chasqui {

class IoThrottle {
 public:
  explicit IoThrottle(std::uint64_t bytes_per_s) : bytes_per_s_(std::max<std::uint64_t>(bytes_per_s, 1)) {}

  // Both return false as soon as the job is cancelled.
  [[nodiscard]] bool pay(std::uint64_t bytes) {
    return sleep(std::chrono::microseconds(bytes * 1'000'000 / bytes_per_s_));
  }
  [[nodiscard]] bool sleep(std::chrono::microseconds time) {
    std::unique_lock lock(mutex_);
    return !wake_.wait_for(lock, time, [this] { return cancelled_.load(); });
  }

  void cancel() {
    const std::lock_guard lock(mutex_);
    cancelled_ = true;
    wake_.notify_all();
  }
  [[nodiscard]] std::atomic<bool>& cancelled() { return cancelled_; }

 private:
  const std::uint64_t bytes_per_s_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::atomic<bool> cancelled_{false};
};

}  // namespace chasqui
