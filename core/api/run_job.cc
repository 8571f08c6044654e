// Dispatches a row of the table of jobs (core/shard/jobs.h) to its coroutine.
#include "core/api/entry_points.h"
#include "core/api/rows.h"

namespace chasqui::api {
namespace {

Task<> start_queued_users(Call& call, ShardId shard, shard::Job job) {
  for (Scan scan(shard::queue_prefix(shard, job), 64); !scan.is_done();) {
    const peer::ApiRows page = co_await scan.next(call);
    UserId last;
    for (const peer::StateRow& row : page.rows()) {
      const std::optional<shard::JobKey> key = shard::job_of_record(shard, row.key());
      if (!key || key->user == last) continue;
      last = key->user;
      while (!call.context.start_job(shard, *key)) co_await call.sleep(1'000);
    }
    if (last && !scan.is_done()) scan.skip_to(keys::prefix_end(shard::queue_prefix(shard, job, last)));
  }
}

Task<> run_scoped(ShardJob& coroutine, Call& call, ShardId shard, const shard::JobKey&) {
  return coroutine(call, shard);
}

Task<> run_scoped(UserJob& coroutine, Call& call, ShardId shard, const shard::JobKey& key) {
  return key.user ? coroutine(call, key.user) : start_queued_users(call, shard, key.job);
}

Task<> run_scoped(DeviceJob& coroutine, Call& call, ShardId, const shard::JobKey& key) {
  return coroutine(call, key.user, key.device);
}

}  // namespace

Task<> run_job(Call& call, ShardId shard, shard::JobKey key) {
  switch (key.job) {
#define CHASQUI_JOB(name, scope, coroutine, ...) \
  case shard::Job::name: return run_scoped(coroutine, call, shard, key);
    CHASQUI_JOBS(CHASQUI_JOB)
#undef CHASQUI_JOB
  }
  return {};
}

}  // namespace chasqui::api
