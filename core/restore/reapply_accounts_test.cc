// Accounts that were created after the restored time.
#include <gtest/gtest.h>

#include "core/restore/restore.h"
#include "core/testing/restored_nodes.h"
#include "core/testing/town.h"

namespace chasqui::testing::reapply_accounts_test {
namespace {

MemStore::Rows rows_of(Nodes& world) {
  world.node(1).write_rows();
  MemStore::Rows rows;
  copy_shard(world.store(1), ShardId(), rows);
  return rows;
}

TEST(ReapplyAccounts, a_suspended_account_returns_even_if_its_username_was_reserved_for_another) {
  Nodes world(1, {1}, Limits{}, {});
  world.run_for(seconds(8));  // until the feature level has risen
  MemStore::Rows early = rows_of(world);
  const UserId ana = world.provision("ana").user;
  MemStore::Rows late = rows_of(world);

  state::Handle reservation;
  reservation.set_user(ana.value() + 1);
  early[keys::handle(ShardId(), "ana")] = reservation.SerializeAsString();
  state::Account suspension;
  suspension.mutable_security()->set_is_suspended(true);
  late.at(keys::account(ShardId(), ana)) += suspension.SerializeAsString();

  MemStore restored_rows;
  MemStore latest_rows;
  restored_rows.set_rows(early);
  latest_rows.set_rows(late);
  const restore::State restored = restorable(restored_rows, ShardCount{1});
  const restore::State latest = restorable(latest_rows, ShardCount{1});
  (void)restore::begin_new_history(restored, {HistoryEpoch(2), &latest});
  const auto account = restored.get<state::Account>(keys::account(ShardId(), ana));
  EXPECT_TRUE(account && account->security().is_suspended());
  EXPECT_EQ(restored.get<state::Handle>(keys::handle(ShardId(), "ana")).value_or(reservation).user(), ana.value());
}

}  // namespace
}  // namespace chasqui::testing::reapply_accounts_test
