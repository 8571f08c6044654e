// Checks the limits on concurrency with a simulated clock.
#include "runtime/outbound/send_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace chasqui::outbound::send_queue_test {

class OutboundQueue : public ::testing::Test {
 protected:
  // Returns how many jobs the queue accepted.
  int offer(const std::string& origin, int count) {
    int accepted = 0;
    for (; accepted < count && queue.has_room(origin, now); ++accepted) {
      Job job;
      job.origin = origin;
      job.is_guarded = true;
      job.start_deadline = now + std::chrono::seconds(10);
      queue.push(std::move(job));
    }
    return accepted;
  }

  SendQueue::Due pop(bool is_guard_ready = true) {
    SendQueue::Due due;
    queue.pop_due(now, is_guard_ready, due);
    return due;
  }

  void complete_one(const std::string& origin, bool has_succeeded) {
    offer(origin, 1);
    queue.finish(pop().started.at(0), has_succeeded, now);
  }

  SendQueue queue;
  Clock::time_point now;
};

TEST_F(OutboundQueue, only_a_recent_success_raises_the_limit_of_an_origin) {
  complete_one("old", true);
  now += std::chrono::minutes(1);
  complete_one("healthy", true);
  complete_one("failed", true);
  complete_one("failed", false);
  for (const std::string origin : {"new", "old", "failed", "healthy"}) {
    EXPECT_EQ(offer(origin, 1000), 128);
    EXPECT_EQ(pop().started.size(), origin == "healthy" ? 64U : 4U) << origin;
  }
}

TEST_F(OutboundQueue, many_dead_origins_leave_room_for_a_healthy_one) {
  complete_one("healthy", true);
  for (int origin = 0; origin < 300; ++origin) offer(std::to_string(origin), 1000);
  EXPECT_EQ(pop().started.size(), 192U);
  EXPECT_EQ(offer("healthy", 100), 100);
  EXPECT_EQ(pop().started.size(), 64U);
}

TEST_F(OutboundQueue, the_totals_are_bounded_and_waiting_jobs_expire) {
  for (int origin = 0; origin < 20; ++origin) complete_one(std::to_string(origin), true);
  for (int origin = 0; origin < 20; ++origin) offer(std::to_string(origin), 1000);
  EXPECT_EQ(pop().started.size(), 256U);
  now += std::chrono::seconds(10);
  EXPECT_EQ(pop().expired.size(), 1024U - 256U);
  EXPECT_TRUE(queue.empty());
}

TEST_F(OutboundQueue, a_burst_of_pushes_is_queued_and_failures_do_not_throttle_its_origin) {
  queue = SendQueue(kPushLimits);
  EXPECT_EQ(offer("service", 5000), 4096);
  for (int round = 0; round < 4096 / 128; ++round) {
    const SendQueue::Due due = pop();
    ASSERT_EQ(due.started.size(), 128U);
    for (const Job& job : due.started) queue.finish(job, /*has_succeeded=*/false, now);
  }
  EXPECT_TRUE(queue.empty());
}

TEST_F(OutboundQueue, hanging_pushes_soon_make_way_for_others_up_to_a_limit) {
  queue = SendQueue(kPushLimits);
  offer("service", 1000);
  for (const std::size_t expected : {128U, 128U, 128U, 128U, 0U}) {
    EXPECT_EQ(pop().started.size(), expected);
    EXPECT_TRUE(pop().started.empty());
    now += kRecentPeriod;
  }
  offer("other", 100);
  EXPECT_EQ(pop().started.size(), 100U);
}

TEST_F(OutboundQueue, guarded_jobs_wait_until_the_peers_are_resolved) {
  offer("origin", 1);
  EXPECT_TRUE(pop(/*is_guard_ready=*/false).started.empty());
  EXPECT_EQ(pop().started.size(), 1U);
}

}  // namespace chasqui::outbound::send_queue_test
