// Runs the pending work of one user, with a task for each conversation, and retries each conversation separately.
//
// First attempts and retries have separate lanes, so conversations that hang or fail leave room for the others. The
// queue is only a schedule: the work itself is in the pending records, which its owner keeps offering.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "core/api/call.h"
#include "proto/log.pb.h"
#include "proto/records.pb.h"

namespace chasqui::api {

// The result of one attempt.
struct Progress {
  log::FinishWork command;
  bool has_failed = false;
  std::int64_t retry_after_ms = 0;
};

class WorkQueue {
 public:
  // Makes one attempt at the caller's record of the conversation `name`.
  using Work = Task<> (*)(Call& call, std::string name, Progress& progress);

  static constexpr std::size_t first_attempts_max = 24;
  static constexpr std::size_t retries_max = 8;
  static constexpr std::size_t conversations_max = 4'096;  // further ones wait until one of these succeeds

  // The queue must live until `call` ends. The call is woken whenever an attempt finishes.
  WorkQueue(Call& call, Work work) : call_(call), work_(work) {}
  WorkQueue(const WorkQueue&) = delete;
  WorkQueue& operator=(const WorkQueue&) = delete;

  // Schedules an attempt at a record, unless one is scheduled. A change to a failed record can bring its retry forward.
  void offer(const std::string& name, const records::Pending& pending);
  // Makes all retries due, and starts their backoff again.
  void forget_failures();
  // Schedules the retries that are due, and returns the time of the next one.
  MonoTime retry_due();

  [[nodiscard]] bool empty() const { return items_.empty(); }
  [[nodiscard]] std::uint64_t finished() const { return finished_; }  // counts the attempts

  void check_invariants() const;

 private:
  struct Item {
    bool is_scheduled = false;  // it waits in a lane or is running; otherwise it has failed
    records::Pending offered;   // as of the last offer before it was scheduled
    Progress progress;
    std::int64_t delay_ms = 0;
    MonoTime due;
    MonoTime due_after_news;  // if another event arrives in the conversation
  };
  struct Lane {
    std::size_t running_max = 0;
    std::size_t running = 0;
    std::deque<std::string> waiting = {};
  };

  void schedule(Lane& lane, const std::string& name);
  void start_waiting(Lane& lane);
  void finish(const std::string& name, bool has_returned);

  Call& call_;
  Work work_;
  std::map<std::string, Item> items_;
  Lane first_attempts_{first_attempts_max};
  Lane retries_{retries_max};
  std::uint64_t finished_ = 0;
};

}  // namespace chasqui::api
