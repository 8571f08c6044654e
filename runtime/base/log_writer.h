// Writes log lines on a thread of its own, so that a reader or a disk that stalls cannot block the server.
//
// A caller normally waits for its line, so that the line precedes the caller's next action and survives a crash. All
// callers together wait at most `wait_budget` in each `budget_period`. The class is thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"

namespace chasqui::logging {

class LogWriter {
 public:
  static constexpr std::size_t queued_bytes_max = 1 << 20;
  static constexpr std::chrono::milliseconds wait_budget{100};
  static constexpr std::chrono::seconds budget_period{10};
  static constexpr std::chrono::seconds stalled_after{1};

  // The writer uses its own duplicate of `descriptor`.
  explicit LogWriter(int descriptor);
  // Does not wait for the thread, which ends when its current write returns.
  ~LogWriter();
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // Drops the line if the queue is full. A write that fails is retried.
  void write(std::string line);
  // Waits until the queue is empty, for at most `stalled_after`.
  void flush();
  // Returns the number of dropped lines and resets it, or returns 0 while lines are still queued.
  [[nodiscard]] std::uint64_t take_dropped();
  // Returns an error while a line has been waiting for longer than `stalled_after`.
  [[nodiscard]] absl::Status health() const;

 private:
  struct Queue;
  std::shared_ptr<Queue> queue_;  // shared with the thread
};

}  // namespace chasqui::logging
