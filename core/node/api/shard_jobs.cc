#include "core/node/api/shard_jobs.h"

#include "core/api/entry_points.h"

namespace chasqui {
namespace {

// Beyond this, a push waits in its queue. Retries get only half, so that an outage leaves room for new messages.
constexpr std::size_t jobs_per_node_max = 16'384;

api::Task<> after_delay(api::Call& call, std::int64_t delay_ms, api::Task<> task) {
  co_await call.sleep(delay_ms);
  co_await task;
}

}  // namespace

ShardJobs::ShardJobs(const NodeConfig& config, TaskScheduler& tasks) : config_(config), tasks_(tasks) {
  tasks_.context().start_worker = [this](UserId user) { return start_worker(user); };
  tasks_.context().retry_push = [this](UserId user, DeviceId device) { return retry_push(user, device); };
  tasks_.context().rescan_pushes = [this](ShardId shard) { trigger(shard, {Kind::FindPushes}); };
}

void ShardJobs::start_due(Shard& shard) {
  Leading& leading = *shard.leading;
  if (shard.machine.numbers().has_records() && !std::exchange(leading.has_record_jobs, true)) {
    for (const Kind kind : {Kind::FindWork, Kind::ExpiredRecords, Kind::Retention, Kind::FindPushes})
      trigger(shard.id, {kind});
  }
  const bool wants_index = config_.accounts.directory && shard.machine.level() >= levels::administration &&
                           shard.id != map_shard_of(config_.shards);
  if (wants_index && !std::exchange(leading.has_index_job, true)) trigger(shard.id, {Kind::NameIndex});
}

void ShardJobs::stop(ShardId shard) {
  const auto stopped = jobs_.extract(shard);
  if (!stopped) return;
  job_count_ -= stopped.mapped().size();
  for (const auto& [key, job] : stopped.mapped()) tasks_.cancel(job.task);
}

void ShardJobs::work_pending(UserId user) {
  if (!start_worker(user)) trigger(shard_of(user, config_.shards), {Kind::FindWork});
}

void ShardJobs::retention_changed(ShardId shard) {
  trigger(shard, {Kind::Retention});
}

void ShardJobs::push_queued(UserId user, DeviceId device) {
  const ShardId shard = shard_of(user, config_.shards);
  const Key key{Kind::Push, user, device};
  trigger(shard, job_count_ < jobs_per_node_max || jobs_[shard].contains(key) ? key : Key{Kind::FindPushes});
}

bool ShardJobs::retry_push(UserId user, DeviceId device) {
  const ShardId shard = shard_of(user, config_.shards);
  const Key key{Kind::Push, user, device};
  if (jobs_[shard].contains(key)) return true;
  if (job_count_ >= jobs_per_node_max / 2) return false;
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

bool ShardJobs::start_worker(UserId user) {
  constexpr int jobs_per_shard_max = 256;  // without pushes
  const ShardId shard = shard_of(user, config_.shards);
  const Key key{Kind::Worker, user};
  const auto& jobs = jobs_[shard];
  if (!jobs.contains(key) && std::distance(jobs.begin(), jobs.lower_bound({Kind::Push})) >= jobs_per_shard_max)
    return false;
  trigger(shard, key);
  return true;
}

void ShardJobs::trigger(ShardId shard, Key key, std::int64_t delay_ms) {
  Job& job = jobs_[shard][key];
  if (job.task != 0) {
    job.runs_again = true;
    return tasks_.wake(job.task);
  }
  ++job_count_;
  const auto done = [this, shard, key](Now, api::Call&, const client::Error* error, Outputs&) {
    const bool runs_again = jobs_[shard].extract(key).mapped().runs_again;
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
    case Kind::FindPushes: return api::find_due_pushes(call, shard);
    case Kind::Push: return api::deliver_pushes(call, key.user, key.device);
    case Kind::Retention: break;
  }
  return api::enforce_retention(call, shard);
}

}  // namespace chasqui
