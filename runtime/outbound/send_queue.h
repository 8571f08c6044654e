// Decides when waiting requests may start, so that a dead origin cannot use up the capacity of healthy ones.
//
// An origin is healthy if its latest request succeeded within the last minute. The queue does no I/O and is not
// thread-safe. The sender has one queue for interactive requests and another for background deliveries.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "runtime/outbound/http_sender.h"

namespace chasqui::outbound {

using Clock = std::chrono::steady_clock;

struct Job {
  Request request;
  HttpSender::Callback done;
  std::string origin;
  Clock::time_point start_deadline;
  bool uses_proxy = false;
  bool is_guarded = false;  // The address must be checked before connecting.
  bool is_probe = false;    // Set by the queue: the job started while its origin was not known to be healthy.
};

struct QueueLimits {
  std::size_t in_flight_max = 256;
  std::size_t in_flight_per_origin_max = 64;
  std::size_t probes_max = 192;
  std::size_t probes_per_origin_max = 4;
  std::size_t waiting_max = 1024;  // Origins that are not healthy may fill only the first half.
  std::size_t waiting_per_origin_max = 128;
  std::size_t origins_max = 4096;  // Beyond this, idle origins are forgotten.
};

class SendQueue {
 public:
  explicit SendQueue(QueueLimits limits = {}) : limits_(limits) {}

  [[nodiscard]] bool has_room(const std::string& origin, Clock::time_point now) const;
  // Requires has_room().
  void push(Job job);
  [[nodiscard]] bool empty() const { return waiting_.empty(); }

  struct Due {
    std::vector<Job> started;  // The caller must call finish() for each.
    std::vector<Job> expired;
  };
  // Moves jobs to `due`, oldest first. Guarded jobs keep waiting unless `is_guard_ready`.
  void pop_due(Clock::time_point now, bool is_guard_ready, Due& due);
  void finish(const Job& job, bool has_succeeded, Clock::time_point now);

 private:
  struct Origin {
    std::size_t waiting = 0;
    std::size_t in_flight = 0;
    Clock::time_point healthy_until;
  };

  [[nodiscard]] bool can_start(const Origin& origin, bool is_probe) const;

  QueueLimits limits_;
  std::list<Job> waiting_;
  std::map<std::string, Origin> origins_;
  std::size_t in_flight_ = 0;
  std::size_t probes_ = 0;
};

}  // namespace chasqui::outbound
