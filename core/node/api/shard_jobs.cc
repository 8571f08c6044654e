#include "core/node/api/shard_jobs.h"

#include <algorithm>
#include <set>

#include "core/api/entry_points.h"
#include "core/base/check.h"
#include "core/node_sizes.h"

namespace chasqui {
namespace {

api::Task<> after_delay(api::Call& call, std::int64_t delay_ms, api::Task<> task) {
  co_await call.sleep(delay_ms);
  co_await task;
}

}  // namespace

ShardJobs::ShardJobs(const NodeConfig& config, const Shards& shards, TaskScheduler& tasks)
    : config_(config), shards_(shards), tasks_(tasks) {
  tasks_.context().start_worker = [this](UserId user) { return start_worker(user); };
  tasks_.context().start_group_worker = [this](UserId user) { return start_worker(user, Kind::GroupWorker); };
  tasks_.context().retry_push = [this](UserId user, DeviceId device) { return retry_push(user, device); };
  tasks_.context().rescan_pushes = [this](ShardId shard) { trigger(shard, {Kind::FindPushes}); };
}

void ShardJobs::start_due(Shard& shard) {
  Leading& leading = *shard.leading;
  if (shard.machine.numbers().has_records() && !std::exchange(leading.has_record_jobs, true)) {
    for (const Kind kind : {Kind::FindWork, Kind::ExpiredRecords, Kind::Retention, Kind::Leavers, Kind::FindPushes})
      trigger(shard.id, {kind});
    if (shard.machine.level() >= levels::organizations) trigger(shard.id, {Kind::FindGroupWork});
  }
  const bool wants_index = config_.accounts.directory && shard.machine.level() >= levels::administration &&
                           shard.id != map_shard_of(config_.shards);
  if (wants_index && !std::exchange(leading.has_index_job, true)) trigger(shard.id, {Kind::NameIndex});
}

void ShardJobs::stop(ShardId shard) {
  tasks_.context().client_cutoffs_ms.erase(shard);
  const auto stopped = jobs_.extract(shard);
  if (!stopped) return;
  CHASQUI_ASSERT(job_count_ >= stopped.mapped().size(), "each job is counted");
  job_count_ -= stopped.mapped().size();
  for (const auto& [key, job] : stopped.mapped()) tasks_.cancel(job.task);
}

void ShardJobs::work_pending(UserId user) {
  if (!start_worker(user)) trigger(shard_of(user, config_.shards), {Kind::FindWork});
}

void ShardJobs::group_work_pending(UserId user) {
  if (!start_worker(user, Kind::GroupWorker)) trigger(shard_of(user, config_.shards), {Kind::FindGroupWork});
}

void ShardJobs::retention_changed(ShardId shard) {
  auto& cutoffs = tasks_.context().client_cutoffs_ms;
  if (cutoffs.contains(shard)) cutoffs[shard] = 0;  // until the job has read the new setting
  trigger(shard, {Kind::Retention});
}

// The earliest one, because a shard that has missed a change of the setting may still have a later one.
std::int64_t ShardJobs::client_cutoff_ms() const {
  const auto& cutoffs = tasks_.context().client_cutoffs_ms;
  return cutoffs.empty() ? 0
                         : std::ranges::min_element(cutoffs, {}, [](const auto& one) { return one.second; })->second;
}

void ShardJobs::leaver_work(ShardId shard) {
  trigger(shard, {Kind::Leavers});
}

void ShardJobs::push_queued(UserId user, DeviceId device) {
  const ShardId shard = shard_of(user, config_.shards);
  const Key key{Kind::Push, user, device};
  trigger(shard, job_count_ < push_jobs_max || jobs_[shard].contains(key) ? key : Key{Kind::FindPushes});
}

bool ShardJobs::retry_push(UserId user, DeviceId device) {
  const ShardId shard = shard_of(user, config_.shards);
  const Key key{Kind::Push, user, device};
  if (jobs_[shard].contains(key)) return true;
  if (job_count_ >= push_jobs_max / 2) return false;  // an outage must leave room for new messages
  trigger(shard, key);
  return true;
}

void ShardJobs::set_attention(Now now, UserId user, DeviceId device, bool is_active) {
  tasks_.context().attention.set(now.mono, user, device, is_active);
  if (is_active) return;
  const auto& jobs = jobs_[shard_of(user, config_.shards)];
  for (auto job = jobs.lower_bound({Kind::Push, user}); job != jobs.end() && job->first.user == user; ++job)
    tasks_.wake(job->second.task);
}

bool ShardJobs::start_worker(UserId user, Kind kind) {
  const ShardId shard = shard_of(user, config_.shards);
  const Key key{kind, user};
  const auto& jobs = jobs_[shard];
  if (!jobs.contains(key) && workers_in(jobs, kind) >= shard_workers_max) return false;
  trigger(shard, key);
  return true;
}

void ShardJobs::trigger(ShardId shard, Key key, std::int64_t delay_ms) {
  if (shards_.led(shard) == nullptr) return;
  Job& job = jobs_[shard][key];
  if (job.task != 0) {
    job.runs_again = true;
    return tasks_.wake(job.task);
  }
  ++job_count_;
  const auto done = [this, shard, key](Now, api::Call&, const client::Error* error, Outputs&) {
    const auto finished = jobs_[shard].extract(key);
    CHASQUI_ASSERT(!finished.empty(), "a job that was stopped does not finish");
    const bool runs_again = finished.mapped().runs_again;
    --job_count_;
    if (runs_again || error != nullptr) trigger(shard, key, error != nullptr ? 1'000 : 0);
  };
  job.task =
      tasks_.start([&](api::Call& call) { return after_delay(call, delay_ms, body_of(call, shard, key)); }, done);
}

api::Task<> ShardJobs::body_of(api::Call& call, ShardId shard, Key key) {
  switch (key.kind) {
    case Kind::FindWork: return api::find_pending_work(call, shard);
    case Kind::Worker: return api::do_pending_work(call, key.user);
    case Kind::ExpiredRecords: return api::remove_expired_records(call, shard);
    case Kind::NameIndex: return api::build_name_index(call, shard);
    case Kind::FindGroupWork: return api::find_group_work(call, shard);
    case Kind::GroupWorker: return api::do_group_work(call, key.user);
    case Kind::Leavers: return api::flag_leavers(call, shard);
    case Kind::FindPushes: return api::find_due_pushes(call, shard);
    case Kind::Push: return api::deliver_pushes(call, key.user, key.device);
    case Kind::Retention: break;
  }
  return api::enforce_retention(call, shard);
}

std::uint64_t ShardJobs::workers_in(const Jobs& jobs, Kind kind) {
  std::uint64_t workers = 0;
  for (auto job = jobs.lower_bound({kind}); job != jobs.end() && job->first.kind == kind; ++job) ++workers;
  return workers;
}

std::uint64_t ShardJobs::workers_most() const {
  std::uint64_t most = 0;
  for (const auto& [shard, jobs] : jobs_)
    most = std::max({most, workers_in(jobs), workers_in(jobs, Kind::GroupWorker)});
  return most;
}

// Push jobs sort last, and only they can be many.
std::uint64_t ShardJobs::push_jobs() const {
  std::uint64_t others = 0;
  for (const auto& [shard, jobs] : jobs_)
    others += static_cast<std::uint64_t>(std::distance(jobs.begin(), jobs.lower_bound({Kind::Push})));
  return job_count_ - others;
}

void ShardJobs::check_invariants() const {
  std::set<TaskScheduler::TaskId> running;
  for (const auto& [id, jobs] : jobs_) {
    CHASQUI_ASSERT(jobs.empty() || shards_.led(id) != nullptr, "a shard's jobs end with its leadership");
    for (const auto& [key, job] : jobs) {
      const bool is_own = running.insert(job.task).second;
      CHASQUI_ASSERT(is_own && tasks_.contains(job.task), "each job has a running task of its own");
      const bool is_of_user = key.kind == Kind::Worker || key.kind == Kind::GroupWorker || key.kind == Kind::Push;
      CHASQUI_ASSERT(is_of_user ? shard_of(key.user, config_.shards) == id : !key.user,
                     "a job runs once for its shard, or once for a user of that shard");
    }
  }
  for (const auto& [id, cutoff_ms] : tasks_.context().client_cutoffs_ms)
    CHASQUI_ASSERT(cutoff_ms >= 0 && shards_.led(id) != nullptr, "only a running job tells clients what to erase");
  CHASQUI_ASSERT(running.size() == job_count_, "the count of jobs equals the jobs that are held");
  for (const Shard* shard : shards_.held()) {
    if (!shard->led() || !shard->leading->has_record_jobs) continue;
    CHASQUI_ASSERT(jobs_.contains(shard->id) && jobs_.at(shard->id).contains({Kind::ExpiredRecords}),
                   "a leader keeps removing expired records");
  }
}

}  // namespace chasqui
