// The table of durable jobs (docs/internals/add_a_feature.md).
//
// A shard's leader runs them. A job keeps its progress in replicated state or can start over, because it is cancelled
// when the leader changes. Every new leader starts it, and the consequence WorkQueued wakes it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace chasqui {
struct AccountPolicy;
}

namespace chasqui::shard {

// The columns: the name, the JobScope, the coroutine in core/api/, and further members of JobSpec.
#define CHASQUI_JOBS(X)                                                                                                \
  X(PendingWork, User, do_pending_work, .queue = {Table::Pending}, .wakes_on_removal = true, .reviews_polls = true)    \
  X(ExpiredRecords, Shard, remove_expired_records, .never_ends = true)                                                 \
  X(Retention, Shard, enforce_retention, .queue = {Table::Settings, sweep_setting}, .wakes_on_removal = true,          \
    .sets_client_cutoff = true)                                                                                        \
  X(Leavers, Shard, flag_leavers, )                                                                                    \
  X(DuePushes, Shard, find_due_pushes, )                                                                               \
  X(Push, Device, deliver_pushes, .finder = Job::DuePushes, .wakes_on_inattention = true)                              \
  X(GroupWork, User, do_group_work, .queue = {Table::GroupWork, "w"}, .level = levels::organizations)                  \
  X(ScimGroups, Shard, follow_scim_groups, .queue = {Table::Work, "scim/"}, .level = levels::scim_lifecycle)           \
  X(PassiveMembers, Shard, flag_passive_members, .queue = {Table::Work, "passive/"}, .level = levels::passive_members) \
  X(NameIndex, Shard, build_name_index, .level = levels::administration, .policy = &AccountPolicy::directory)

enum class Job : std::uint8_t {
#define CHASQUI_JOB(name, ...) name,
  CHASQUI_JOBS(CHASQUI_JOB)
#undef CHASQUI_JOB
};

// What one instance of a job serves. core/node_sizes.h limits the instances for users and for devices.
enum class JobScope : std::uint8_t { Shard, User, Device };

// One instance of a job in a shard.
struct JobKey {
  Job job;
  UserId user = {};
  DeviceId device = {};
  friend auto operator<=>(const JobKey&, const JobKey&) = default;
};

enum class Table : char;

// The records that hold a job's work. For a job of a user, the user's ID follows the prefix.
struct JobQueue {
  std::optional<Table> table = {};
  std::string_view prefix = {};
};

struct JobSpec {
  Job job;
  std::string_view name;
  JobScope scope;
  // A transaction that writes to the queue wakes the job. Any other command adds WorkQueued itself.
  JobQueue queue = {};
  bool wakes_on_removal = false;  // of a record in the queue
  // The job that starts the instances for a new leader, and those that were over the limit. Without one, the node
  // starts an instance for each user in the queue.
  std::optional<Job> finder = {};
  std::uint32_t level = 0;  // the feature level from which a leader starts the job
  // If set, a leader starts the job if this setting is on. Otherwise it does so once the shard has had a record.
  bool AccountPolicy::* policy = nullptr;
  bool never_ends = false;
  bool reviews_polls = false;         // New work may also end the user's long polls.
  bool sets_client_cutoff = false;    // New work invalidates the shard's entry in api::Context::client_cutoffs_ms.
  bool wakes_on_inattention = false;  // It also wakes when its user stops looking at a device.
};

[[nodiscard]] std::span<const JobSpec> jobs();
[[nodiscard]] const JobSpec& spec_of(Job job);

// The prefix of the keys in a job's queue: of all, or of one user's.
[[nodiscard]] std::string queue_prefix(ShardId shard, Job job, UserId user = {});
// The instance whose queue contains the record `key`.
[[nodiscard]] std::optional<JobKey> job_of_record(ShardId shard, std::string_view key);

}  // namespace chasqui::shard
