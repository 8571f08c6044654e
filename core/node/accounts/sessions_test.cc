// Tests the registration of many sessions with a new leader.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/testing/nodes.h"

namespace chasqui::sessions_test {

TEST(Registration, a_new_leader_checks_all_devices_without_exhausting_its_reads) {
  Limits limits;
  limits.reads_outstanding_max = 2;
  testing::Nodes world(3, {1}, limits);
  world.run_for(seconds(15));
  const ShardId shard(0);
  const std::size_t leader = world.leader_of(shard);
  std::set<std::string> unchecked;
  for (int i = 0; i < 150; ++i) {  // more than two running and two waiting reads can hold
    const testing::Login login = world.provision(absl::StrCat("user", i));
    ASSERT_FALSE(world.closed(world.connect(leader % 3 + 1, login)));
    unchecked.insert(keys::device(shard, login.user, login.device));
  }
  world.on_read = [&unchecked](std::size_t, ReadDone& done) {
    for (const RangeResult& result : done.results) {
      if (result.rows.size() == 1) unchecked.erase(result.rows[0].key);
    }
  };
  world.kill(leader);
  world.run_for(seconds(20));
  EXPECT_EQ(unchecked.size(), 0U);
}

}  // namespace chasqui::sessions_test
