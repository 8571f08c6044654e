#include "core/node/api/shard_jobs.h"

#include "core/api/entry_points.h"

namespace chasqui {
namespace {

api::Task<> after_delay(api::Call& call, std::int64_t delay_ms, api::Task<> task) {
  co_await call.sleep(delay_ms);
  co_await task;
}

}  // namespace

ShardJobs::ShardJobs(const NodeConfig& config, TaskScheduler& tasks) : config_(config), tasks_(tasks) {
  tasks_.context().start_worker = [this](UserId user) { return start_worker(user); };
}

void ShardJobs::start_due(Shard& shard) {
  Leading& leading = *shard.leading;
  if (shard.machine.numbers().has_records() && !std::exchange(leading.has_record_jobs, true)) {
    for (const Kind kind : {Kind::FindWork, Kind::ExpiredRecords, Kind::Retention}) trigger(shard.id, {kind, UserId()});
  }
  const bool wants_index = config_.accounts.directory && shard.machine.level() >= levels::administration &&
                           shard.id != map_shard_of(config_.shards);
  if (wants_index && !std::exchange(leading.has_index_job, true)) trigger(shard.id, {Kind::NameIndex, UserId()});
}

void ShardJobs::stop(ShardId shard) {
  const auto stopped = jobs_.extract(shard);
  if (!stopped) return;
  for (const auto& [key, job] : stopped.mapped()) tasks_.cancel(job.task);
}

void ShardJobs::work_pending(UserId user) {
  if (!start_worker(user)) trigger(shard_of(user, config_.shards), {Kind::FindWork, UserId()});
}

void ShardJobs::retention_changed(ShardId shard) {
  trigger(shard, {Kind::Retention, UserId()});
}

bool ShardJobs::start_worker(UserId user) {
  constexpr std::size_t jobs_per_shard_max = 256;
  const ShardId shard = shard_of(user, config_.shards);
  const Key key{Kind::Worker, user};
  if (jobs_[shard].size() >= jobs_per_shard_max && !jobs_[shard].contains(key)) return false;
  trigger(shard, key);
  return true;
}

void ShardJobs::trigger(ShardId shard, Key key, std::int64_t delay_ms) {
  Job& job = jobs_[shard][key];
  if (job.task != 0) {
    job.runs_again = true;
    return tasks_.wake(job.task);
  }
  const auto done = [this, shard, key](Now, api::Call&, const client::Error* error, Outputs&) {
    const bool runs_again = jobs_[shard].extract(key).mapped().runs_again;
    if (runs_again || error != nullptr) trigger(shard, key, error != nullptr ? 1'000 : 0);
  };
  job.task =
      tasks_.start([&](api::Call& call) { return after_delay(call, delay_ms, body_of(call, shard, key)); }, done);
}

api::Task<> ShardJobs::body_of(api::Call& call, ShardId shard, Key key) {
  switch (key.first) {
    case Kind::FindWork: return api::find_pending_work(call, shard);
    case Kind::Worker: return api::do_pending_work(call, key.second);
    case Kind::ExpiredRecords: return api::remove_expired_records(call, shard);
    case Kind::NameIndex: return api::build_name_index(call, shard);
    case Kind::Retention: break;
  }
  return api::enforce_retention(call, shard);
}

}  // namespace chasqui
