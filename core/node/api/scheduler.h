// Runs the coroutines of core/api/ on a node: it carries out what they wait for, and resumes them in a fixed order.
//
// A suspended task waits for exactly one thing: its turn, its queries, a timer, a password hash or external work.
// A task is resumed only from run(), never from inside the code that delivers its result.
//
// The requests in flight are in three pools of calls_max each, so that senders without a valid token cannot crowd out
// logins or logged-in users. An authorized long poll moves to a fourth pool of polls_max.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "core/api/call.h"
#include "core/node/service.h"

namespace chasqui {

class TaskScheduler {
 public:
  using TaskId = std::uint64_t;
  using Body = api::CallBody;
  // `error` is null if the task succeeded.
  using Done = std::function<void(Now, api::Call&, const client::Error* error, Outputs&)>;
  using Respond = void (*)(ApiAnswer answer, bool is_abandoned, Outputs& out);

  TaskScheduler(const NodeConfig& config, Random& random, gateway::RequestRates& request_rates, Service& node);

  // `body` is called immediately, and its task starts in the next run(). `done` is called once, unless it is cancelled.
  TaskId start(const Body& body, Done done);
  void cancel(TaskId id);
  // Ends the task's current or next sleep_until_woken().
  void wake(TaskId id);

  void serve(ApiCall& request, Outputs& out);
  // Like the function above, but with another task and another form of response. `respond` is called once.
  void serve(ApiCall& request, const Body& body, Respond respond, Outputs& out);
  // A request to an account route then ends before it hashes a password or changes the account, and a long poll
  // stops waiting. Others continue.
  void abandon(CallId call);
  // Ends the wait of all present and future long polls, because the node is about to stop.
  void drain();
  void take(PasswordHashed& result);
  void take(ExternalDone& result);

  void run(Now now, Outputs& out);
  [[nodiscard]] MonoTime next_deadline() const;
  [[nodiscard]] std::uint64_t memory_bytes() const { return tasks_.size() * 4'096; }
  [[nodiscard]] api::Context& context() { return context_; }
  [[nodiscard]] std::size_t account_requests() const { return requests_[AccountPool]; }
  // The requests in the fuller of the other two pools.
  [[nodiscard]] std::size_t requests() const { return std::max(requests_[ValidTokenPool], requests_[StrangerPool]); }
  [[nodiscard]] std::size_t rate_entries_most() const {
    return std::max(context_.rates.size(), context_.guesses.size());
  }
  [[nodiscard]] bool contains(TaskId id) const { return tasks_.contains(id); }
  void check_invariants() const;

 private:
  enum Pool : std::uint8_t { AccountPool, ValidTokenPool, StrangerPool, PollPool };

  struct Running {
    explicit Running(api::Context& context) : call(context) {}

    api::Call call;
    api::Task<> task;
    Done done;
    std::size_t open_queries = 0;
    MonoTime timer = MonoTime::never();
    std::uint64_t external = 0;
    bool is_wakeable = false;
    bool is_woken = false;
    std::optional<Pool> pool;        // if it serves a request
    std::uint64_t round = 0;         // the results of queries from an earlier round are ignored
    bool ends_if_abandoned = false;  // of the open queries
    std::set<TaskId> children;
  };

  [[nodiscard]] Pool pool_of(const ApiCall& request) const;
  void start_child(TaskId parent, const Body& body, std::function<void(bool)> done);
  bool admit_poll(TaskId id);
  void end_poll(TaskId id);
  void finish(Now now, TaskId id, const client::Error* error, Outputs& out);
  void resume(Now now, TaskId id, Running& running, Outputs& out);
  void ask(Now now, TaskId id, Running& running, api::Call::Queries& queries, Outputs& out);
  void set_timer(TaskId id, Running& running, MonoTime time);
  void stop_waiting(TaskId id, Running& running);
  void make_ready(TaskId id);
  void wake_failure_writer();

  api::Context context_;
  Service& node_;
  std::map<TaskId, Running> tasks_;
  std::deque<TaskId> ready_;
  std::set<std::pair<MonoTime, TaskId>> timers_;
  std::map<CallId, TaskId> passwords_;
  std::map<CallId, TaskId> account_calls_;
  std::set<std::pair<CallId, TaskId>> polls_;  // the requests for that route, in any pool
  bool is_draining_ = false;
  std::map<std::uint64_t, TaskId> externals_;
  TaskId failure_writer_ = 0;              // the latest task of api::write_failed_logins(), which may have finished
  std::uint64_t last_id_ = 0;              // of tasks and of external work
  std::array<std::size_t, 4> requests_{};  // by Pool
  std::size_t awaiting_leader_ = 0;        // the open queries whose shard had no leader
};

}  // namespace chasqui
