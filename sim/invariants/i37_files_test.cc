// I37 when the voters of a shard change.
#include "sim/invariants/i37_files.h"

#include <gtest/gtest.h>

#include "core/base/levels.h"

namespace chasqui::sim::i37_files_test {
namespace {

const ShardId shard(0);
const ShardPlaced from_0_to_3{shard, {1, 2, 3}, {0}, {3}, false};
const GroupChanged promoted{shard, {0, 1, 2, 3}, true};
const GroupChanged moved{shard, {1, 2, 3}, true};

class FileReplication : public testing::Test {
 protected:
  FileReplication() { commit(LoggedLevel{levels::newest}); }
  std::size_t violations_after(const std::vector<Fact>& facts) {
    for (const Fact& fact : facts) checker_.see(at_ += second, fact);
    return checker_.violations().size();
  }
  void commit(const LoggedCommand& command) {
    const LoggedEntry entry{{0, shard}, index_ = index_.next(), {1}, {command}};
    ASSERT_TRUE(model_.apply(entry));
    ASSERT_EQ(violations_after({EntryCommitted{0, entry, 0}}), 0U);
  }
  void store_at_0_and_1() {
    violations_after({BlobMoved{0, hash_, true}, BlobMoved{1, hash_, true}});
    commit(LoggedBlob{conversation_, hash_, 1, UserId(1)});
  }

  const ConversationId conversation_ = ConversationId::direct(UserId(1), UserId(2));
  const std::string hash_ = std::string(32, 'h');
  Model model_;
  Files checker_{model_, {{0, 1, 2, 3}, {{0, 1, 2}}}, 1};
  RaftIndex index_;
  Time at_ = 0;
};

TEST_F(FileReplication, a_move_that_copies_the_file_passes_even_if_a_fault_destroys_the_copy) {
  store_at_0_and_1();
  EXPECT_EQ(violations_after({from_0_to_3, BlobMoved{3, hash_, true}, BlobMoved{3, hash_, false}, promoted, moved}),
            0U);
}

TEST_F(FileReplication, a_new_voter_must_hold_the_older_files) {
  store_at_0_and_1();
  EXPECT_EQ(violations_after({from_0_to_3, promoted}), 1U);
}

TEST_F(FileReplication, a_file_stored_during_a_move_must_not_end_up_on_a_minority) {
  violations_after({from_0_to_3});
  store_at_0_and_1();
  EXPECT_EQ(violations_after({promoted}), 0U);
  EXPECT_EQ(violations_after({moved}), 1U);
}

TEST_F(FileReplication, a_rebuilt_replica_must_fetch_its_files_before_it_votes) {
  store_at_0_and_1();
  EXPECT_EQ(violations_after({BlobMoved{1, hash_, false}, ReplicaLost{1, shard, true}, ReplicaLost{1, shard, false}}),
            1U);
}

TEST_F(FileReplication, a_file_must_not_be_collected_early) {
  EXPECT_EQ(violations_after({BlobRowMissing{0, conversation_}}), 1U);
}

}  // namespace
}  // namespace chasqui::sim::i37_files_test
