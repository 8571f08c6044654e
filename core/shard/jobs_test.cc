#include "core/shard/jobs.h"

#include <gtest/gtest.h>

#include "core/shard/group_work.h"
#include "core/shard/records.h"

namespace chasqui::shard::jobs_test {

const ShardId home(3);
const UserId ana(77);

TEST(Jobs, a_record_in_a_queue_names_its_job_and_user) {
  EXPECT_EQ(job_of_record(home, pending_key(home, ana, "chat")), (JobKey{Job::PendingWork, ana}));
  EXPECT_EQ(job_of_record(home, group_work_key(home, ana, GroupWorkKind::Review)), (JobKey{Job::GroupWork, ana}));
  EXPECT_EQ(job_of_record(home, record_key(home, Table::Settings, sweep_setting)), JobKey{Job::Retention});
}

TEST(Jobs, other_records_wake_no_job) {
  for (const std::string& key : {claimed_groups_key(home, ana), record_key(home, Table::Settings, vapid_setting),
                                 record_key(home, Table::Pending, "short"), pending_key(home, UserId(), "chat"),
                                 pending_key(ShardId(4), ana, "chat")})
    EXPECT_EQ(job_of_record(home, key), std::nullopt);
}

}  // namespace chasqui::shard::jobs_test
