#include "core/node/api/scheduler.h"

#include <utility>

#include "core/api/entry_points.h"
#include "core/api/routes.h"
#include "core/base/check.h"
#include "core/shard/records.h"

namespace chasqui {
namespace {

bool only_reads(const api::Query& query) {
  if (query.account) return !std::holds_alternative<log::Command>(*query.account);
  return !query.body.has_command() && !query.body.has_send_key();
}

AskedOfShard take_question(api::Query& query) {
  if (!query.account) return std::move(query.body);
  return std::visit([](auto& question) { return AskedOfShard(std::move(question)); }, *query.account);
}

void respond_to_api_call(ApiAnswer answer, bool /*is_abandoned*/, Outputs& out) {
  out.emplace_back(std::move(answer));
}

ApiAnswer answer_of(api::Call& call, const client::Error* error) {
  if (error == nullptr) return {call.input.call, 0, {}, 0, {}, std::move(call.response), call.is_stranger};
  return {call.input.call,         static_cast<std::uint32_t>(error->code()), error->message(),
          error->retry_after_ms(), error->details().SerializeAsString(),      {},
          call.is_stranger};
}

void store_result(Outcome& outcome, bool is_read, bool is_api_query, api::Result& result) {
  if (auto* refusal = std::get_if<gateway::Refusal>(&outcome)) {
    if (refusal->code == client::ABORTED && is_read)
      *refusal = {client::UNAVAILABLE, "a shard has no leader right now: try again", 200, OutboxSeq()};
    if (refusal->code == client::UNIMPLEMENTED && is_api_query)
      *refusal = {client::UNAVAILABLE, shard::no_administration_yet, 0, OutboxSeq()};
    *result.frame.mutable_error() = gateway::error_of(*refusal);
  } else if (auto* frame = std::get_if<client::ServerFrame>(&outcome)) {
    result.frame = std::move(*frame);
  } else if (auto* rows = std::get_if<peer::ApiRows>(&outcome)) {
    result.rows = std::move(*rows);
  } else if (const auto* created = std::get_if<shard::AccountCreated>(&outcome)) {
    result.user = created->user;
    result.device = created->device;
  } else if (const auto* owner = std::get_if<HandleOwner>(&outcome)) {
    result.user = owner->user;
  } else if (auto* credential = std::get_if<Credential>(&outcome)) {
    result.credential = std::move(*credential);
  }
}

}  // namespace

TaskScheduler::TaskScheduler(const NodeConfig& config, Random& random, gateway::RequestRates& request_rates,
                             Service& node)
    : context_{config, random, request_rates, gateway::BucketTable<std::string>(config.limits.rate_entries_max)},
      node_(node) {
  context_.start_child = [this](api::Call& parent, const Body& body, std::function<void(bool)> done) {
    start_child(parent.task_id, body, std::move(done));
  };
  context_.admit_poll = [this](api::Call& call) { return admit_poll(call.task_id); };
}

TaskScheduler::TaskId TaskScheduler::start(const Body& body, Done done) {
  const TaskId id = ++last_id_;
  Running& running = tasks_.try_emplace(id, context_).first->second;
  running.call.task_id = id;
  running.task = body(running.call);
  running.call.resume_at = running.task.frame();
  running.done = std::move(done);
  ready_.push_back(id);
  return id;
}

void TaskScheduler::cancel(TaskId id) {
  CHASQUI_ASSERT(!tasks_.at(id).pool, "a request is never cancelled, because its caller needs a response");
  for (const TaskId child : tasks_.at(id).children) cancel(child);
  stop_waiting(id, tasks_.at(id));
  tasks_.erase(id);
}

void TaskScheduler::start_child(TaskId parent, const Body& body, std::function<void(bool)> done) {
  const auto ended = [this, parent, done = std::move(done)](Now, api::Call& call, const client::Error* error,
                                                            Outputs&) {
    tasks_.at(parent).children.erase(call.task_id);
    done(error == nullptr);
    wake(parent);
  };
  const TaskId child = start(body, ended);
  tasks_.at(parent).children.insert(child);
}

void TaskScheduler::wake(TaskId id) {
  Running& running = tasks_.at(id);
  running.is_woken = !running.is_wakeable;
  if (running.is_wakeable) make_ready(id);
}

TaskScheduler::Pool TaskScheduler::pool_of(const ApiCall& request) const {
  if (request.operation >= api::routes().size()) return StrangerPool;
  const api::Route& route = api::routes()[request.operation];
  if (route.is_account_route() && request.part != ApiCall::Part::Headers) return AccountPool;
  const bool was_valid = route.needs_token() && request.token && context_.senders.was_valid(*request.token);
  return was_valid || request.is_operator ? ValidTokenPool : StrangerPool;
}

void TaskScheduler::serve(ApiCall& request, Outputs& out) {
  serve(request, api::serve, respond_to_api_call, out);
}

void TaskScheduler::serve(ApiCall& request, const Body& body, Respond respond, Outputs& out) {
  if (account_calls_.contains(request.call)) return;  // a duplicate
  const Pool pool = pool_of(request);
  if (requests_[pool] >= node_.limits().calls_max) {
    out.emplace_back(limit_reached(LimitId::calls_max));
    ApiAnswer answer{
        request.call, client::RESOURCE_EXHAUSTED, "too many requests are in flight: try again", 1'000, {}, {}};
    answer.is_to_stranger = pool == StrangerPool;
    if (pool == AccountPool) api::note_account_request(request, answer, out);
    return respond(std::move(answer), false, out);
  }
  ++requests_[pool];
  const TaskId id = start(body, [this, pool, respond](Now, api::Call& call, const client::Error* error, Outputs& more) {
    ApiAnswer answer = answer_of(call, error);
    if (pool == AccountPool) {
      account_calls_.erase(call.input.call);
      api::note_account_request(call.input, answer, more);
    }
    respond(std::move(answer), call.is_abandoned, more);
  });
  if (pool == AccountPool) account_calls_.emplace(request.call, id);
  Running& running = tasks_.at(id);
  running.pool = pool;
  if (request.operation == static_cast<std::uint8_t>(api::Operation::poll_events)) {
    polls_.emplace(request.call, id);
    running.call.is_abandoned = is_draining_;
  }
  running.call.input = std::move(request);
}

void TaskScheduler::abandon(CallId call) {
  const auto found = account_calls_.find(call);
  if (found != account_calls_.end()) tasks_.at(found->second).call.is_abandoned = true;
  const auto poll = polls_.lower_bound({call, 0});
  if (poll != polls_.end() && poll->first == call) end_poll(poll->second);
}

void TaskScheduler::drain() {
  is_draining_ = true;
  for (const auto& [call, id] : polls_) end_poll(id);
}

bool TaskScheduler::admit_poll(TaskId id) {
  if (requests_[PollPool] >= node_.limits().polls_max) return false;
  std::optional<Pool>& pool = tasks_.at(id).pool;
  CHASQUI_ASSERT(pool && *pool != PollPool, "only a request becomes a long poll, and only once");
  --requests_[pool.value_or(PollPool)];
  ++requests_[pool.emplace(PollPool)];
  return true;
}

void TaskScheduler::end_poll(TaskId id) {
  Running& running = tasks_.at(id);
  running.call.is_abandoned = true;
  if (running.open_queries == 0 || !running.ends_if_abandoned) return;
  running.open_queries = 0;
  ++running.round;
  for (api::Result& result : running.call.results) result.frame.mutable_error()->set_code(client::CANCELLED);
  ready_.push_back(id);
}

void TaskScheduler::take(PasswordHashed& result) {
  const auto waiting = passwords_.extract(result.call);
  if (!waiting) return;
  tasks_.at(waiting.mapped()).call.password_result = std::move(result);
  make_ready(waiting.mapped());
}

void TaskScheduler::take(ExternalDone& result) {
  const auto waiting = externals_.extract(result.id);
  if (!waiting) return;
  tasks_.at(waiting.mapped()).call.external_response = std::move(result.response);
  make_ready(waiting.mapped());
}

void TaskScheduler::run(Now now, Outputs& out) {
  constexpr int resumptions_per_step_max = 64;
  context_.now = now;
  while (!timers_.empty() && timers_.begin()->first <= now.mono) make_ready(timers_.begin()->second);
  if (ready_.empty()) return;
  context_.level = node_.agreed_level();
  context_.cells = &node_.cells();
  context_.region = node_.region();
  context_.erasure_time = node_.clock().erasure_time(now);
  CHASQUI_ASSERT(context_.erasure_time.ms <= now.wall.ms, "the confirmed time is never ahead of the clock (R7)");
  for (int i = 0; i < resumptions_per_step_max && !ready_.empty(); ++i) {
    const auto task = tasks_.find(ready_.front());
    ready_.pop_front();
    if (task != tasks_.end()) resume(now, task->first, task->second, out);
  }
  if (context_.failed_logins.take_news()) wake_failure_writer();
}

void TaskScheduler::wake_failure_writer() {
  if (contains(failure_writer_)) return wake(failure_writer_);
  failure_writer_ = start(api::write_failed_logins, [](Now, api::Call&, const client::Error* error, Outputs&) {
    CHASQUI_ASSERT(error == nullptr, "the writer of failed logins handles the errors of its queries");
  });
}

MonoTime TaskScheduler::next_deadline() const {
  if (!ready_.empty()) return context_.now.mono;
  return timers_.empty() ? MonoTime::never() : timers_.begin()->first;
}

void TaskScheduler::resume(Now now, TaskId id, Running& running, Outputs& out) {
  CHASQUI_ASSERT(running.open_queries == 0 && running.external == 0, "a task resumes only after its wait has ended");
  CHASQUI_ASSERT(!running.task.frame().done(), "a finished task is not resumed");
  running.call.resume_at.resume();
  // A background job has no token, and the user for whom it works has not caused its load.
  for (const LimitId limit : context_.limits_reached)
    out.emplace_back(limit_reached(limit, running.call.input.token ? running.call.caller.id : UserId()));
  context_.limits_reached.clear();
  api::Call::Wait wait = std::exchange(running.call.wait, {});
  if (auto* queries = std::get_if<api::Call::Queries>(&wait)) {
    ask(now, id, running, *queries, out);
  } else if (const auto* sleep = std::get_if<api::Call::Sleep>(&wait)) {
    running.is_wakeable = sleep->is_wakeable;
    const bool was_woken = sleep->is_wakeable && std::exchange(running.is_woken, false);
    was_woken || sleep->until <= now.mono ? make_ready(id) : set_timer(id, running, sleep->until);
  } else if (auto* password = std::get_if<PasswordWork>(&wait)) {
    passwords_[password->call] = id;
    out.emplace_back(std::move(*password));
  } else if (auto* work = std::get_if<ExternalWork>(&wait)) {
    running.external = work->id = ++last_id_;
    externals_[work->id] = id;
    set_timer(id, running, now.mono + seconds(60));
    out.emplace_back(std::move(*work));
  } else if (auto* failure = std::get_if<client::Error>(&wait);
             failure != nullptr && running.call.recovery != nullptr) {
    running.task = std::exchange(running.call.recovery, nullptr)(running.call, std::move(*failure));
    running.call.resume_at = running.task.frame();
    ready_.push_back(id);
  } else {
    CHASQUI_ASSERT(running.task.frame().done() != std::holds_alternative<client::Error>(wait),
                   "a task that waits for nothing has either returned or failed");
    finish(now, id, std::get_if<client::Error>(&wait), out);
  }
}

void TaskScheduler::finish(Now now, TaskId id, const client::Error* error, Outputs& out) {
  const auto finished = tasks_.extract(id);
  Running& running = finished.mapped();
  for (const TaskId child : running.children) cancel(child);
  if (running.pool) {
    CHASQUI_ASSERT(requests_[*running.pool] > 0, "a running request is counted");
    --requests_[*running.pool];
    polls_.erase({running.call.input.call, id});
  }
  running.done(now, running.call, error, out);
}

void TaskScheduler::ask(Now now, TaskId id, Running& running, api::Call::Queries& queries, Outputs& out) {
  CHASQUI_ASSERT(!queries.list.empty(), "a task that waits for no query would never resume");
  running.open_queries = queries.list.size();
  running.ends_if_abandoned = queries.ends_if_abandoned;
  const std::uint64_t round = running.round;
  running.call.results.clear();
  running.call.results.resize(queries.list.size());
  for (std::uint32_t i = 0; i < queries.list.size(); ++i) {
    api::Query& query = queries.list[i];
    const bool is_read = only_reads(query);
    const bool is_api_query = !query.account;
    const bool waits = !node_.router().of(query.shard).leader;
    if (waits) ++awaiting_leader_;
    const auto then = [this, id, i, round, is_read, is_api_query, waits](Now, Outcome& outcome, Outputs&) {
      CHASQUI_ASSERT(!waits || awaiting_leader_ > 0, "a query without a leader is counted until it ends");
      if (waits) --awaiting_leader_;
      const auto task = tasks_.find(id);
      if (task == tasks_.end() || task->second.round != round) return;
      CHASQUI_ASSERT(task->second.open_queries > 0, "each query has one result");
      store_result(outcome, is_read, is_api_query, task->second.call.results[i]);
      if (--task->second.open_queries == 0) ready_.push_back(id);
    };
    // Requests for a shard that is down must leave room for those of the other shards (R16).
    const bool fails_fast = waits && awaiting_leader_ > node_.limits().calls_max / 2;
    node_.ask_shard(now, query.shard, fails_fast ? now.mono : now.mono + queries.timeout,
                    ShardAsk{take_question(query), then}, out);
  }
}

void TaskScheduler::set_timer(TaskId id, Running& running, MonoTime time) {
  running.timer = time;
  timers_.emplace(time, id);
}

void TaskScheduler::stop_waiting(TaskId id, Running& running) {
  timers_.erase({std::exchange(running.timer, MonoTime::never()), id});
  externals_.erase(std::exchange(running.external, 0));
  running.is_wakeable = false;
}

void TaskScheduler::make_ready(TaskId id) {
  stop_waiting(id, tasks_.at(id));
  ready_.push_back(id);
}

void TaskScheduler::check_invariants() const {
  std::map<TaskId, int> waits;
  for (const TaskId id : ready_) ++waits[id];  // a cancelled task stays here until its turn
  for (const auto& [call, id] : passwords_) {
    CHASQUI_ASSERT(contains(id) && tasks_.at(id).call.input.call == call, "a password is hashed for a running request");
    ++waits[id];
  }
  for (const auto& [time, id] : timers_) {
    CHASQUI_ASSERT(contains(id) && tasks_.at(id).timer == time, "a timer ends with the wait that has set it");
    ++waits[id];
  }
  for (const auto& [external, id] : externals_) {
    CHASQUI_ASSERT(contains(id) && tasks_.at(id).external == external, "a late external result finds no task");
    CHASQUI_ASSERT(tasks_.at(id).timer != MonoTime::never(), "external work has a timeout");
  }
  decltype(requests_) requests{};
  for (const auto& [id, running] : tasks_) {
    CHASQUI_ASSERT(waits[id] + (running.open_queries > 0 ? 1 : 0) == 1, "a task waits for exactly one thing");
    CHASQUI_ASSERT(running.open_queries <= running.call.results.size(), "each open query has a place for its result");
    CHASQUI_ASSERT(running.external == 0 || externals_.contains(running.external), "external work finds its task");
    const bool sleeps = running.external == 0 && timers_.contains({running.timer, id});
    CHASQUI_ASSERT(!running.is_wakeable || (sleeps && !running.is_woken), "a wake-up ends a sleep and nothing else");
    if (running.pool) ++requests[*running.pool];
    for (const TaskId child : running.children) CHASQUI_ASSERT(contains(child), "a child that ends leaves its parent");
  }
  CHASQUI_ASSERT(requests == requests_, "the count of requests equals the tasks that serve one");
  CHASQUI_ASSERT(std::max(account_requests(), this->requests()) <= node_.limits().calls_max &&
                     requests[PollPool] <= node_.limits().polls_max,
                 "a full pool refuses further requests");
  CHASQUI_ASSERT(requests[PollPool] <= polls_.size(), "each long poll can be abandoned");
  for (const auto& [call, id] : polls_) CHASQUI_ASSERT(contains(id), "a finished poll is forgotten");
  CHASQUI_ASSERT(account_calls_.size() == requests[AccountPool], "each request to an account route can be abandoned");
  context_.rates.check_invariants();
  context_.guesses.check_invariants();
  context_.senders.check_invariants();
  CHASQUI_ASSERT(context_.listings >= 0 &&
                     std::cmp_less_equal(context_.listings, requests[ValidTokenPool] + requests[StrangerPool]),
                 "a listing's slot is released with its request");
  CHASQUI_ASSERT(context_.limits_reached.empty(), "a limit is reported in the step that reaches it");
  context_.failed_logins.check_invariants();
  CHASQUI_ASSERT(context_.failed_logins.next_due() == MonoTime::never() || contains(failure_writer_),
                 "a failed login that is not yet in the access log has a writer");
}

}  // namespace chasqui
