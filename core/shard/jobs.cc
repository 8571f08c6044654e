#include "core/shard/jobs.h"

#include <algorithm>
#include <cstddef>

#include "core/base/account_policy.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/records.h"

namespace chasqui::shard {
namespace {

constexpr JobSpec job_table[] = {
#define CHASQUI_JOB(Name, Scope, coroutine, ...) \
  {.job = Job::Name, .name = #Name, .scope = JobScope::Scope, __VA_ARGS__},
    CHASQUI_JOBS(CHASQUI_JOB)
#undef CHASQUI_JOB
};

constexpr bool is_resumable(const JobSpec& spec) {
  if (spec.scope == JobScope::Device) return spec.finder && !spec.queue.table;
  return spec.scope == JobScope::Shard || spec.finder || spec.queue.table;
}
static_assert(std::ranges::all_of(job_table, is_resumable),
              "a job of a user needs a queue or a finder, and a job of a device needs a finder and no queue");

constexpr bool shares_queue(const JobSpec& spec) {
  return spec.queue.table && std::ranges::any_of(job_table, [&](const JobSpec& other) {
           return other.job != spec.job && other.queue.table == spec.queue.table &&
                  other.queue.prefix.starts_with(spec.queue.prefix);
         });
}
static_assert(std::ranges::none_of(job_table, shares_queue), "the queues of two jobs overlap: change one prefix");
static_assert(std::size(job_table) <= 64, "Leading::started_jobs has one bit for each job");

}  // namespace

std::span<const JobSpec> jobs() {
  return job_table;
}

const JobSpec& spec_of(Job job) {
  return jobs()[static_cast<std::size_t>(job)];
}

std::string queue_prefix(ShardId shard, Job job, UserId user) {
  const JobQueue& queue = spec_of(job).queue;
  CHASQUI_ASSERT(queue.table.has_value(), "the job has a queue");
  const std::string prefix = record_key(shard, *queue.table, queue.prefix);
  return user ? prefix + big_endian_64(user.value()) : prefix;
}

std::optional<JobKey> job_of_record(ShardId shard, std::string_view key) {
  for (const JobSpec& spec : job_table) {
    if (!spec.queue.table) continue;
    const std::string prefix = queue_prefix(shard, spec.job);
    if (!key.starts_with(prefix)) continue;
    if (spec.scope == JobScope::Shard) return JobKey{spec.job};
    if (key.size() < prefix.size() + sizeof(std::uint64_t)) continue;
    if (const UserId user(first_8(key.substr(prefix.size()))); user) return JobKey{spec.job, user};
  }
  return std::nullopt;
}

}  // namespace chasqui::shard
