// Three real nodes heal around a slow disk while every shard has traffic.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <set>
#include <vector>

#include "tests/cluster/chaos/cluster.h"
#include "tests/cluster/chaos/faults.h"

namespace chasqui::cluster::slow_node_test {
namespace {

using std::chrono::seconds;

// Returns pairs of users whose conversations are all on different shards.
std::vector<client::Credentials> one_pair_per_shard(std::vector<client::Credentials> users) {
  std::vector<client::Credentials> pairs;
  std::set<ShardId> covered;
  while (!users.empty()) {
    const client::Credentials one = users.back();
    users.pop_back();
    const auto other = std::ranges::find_if(users, [&](const client::Credentials& candidate) {
      return covered.insert(shard_of(ConversationId::direct(one.user, candidate.user), {Cluster::shards})).second;
    });
    if (other == users.end()) continue;
    pairs.insert(pairs.end(), {one, *other});
    users.erase(other);
  }
  return pairs;
}

// Runs for five seconds, and returns the highest p95 among the nodes through which the phones send.
milliseconds measure_p95(Phones& phones, std::size_t nodes) {
  const auto begin = Clock::now();
  phones.run_for(seconds(5));
  milliseconds highest{0};
  for (std::size_t node = 0; node < nodes; ++node) {
    std::vector<milliseconds> waits;
    for (const Ticked& tick : phones.ticked()) {
      if (tick.accepted > begin && tick.phone % nodes == node) waits.push_back(tick.pause());
    }
    if (waits.size() < 100) return milliseconds::max();
    std::ranges::sort(waits);
    highest = std::max(highest, waits[waits.size() * 95 / 100]);
  }
  return highest;
}

TEST(SlowNode, messages_are_fast_again_within_a_minute_although_one_disk_stays_slow) {
  const bench::TemporaryFolder folder;
  Cluster cluster(folder.path(), with_faulty_disks(Cluster::on_loopback(3)));
  Phones phones(history_path("slow_node"), "tests/cluster/chaos/slow_node_test.cc", milliseconds(500));
  ASSERT_NO_FATAL_FAILURE(cluster.start_all());
  const auto users = one_pair_per_shard(cluster.provision(600));
  ASSERT_EQ(users.size(), 2 * Cluster::shards);
  phones.add(users, [&](std::size_t i) { return cluster.urls(i % cluster.size()); });
  ASSERT_TRUE(phones.run_until([&] { return phones.all_connected(); }, seconds(20))) << phones.what_is_missing();
  phones.begin_load();
  phones.run_for(seconds(10));

  cluster.node(0).disk().delay_syncs(300);
  std::vector<milliseconds> p95s;
  while (p95s.size() < 12) {
    p95s.push_back(measure_p95(phones, cluster.size()));
    std::printf("after %zu s: p95 %lld ms\n", 5 * p95s.size(), static_cast<long long>(p95s.back().count()));
  }
  EXPECT_GT(p95s.front().count(), 300) << "the fault had no effect";
  ASSERT_LT(std::ranges::min(p95s).count(), 100);  // Other programs on the machine can slow any single interval.
  for (std::size_t node = 0; node < cluster.size(); ++node)
    EXPECT_EQ(cluster.node(node).lines_with("Node 1 has a slow disk"), 1U);

  cluster.node(0).disk().heal();
  EXPECT_TRUE(phones.run_until([&] { return cluster.node(0).lines_with("node_recovered") == 1; }, seconds(90)));
  phones.settle();
  phones.check_both_sides();
  phones.judge();
}

}  // namespace
}  // namespace chasqui::cluster::slow_node_test
