#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "core/identity/agreement.h"
#include "core/identity/bucket_claim.h"

namespace chasqui::identity::identity_test {
namespace {

using ::testing::HasSubstr;

std::string id_of(char letter) {
  return std::string(id_bytes, letter);
}

struct Node {
  Node(std::uint64_t number, char disk, std::optional<Identity> stored = std::nullopt, std::uint64_t epoch = 0,
       bool is_upgraded = false)
      : process(number),
        store(id_of(disk)),
        agreement({process, store, std::move(stored), HistoryEpoch(epoch), is_upgraded}) {}
  [[nodiscard]] const Identity& identity() const { return agreement.identity(); }

  ProcessId process;
  std::string store;
  Agreement agreement;
};

// Returns the refusal, or "".
std::string connect(Node& one, Node& other) {
  const absl::Status status = check_peer(one.process, one.identity(), other.process, other.identity());
  EXPECT_EQ(status, check_peer(other.process, other.identity(), one.process, one.identity()));
  EXPECT_LE(status.message().size(), 200U);
  one.agreement.hear(other.process, other.store, other.identity());
  other.agreement.hear(one.process, one.store, one.identity());
  one.agreement.check_invariants();
  return std::string(status.message());
}

Identity founded(char letter) {
  Node node(1, letter);
  node.agreement.generate_if_due({}, id_of(letter));
  return node.identity();
}

Identity rebuilt(const Identity& parent, Identity::Origin origin, char letter, std::uint64_t epoch) {
  return descend(parent, origin, id_of(letter), HistoryEpoch(epoch));
}

Storage claimed_by(const Identity& owner) {
  return {next_claim(owner, {std::nullopt, true}, 7)};
}

TEST(Identity, the_first_member_generates_it_once_all_run_this_version) {
  Node one(1, '1');
  Node two(2, '2');
  Node three(3, '3');
  const std::set<ProcessId> others{two.process, three.process};
  EXPECT_FALSE(one.agreement.is_admitted());
  EXPECT_EQ(connect(one, two) + connect(two, three), "");
  one.agreement.hear(three.process, three.store, *parse_from_peer(""));
  one.agreement.generate_if_due(others, id_of('a'));
  two.agreement.generate_if_due({one.process, three.process}, id_of('b'));
  EXPECT_EQ(one.identity().id() + two.identity().id(), "");
  EXPECT_TRUE(one.agreement.is_admitted());

  EXPECT_EQ(connect(one, three), "");
  one.agreement.generate_if_due(others, id_of('a'));
  EXPECT_EQ(connect(one, two), "");
  Node replaced(1, '4');
  EXPECT_EQ(connect(replaced, three), "");
  replaced.agreement.generate_if_due(others, id_of('c'));
  EXPECT_EQ(connect(replaced, two), "");
  EXPECT_EQ(replaced.identity().id(), id_of('a'));
}

TEST(Identity, members_with_two_ids_settle_on_one) {
  Node one(1, '1');
  Node two(2, '2');
  EXPECT_EQ(connect(one, two), "");
  one.agreement.generate_if_due({}, id_of('a'));
  two.agreement.generate_if_due({}, id_of('b'));
  EXPECT_EQ(connect(one, two), "");
  EXPECT_EQ(one.identity().id(), two.identity().id());
}

TEST(Identity, strangers_are_refused_with_the_cause_and_leave_no_trace) {
  Node original(4'001, 'a', founded('a'));
  Node copied(4'002, 'b', founded('b'));
  Node restored(4'003, 'c', rebuilt(founded('a'), Identity::RESTORED, 'c', 100));
  Node same_second(4'004, 'd', rebuilt(founded('a'), Identity::RESTORED, 'd', 100));
  Node by_older_version(4'005, 'e', std::nullopt, 101, true);
  Node upgraded_survivor(4'006, 'f', std::nullopt, 1, true);
  EXPECT_THAT(connect(original, copied), HasSubstr("the data of different clusters"));
  EXPECT_THAT(connect(original, restored), HasSubstr("node 4003 was restored without node 4001"));
  EXPECT_THAT(connect(restored, upgraded_survivor), HasSubstr("restored without"));
  EXPECT_THAT(connect(restored, same_second), HasSubstr("--parallel"));
  EXPECT_THAT(connect(restored, by_older_version), HasSubstr("--parallel"));
  EXPECT_FALSE(check_peer(restored.process, restored.identity(), ProcessId(1), *parse_from_peer("")).ok());
  EXPECT_EQ(restored.identity().stores_size(), 1);
  EXPECT_EQ(upgraded_survivor.identity().id(), "");
}

TEST(Identity, storage_passes_to_one_recovery_but_not_to_a_restore) {
  const Identity original = founded('a');
  const Identity recovered = rebuilt(original, Identity::RECOVERED, 'b', 100);
  const Identity restored = rebuilt(original, Identity::RESTORED, 'c', 101);
  EXPECT_TRUE(check_storage(rebuilt(recovered, Identity::RECOVERED, 'd', 102), claimed_by(original)).ok());
  EXPECT_FALSE(check_storage(restored, claimed_by(original)).ok());
  EXPECT_FALSE(check_storage(rebuilt(restored, Identity::RECOVERED, 'e', 102), claimed_by(original)).ok());
  const Storage taken{next_claim(recovered, claimed_by(original), 1)};
  EXPECT_THAT(std::string(check_storage(original, taken).message()), HasSubstr("recovered from this one"));
  EXPECT_FALSE(check_storage(rebuilt(original, Identity::RECOVERED, 'f', 100), taken).ok());
}

TEST(Identity, older_copies_and_older_versions_keep_their_storage) {
  Node before_upgrade(1, 'a', std::nullopt, 1, true);
  EXPECT_TRUE(check_storage(before_upgrade.identity(), {}).ok());
  EXPECT_FALSE(check_storage(founded('b'), {}).ok());
  before_upgrade.agreement.generate_if_due({}, id_of('z'));
  EXPECT_TRUE(check_storage(before_upgrade.identity(), claimed_by(founded('a'))).ok());
  const Node recovered_after_rollback(1, 'n', founded('a'), 100, true);
  EXPECT_EQ(recovered_after_rollback.identity().id(), "");
  EXPECT_TRUE(check_storage(recovered_after_rollback.identity(), claimed_by(founded('a'))).ok());
  const Node recovery_undone(1, 'a', rebuilt(founded('a'), Identity::RECOVERED, 'b', 100), 1);
  EXPECT_TRUE(is_same_cluster(recovery_undone.identity(), founded('a')));
}

TEST(Identity, ancestors_and_stores_are_bounded) {
  Identity identity = founded('a');
  for (std::uint64_t epoch = 2; epoch < 30; ++epoch) identity = rebuilt(identity, Identity::RECOVERED, 'b', epoch);
  Node node(1, '1', identity);
  for (std::uint64_t peer = 2; peer < 40; ++peer) node.agreement.hear(ProcessId(peer), id_of('p'), node.identity());
  identity = node.identity();
  EXPECT_TRUE(parse_from_peer(identity.SerializeAsString()));
  identity.add_ancestors();
  EXPECT_FALSE(parse_from_peer(identity.SerializeAsString()));
}

TEST(PeerRuns, a_restart_is_not_a_duplicate_but_two_live_runs_are) {
  const ProcessId peer(2);
  PeerRuns runs;
  runs.connected(peer, 10);
  EXPECT_EQ(runs.judge(peer, 10, {true, 0}), Presence::Alone);
  EXPECT_EQ(runs.judge(peer, 0, {true, 0}), Presence::Alone);
  EXPECT_EQ(runs.judge(peer, 11, {true, 12}), Presence::Unknown);
  EXPECT_EQ(runs.judge(peer, 11, {true, 11}), Presence::Duplicate);
  EXPECT_EQ(runs.judge(peer, 11, {false, 0}), Presence::Alone);
  runs.connected(peer, 11);
  EXPECT_EQ(runs.judge(peer, 10, {false, 0}), Presence::Duplicate);
}

class BucketClaims : public ::testing::Test {
 protected:
  static BucketClaim start(std::uint64_t seat, const BucketRecord& record = {}) {
    return {{"https://store/bucket/", {seat}, seconds(20)}, record};
  }
  void apply(const BucketClaim::Decision& decision) {
    if (decision.claim) found.claim = decision.claim;
    if (!decision.lease.empty() && std::ranges::count(found.leases, decision.lease) == 0)
      found.leases.push_back(decision.lease);
    if (!decision.lease.empty()) found.renewals[decision.lease] = decision.renewal;
    for (const std::string& name : decision.removed_leases) std::erase(found.leases, name);
  }
  absl::StatusCode check(BucketClaim& server, std::int64_t clock_ahead_ms = 0) {
    for (;;) {
      const BucketClaim::Decision decision =
          server.decide({now.mono, {now.wall.ms + clock_ahead_ms}}, own, found, token += 2);
      apply(decision);
      if (!absl::IsAborted(decision.permit)) return decision.permit.code();
    }
  }
  void pass(std::int64_t time_s) { now = {now.mono + seconds(time_s), {now.wall.ms + time_s * 1'000}}; }

  static constexpr absl::StatusCode permitted = absl::StatusCode::kOk;
  static constexpr absl::StatusCode waits = absl::StatusCode::kUnavailable;
  static constexpr absl::StatusCode refused = absl::StatusCode::kFailedPrecondition;
  Identity own = founded('a');
  BucketClaim::Found found{std::nullopt, true, {}};
  Now now{{1}, {1'800'000'000'000}};
  std::uint64_t token = 0;
  BucketClaim original = start(9);
};

TEST_F(BucketClaims, a_restart_does_not_wait_and_a_move_waits_for_one_lease) {
  EXPECT_EQ(check(original), permitted);
  BucketClaim restarted = start(9);
  EXPECT_EQ(check(restarted, 86'400'000), permitted);
  BucketClaim moved = start(2);
  EXPECT_EQ(check(moved), waits);
  pass(45);
  EXPECT_EQ(check(moved), permitted);
  EXPECT_EQ(found.leases.size(), 1U);
}

TEST_F(BucketClaims, a_copy_stays_refused_until_the_operator_deletes_the_claim) {
  EXPECT_EQ(check(original), permitted);
  found.is_empty = false;
  BucketClaim copy = start(2, original.record());
  for (const absl::StatusCode expected : {waits, waits, refused}) {
    EXPECT_EQ(check(copy), expected);
    pass(20);
    EXPECT_EQ(check(original), permitted);
  }
  pass(86'400);
  copy = start(3, copy.record());
  EXPECT_EQ(check(copy), refused);
  found.claim.reset();
  EXPECT_EQ(check(copy), permitted);
}

TEST_F(BucketClaims, a_day_of_renewals_uses_few_names_and_each_name_covers_its_renewals) {
  std::set<std::string> names;
  for (int renewal = 0; renewal < 4'320; ++renewal, pass(20)) {
    ASSERT_EQ(check(original), permitted);
    ASSERT_EQ(found.leases.size(), 1U);
    names.insert(found.leases.front());
    BucketClaim reads_only_names = start(2);
    ASSERT_EQ(reads_only_names.decide(now, own, {found.claim, true, found.leases}, 1).permit.code(), waits);
  }
  EXPECT_EQ(names.size(), 9U);
  original.lease_write_failed();
  EXPECT_EQ(check(original), permitted);
  EXPECT_FALSE(names.contains(found.leases.front()));
}

TEST_F(BucketClaims, a_reboot_after_a_clean_stop_does_not_wait) {
  EXPECT_EQ(check(original), permitted);
  BucketClaim rebooted({"https://store/bucket/", {2, 9, now.wall.ms}, seconds(20)}, original.record());
  EXPECT_EQ(check(rebooted), permitted);
}

TEST_F(BucketClaims, a_copy_of_the_running_process_is_refused) {
  EXPECT_EQ(check(original), permitted);
  BucketClaim clone = original;
  for (const absl::StatusCode expected : {waits, waits, refused}) {
    pass(20);
    EXPECT_EQ(check(original), permitted);
    EXPECT_EQ(check(clone), expected);
  }
}

TEST_F(BucketClaims, the_original_wins_against_a_copy_whose_clock_is_ahead) {
  BucketClaim copy = start(2);
  absl::StatusCode last = permitted;
  for (int round = 0; round < 3; ++round, pass(20)) {
    EXPECT_EQ(check(original), permitted);
    last = check(copy, 3'600'000);
  }
  EXPECT_EQ(last, refused);
}

TEST_F(BucketClaims, of_two_clusters_that_claim_at_the_same_time_only_one_is_permitted) {
  BucketClaim other = start(2);
  const BucketClaim::Decision first = other.decide(now, founded('b'), found, 1);
  const BucketClaim::Decision second = original.decide(now, own, found, 3);
  EXPECT_FALSE(first.permit.ok() || second.permit.ok());
  apply(first);
  apply(second);
  pass(60);
  EXPECT_EQ(other.decide(now, founded('b'), found, 5).permit.code(), refused);
  EXPECT_EQ(check(original), permitted);
}

}  // namespace
}  // namespace chasqui::identity::identity_test
