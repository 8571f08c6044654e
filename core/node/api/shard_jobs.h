// The background jobs of the shards that a node leads. A shard that has never had a record runs none.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "core/node/api/scheduler.h"
#include "core/node/shards.h"

namespace chasqui {

class ShardJobs {
 public:
  ShardJobs(const NodeConfig& config, const Shards& shards, TaskScheduler& tasks);

  // Starts the jobs that the shard's state calls for, once per leadership.
  void start_due(Shard& shard);
  void stop(ShardId shard);

  void work_pending(UserId user);
  void group_work_pending(UserId user);
  void retention_changed(ShardId shard);
  void leaver_work(ShardId shard);
  void push_queued(UserId user, DeviceId device);
  void set_attention(Now now, UserId user, DeviceId device, bool is_active);

  [[nodiscard]] std::int64_t client_cutoff_ms() const;  // see client.Pong.erase_before_ms
  [[nodiscard]] std::uint64_t workers_most() const;     // of one kind in one shard
  [[nodiscard]] std::uint64_t push_jobs() const;
  void check_invariants() const;

 private:
  enum class Kind : std::uint8_t {
    FindWork,
    Worker,
    ExpiredRecords,
    NameIndex,
    Retention,
    Leavers,
    FindGroupWork,
    GroupWorker,
    FindPushes,
    Push
  };
  struct Key {
    Kind kind;
    UserId user = {};
    DeviceId device = {};
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Job {
    TaskScheduler::TaskId task = 0;
    bool runs_again = false;  // work has arrived that the current run may miss
  };
  using Jobs = std::map<Key, Job>;

  [[nodiscard]] static std::uint64_t workers_in(const Jobs& jobs, Kind kind = Kind::Worker);
  // Starts a job, or wakes it if it is running. A job that fails starts again after a second. Does nothing if the shard
  // is not led here.
  void trigger(ShardId shard, Key key, std::int64_t delay_ms = 0);
  bool start_worker(UserId user, Kind kind = Kind::Worker);
  bool retry_push(UserId user, DeviceId device);
  static api::Task<> body_of(api::Call& call, ShardId shard, Key key);

  const NodeConfig& config_;
  const Shards& shards_;
  TaskScheduler& tasks_;
  std::map<ShardId, Jobs> jobs_;
  std::size_t job_count_ = 0;  // in all shards
};

}  // namespace chasqui
