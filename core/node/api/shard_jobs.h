// Runs the jobs of core/shard/jobs.h for the shards that a node leads.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "core/node/api/scheduler.h"
#include "core/node/shards.h"
#include "core/shard/jobs.h"

namespace chasqui {

class ShardJobs {
 public:
  ShardJobs(const NodeConfig& config, const Shards& shards, TaskScheduler& tasks);

  // Starts the jobs that the shard's state calls for, once per leadership.
  void start_due(Shard& shard);
  void stop(ShardId shard);

  // Starts or wakes a job for new work. At the limit of instances, it wakes the job's finder instead.
  void wake(ShardId shard, const shard::JobKey& key);
  void set_attention(Now now, UserId user, DeviceId device, bool is_active);

  [[nodiscard]] std::int64_t client_cutoff_ms() const;  // see client.Pong.erase_before_ms
  [[nodiscard]] std::uint64_t workers_most() const;     // the users of one job in one shard
  [[nodiscard]] std::uint64_t device_jobs() const { return device_jobs_; }
  void check_invariants() const;

 private:
  using Key = shard::JobKey;
  struct Job {
    TaskScheduler::TaskId task = 0;
    bool runs_again = false;  // work has arrived that the current run may miss
  };
  using Jobs = std::map<Key, Job>;

  [[nodiscard]] static std::uint64_t workers_in(const Jobs& jobs, shard::Job job);
  [[nodiscard]] bool has_room(const Jobs& jobs, const Key& key, std::uint64_t device_jobs_max) const;
  // Starts a job, or wakes it if it is running. A job that fails starts again after a second. Does nothing if the shard
  // is not led here.
  void trigger(ShardId shard, Key key, std::int64_t delay_ms = 0);
  bool start_found(ShardId shard, const Key& key);  // see api::Context::start_job

  const NodeConfig& config_;
  const Shards& shards_;
  TaskScheduler& tasks_;
  std::map<ShardId, Jobs> jobs_;
  std::uint64_t device_jobs_ = 0;  // in all shards
};

}  // namespace chasqui
