// A majority elects a leader however slow its disks are.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <random>
#include <utility>
#include <vector>

#include "core/replica/test_bench.h"

namespace chasqui::replica::election_test {
namespace {

// The first replicas of a Raft group, whose other voters are dead. A message takes 1 ms.
class Survivors {
 public:
  Survivors(const peer::Configuration& voters, const std::vector<std::int64_t>& sync_ms, const Rules& rules = Rules()) {
    for (const std::int64_t delay : sync_ms) {
      Member& member = members_.emplace_back(Member{.bench = Bench(members_.size() + 1, rules), .sync_ms = delay});
      member.bench.have(voters);
      member.bench.boot();
    }
  }

  // Returns the time until a leader has committed an entry of its term, or nullopt if that takes over a minute.
  std::optional<std::int64_t> elect() {
    for (std::int64_t elapsed_ms = 0; elapsed_ms < 60'000; ++elapsed_ms) {
      advance();
      if (std::ranges::any_of(members_, [](const Member& one) { return one.bench.group->leads(); })) return elapsed_ms;
    }
    return std::nullopt;
  }

 private:
  struct Member {
    Bench bench;
    std::int64_t sync_ms = 0;
    std::uint64_t syncing = 0;  // the last write of the sync that is in progress or has just ended
    std::optional<std::int64_t> synced_at_ms = std::nullopt;
  };

  static void run_disk(Member& member) {
    if (member.synced_at_ms && *member.synced_at_ms <= member.bench.ms) {
      member.synced_at_ms.reset();
      member.bench.sync_to(member.syncing);
    }
    if (member.synced_at_ms || member.syncing == member.bench.writes()) return;
    member.syncing = member.bench.writes();
    member.synced_at_ms = member.bench.ms + member.sync_ms;
  }

  void advance() {
    std::vector<peer::RaftMessage> in_flight;
    for (Member& member : members_) {
      ++member.bench.ms;
      for (peer::RaftMessage& message : member.bench.take_messages()) in_flight.push_back(std::move(message));
    }
    for (const peer::RaftMessage& message : in_flight) {
      if (message.to() <= members_.size()) members_[message.to() - 1].bench.receive(message);
    }
    for (Member& member : members_) {
      run_disk(member);
      if (member.bench.group->deadline() <= member.bench.now().mono) member.bench.tick();
      member.bench.group->check_invariants();
    }
  }

  std::deque<Member> members_;
};

// A candidate stands within 1 s. Its vote, the voters' votes and its first entry then take one sync each.
TEST(SlowElections, a_majority_elects_a_leader_within_one_timeout_and_three_syncs) {
  std::mt19937_64 random(96);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  for (int round = 0; round < 24; ++round) {
    const peer::Configuration voters = round % 2 == 0 ? servers({1, 2, 3}) : servers({1, 2, 3, 4});
    std::vector<std::int64_t> sync_ms(round % 2 == 0 ? 2 : 3);
    for (std::int64_t& delay : sync_ms) delay = random() % 3 == 0 ? 1 : static_cast<std::int64_t>(random() % 2'500);
    SCOPED_TRACE(::testing::PrintToString(sync_ms));
    EXPECT_LE(Survivors(voters, sync_ms).elect().value_or(60'000), 1'000 + (3 * std::ranges::max(sync_ms)) + 200);
  }
}

TEST(SlowElections, without_rules_28_and_29_slow_disks_elect_nobody) {
  CHASQUI_NEEDS_SWITCHES();
  const Rules rules{.wait_for_own_vote = false, .count_late_votes = false};
  EXPECT_FALSE(Survivors(servers({1, 2, 3}), {600, 600}, rules).elect());
}

// Replica 1 has stood in term 2, and is requesting pre-votes for term 3.
void time_out_as_candidate(Bench& bench, const peer::Configuration& voters,
                           const std::vector<std::uint64_t>& granting) {
  bench.have(voters);
  bench.boot();
  bench.sleep_until_deadline();
  for (const std::uint64_t voter : granting) bench.receive(bench.vote_result(voter, 2, true, true));
  bench.sync();
  ASSERT_EQ(bench.group->term(), RaftTerm(2));
  bench.sleep_until_deadline();
}

TEST(SlowElections, pre_votes_for_the_next_term_do_not_add_to_late_votes) {
  Bench bench(1);
  time_out_as_candidate(bench, servers({1, 2, 3, 4, 5}), {2, 3});
  bench.receive(bench.vote_result(2, 3, true, true));
  bench.receive(bench.vote_result(3, 2, true, false));
  EXPECT_FALSE(bench.group->is_leader());
  bench.sleep_until_deadline();
  bench.receive(bench.vote_result(4, 2, true, false));
  EXPECT_TRUE(bench.group->is_leader());
  EXPECT_EQ(bench.group->term(), RaftTerm(2));
}

TEST(SlowElections, a_late_refusal_or_a_vote_of_an_older_term_elects_nobody) {
  Bench bench(1);
  time_out_as_candidate(bench, servers({1, 2, 3, 4, 5}), {2, 3});
  bench.receive(bench.vote_result(2, 2, false, false));
  bench.receive(bench.vote_result(3, 1, true, false));
  bench.receive(bench.vote_result(4, 2, true, false));
  EXPECT_FALSE(bench.group->is_leader());
}

// That leader may have changed the configuration, in which the same votes could be a majority.
TEST(SlowElections, a_late_vote_does_not_count_after_another_replica_has_led_the_term) {
  Bench bench(1);
  time_out_as_candidate(bench, servers({1, 2, 3}), {2});
  bench.receive(bench.append(3, 2, 1, 1, {}));
  bench.sleep_until_deadline();
  bench.receive(bench.vote_result(2, 2, true, false));
  EXPECT_FALSE(bench.group->is_leader());
}

}  // namespace
}  // namespace chasqui::replica::election_test
