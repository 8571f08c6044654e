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

std::uint64_t bit_of(shard::Job job) {
  return std::uint64_t{1} << static_cast<unsigned>(job);
}

}  // namespace

ShardJobs::ShardJobs(const NodeConfig& config, const Shards& shards, TaskScheduler& tasks)
    : config_(config), shards_(shards), tasks_(tasks) {
  tasks_.context().start_job = [this](ShardId shard, const Key& key) { return start_found(shard, key); };
}

void ShardJobs::start_due(Shard& shard) {
  std::uint64_t& started = shard.leading->started_jobs;
  const bool has_records = shard.machine.numbers().has_records();
  for (const shard::JobSpec& spec : shard::jobs()) {
    if ((started & bit_of(spec.job)) != 0 || spec.finder) continue;
    const bool is_wanted = spec.policy == nullptr
                               ? has_records
                               : config_.accounts.*spec.policy && shard.id != map_shard_of(config_.shards);
    if (!is_wanted || shard.machine.level() < spec.level) continue;
    started |= bit_of(spec.job);
    trigger(shard.id, {spec.job});
  }
}

void ShardJobs::stop(ShardId shard) {
  tasks_.context().client_cutoffs_ms.erase(shard);
  tasks_.context().attention.erase(shard);
  const auto stopped = jobs_.extract(shard);
  if (!stopped) return;
  for (const auto& [key, job] : stopped.mapped()) {
    if (key.device) --device_jobs_;
    tasks_.cancel(job.task);
  }
}

void ShardJobs::wake(ShardId shard, const Key& key) {
  const shard::JobSpec& spec = shard::spec_of(key.job);
  auto& cutoffs = tasks_.context().client_cutoffs_ms;
  if (spec.sets_client_cutoff && cutoffs.contains(shard)) cutoffs[shard] = 0;  // until the job has read the new setting
  const Jobs& jobs = jobs_[shard];
  const bool can_run = jobs.contains(key) || has_room(jobs, key, push_jobs_max);
  trigger(shard, can_run ? key : Key{spec.finder.value_or(key.job)});
}

bool ShardJobs::start_found(ShardId shard, const Key& key) {
  const Jobs& jobs = jobs_[shard];
  if (key.user && jobs.contains(key)) return true;
  if (!has_room(jobs, key, push_jobs_max / 2)) return false;  // A backlog must leave room for new work.
  trigger(shard, key);
  return true;
}

bool ShardJobs::has_room(const Jobs& jobs, const Key& key, std::uint64_t device_jobs_max) const {
  if (key.device) return device_jobs_ < device_jobs_max;
  return !key.user || workers_in(jobs, key.job) < shard_workers_max;
}

// The earliest one, because a shard that has missed a change of the setting may still have a later one.
std::int64_t ShardJobs::client_cutoff_ms() const {
  const auto& cutoffs = tasks_.context().client_cutoffs_ms;
  return cutoffs.empty() ? 0
                         : std::ranges::min_element(cutoffs, {}, [](const auto& one) { return one.second; })->second;
}

void ShardJobs::set_attention(Now now, UserId user, DeviceId device, bool is_active) {
  tasks_.context().attention[shard_of(user, config_.shards)].set(now.mono, user, device, is_active);
  if (is_active) return;
  const auto& jobs = jobs_[shard_of(user, config_.shards)];
  for (const shard::JobSpec& spec : shard::jobs()) {
    if (!spec.wakes_on_inattention) continue;
    const auto end = jobs.upper_bound({spec.job, user, DeviceId(UINT64_MAX)});
    for (auto job = jobs.lower_bound({spec.job, user}); job != end; ++job) tasks_.wake(job->second.task);
  }
}

void ShardJobs::trigger(ShardId shard, Key key, std::int64_t delay_ms) {
  if (shards_.led(shard) == nullptr) return;
  if (key.user && shard_of(key.user, config_.shards) != shard) return;  // A peer's transaction can name any user.
  Job& job = jobs_[shard][key];
  if (job.task != 0) {
    job.runs_again = true;
    return tasks_.wake(job.task);
  }
  if (key.device) ++device_jobs_;
  const auto done = [this, shard, key](Now, api::Call&, const client::Error* error, Outputs&) {
    const auto finished = jobs_[shard].extract(key);
    CHASQUI_ASSERT(!finished.empty(), "a job that was stopped does not finish");
    const bool runs_again = finished.mapped().runs_again;
    if (key.device) --device_jobs_;
    if (runs_again || error != nullptr) trigger(shard, key, error != nullptr ? 1'000 : 0);
  };
  job.task =
      tasks_.start([&](api::Call& call) { return after_delay(call, delay_ms, api::run_job(call, shard, key)); }, done);
}

std::uint64_t ShardJobs::workers_in(const Jobs& jobs, shard::Job job) {
  std::uint64_t workers = 0;
  for (auto it = jobs.upper_bound({job}); it != jobs.end() && it->first.job == job; ++it) ++workers;
  return workers;
}

std::uint64_t ShardJobs::workers_most() const {
  std::uint64_t most = 0;
  for (const shard::JobSpec& spec : shard::jobs()) {
    if (spec.scope != shard::JobScope::User) continue;
    for (const auto& [shard, jobs] : jobs_) most = std::max(most, workers_in(jobs, spec.job));
  }
  return most;
}

void ShardJobs::check_invariants() const {
  std::set<TaskScheduler::TaskId> running;
  std::uint64_t device_jobs = 0;
  for (const auto& [id, jobs] : jobs_) {
    CHASQUI_ASSERT(jobs.empty() || shards_.led(id) != nullptr, "a shard's jobs end with its leadership");
    for (const auto& [key, job] : jobs) {
      const bool is_own = running.insert(job.task).second;
      CHASQUI_ASSERT(is_own && tasks_.contains(job.task), "each job has a running task of its own");
      const shard::JobScope scope = shard::spec_of(key.job).scope;
      CHASQUI_ASSERT(!key.user || (scope != shard::JobScope::Shard && shard_of(key.user, config_.shards) == id),
                     "a job runs once for its shard, or once for a user of that shard");
      if (scope == shard::JobScope::Device) ++device_jobs;
    }
  }
  for (const auto& [id, cutoff_ms] : tasks_.context().client_cutoffs_ms)
    CHASQUI_ASSERT(cutoff_ms >= 0 && shards_.led(id) != nullptr, "only a running job tells clients what to erase");
  CHASQUI_ASSERT(device_jobs == device_jobs_, "the count of jobs equals the jobs that are held");
  for (const Shard* shard : shards_.held()) {
    for (const shard::JobSpec& spec : shard::jobs()) {
      if (!spec.never_ends || !shard->led() || (shard->leading->started_jobs & bit_of(spec.job)) == 0) continue;
      CHASQUI_ASSERT(jobs_.contains(shard->id) && jobs_.at(shard->id).contains({spec.job}),
                     "a periodic job runs until the leader changes");
    }
  }
}

}  // namespace chasqui
