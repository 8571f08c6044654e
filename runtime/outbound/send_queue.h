// Decides when waiting requests may start, so that a dead origin cannot use up the capacity of healthy ones.
//
// An origin is healthy if its latest request succeeded within the last minute. The queue does no I/O and is not
// thread-safe. The sender has one queue for each Lane.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/outbound/http_sender.h"

namespace chasqui::outbound {

struct Job {
  Request request;
  HttpSender::Callback done;
  std::string origin;
  Clock::time_point start_deadline;
  Clock::time_point started;  // Set by the queue.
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
  // Limits the requests in flight that started within kRecentPeriod. A burst thus reuses a few connections, while
  // requests that hang soon stop holding up the others.
  std::size_t recent_per_origin_max = 128;
};

constexpr std::chrono::milliseconds kRecentPeriod{250};

// A bot delivers to 32 conversations at a time (core/api/bots/work_queue.h), and the slow ones must not hold up the
// others.
constexpr QueueLimits kWebhookLimits{.in_flight_max = 1024, .probes_max = 768, .probes_per_origin_max = 32};
constexpr QueueLimits kInteractiveLimits{.in_flight_max = 32, .probes_per_origin_max = 16, .waiting_max = 256};

// Thousands of devices share the origin of a push service, and the failure of one says nothing about the others. Probes
// therefore have the same limits as other requests.
constexpr QueueLimits kPushLimits{.in_flight_max = 2048,
                                  .in_flight_per_origin_max = 512,
                                  .probes_max = 2048,
                                  .probes_per_origin_max = 512,
                                  .waiting_max = 32'768,
                                  .waiting_per_origin_max = 4096};
constexpr QueueLimits kSlowPushLimits{
    .probes_max = 256, .probes_per_origin_max = 64, .waiting_max = 8192, .waiting_per_origin_max = 1024};

class SendQueue {
 public:
  explicit SendQueue(QueueLimits limits = {}) : limits_(limits) {}
  SendQueue(SendQueue&&) = default;
  SendQueue& operator=(SendQueue&&) = default;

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
    std::multiset<Clock::time_point> recent_starts;
  };
  struct Waiting {
    Origin* origin;  // Stays valid, because only idle origins are forgotten.
    Job job;
  };

  [[nodiscard]] bool can_start(const Origin& origin, bool is_probe) const;

  QueueLimits limits_;
  std::list<Waiting> waiting_;
  std::map<std::string, Origin> origins_;
  std::size_t in_flight_ = 0;
  std::size_t probes_ = 0;
};

}  // namespace chasqui::outbound
