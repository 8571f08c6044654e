#include "runtime/base/log_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace chasqui::logging {

struct LogWriter::Queue {
  using Clock = std::chrono::steady_clock;
  struct Line {
    std::string rest;
    Clock::time_point queued_at;
  };

  void run(int descriptor);
  [[nodiscard]] bool is_stalled() const {
    return !lines.empty() && Clock::now() - lines.front().queued_at > stalled_after;
  }

  std::mutex mutex;
  std::condition_variable has_work;
  std::condition_variable has_progressed;
  std::deque<Line> lines;  // The first one stays here until it has been written completely.
  std::size_t bytes = 0;
  std::uint64_t written = 0;
  std::uint64_t dropped = 0;
  int error = 0;  // the errno of the last write
  bool is_closed = false;
  Clock::duration waited{};  // in the period that ends at `period_end`
  Clock::time_point period_end;
};

void LogWriter::Queue::run(int descriptor) {
  std::unique_lock lock(mutex);
  for (;;) {
    has_work.wait(lock, [this] { return is_closed || !lines.empty(); });
    if (is_closed) return;
    std::string& rest = lines.front().rest;  // Appending to a deque does not move its elements.
    lock.unlock();
    const ssize_t count = ::write(descriptor, rest.data(), rest.size());
    const int reason = count < 0 ? errno : 0;
    lock.lock();
    error = reason;
    if (count < 0) {
      has_work.wait_for(lock, std::chrono::milliseconds(reason == EAGAIN ? 10 : 500), [this] { return is_closed; });
      continue;
    }
    bytes -= static_cast<std::size_t>(count);
    if (!rest.erase(0, static_cast<std::size_t>(count)).empty()) continue;
    lines.pop_front();
    ++written;
    has_progressed.notify_all();
  }
}

LogWriter::LogWriter(int descriptor) : queue_(std::make_shared<Queue>()) {
  std::thread([queue = queue_, own = ::fcntl(descriptor, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)] {
    queue->run(own);
    ::close(own);
  }).detach();
}

LogWriter::~LogWriter() {
  const std::lock_guard lock(queue_->mutex);
  queue_->is_closed = true;
  queue_->has_work.notify_one();
}

void LogWriter::write(std::string line) {
  Queue& queue = *queue_;
  std::unique_lock lock(queue.mutex);
  if (queue.bytes + line.size() > queued_bytes_max) {
    ++queue.dropped;
    return;
  }
  const auto began = Queue::Clock::now();
  queue.bytes += line.size();
  queue.lines.push_back({.rest = std::move(line), .queued_at = began});
  queue.has_work.notify_one();

  if (began >= queue.period_end) {
    queue.period_end = began + budget_period;
    queue.waited = {};
  }
  if (queue.waited >= wait_budget || queue.is_stalled()) return;
  const std::uint64_t number = queue.written + queue.lines.size();
  queue.has_progressed.wait_for(lock, wait_budget - queue.waited, [&] { return queue.written >= number; });
  queue.waited += Queue::Clock::now() - began;
}

void LogWriter::flush() {
  std::unique_lock lock(queue_->mutex);
  queue_->has_progressed.wait_for(lock, stalled_after, [this] { return queue_->lines.empty(); });
}

std::uint64_t LogWriter::take_dropped() {
  const std::lock_guard lock(queue_->mutex);
  return queue_->lines.empty() ? std::exchange(queue_->dropped, 0) : 0;
}

absl::Status LogWriter::health() const {
  const std::lock_guard lock(queue_->mutex);
  if (!queue_->is_stalled()) return absl::OkStatus();
  const bool is_blocked = queue_->error == 0 || queue_->error == EAGAIN;
  return absl::UnavailableError(is_blocked ? "writes to stderr block" : std::generic_category().message(queue_->error));
}

}  // namespace chasqui::logging
