#include "runtime/config/machine.h"

#include <gtest/gtest.h>

#include <map>

#include "storage/units.h"

namespace chasqui::machine_test {
namespace {

using storage::gib;
using storage::mib;

constexpr Machine host{16, 64 * gib, 1'000 * gib};

Machine limited_by(const std::string& cgroups, const std::map<std::string, std::string>& limits) {
  std::map<std::string, std::string> files{{"/proc/self/cgroup", cgroups}};
  for (const auto& [name, value] : limits) files["/sys/fs/cgroup/" + name] = value;
  return apply_cgroup_limits(host, [&](const std::string& path) { return files[path]; });
}

TEST(Machine, the_tightest_limit_of_a_v2_cgroup_and_its_ancestors_applies) {
  const Machine machine = limited_by("0::/slice/unit\n", {{"slice/cpu.max", "250000 100000\n"},
                                                          {"slice/memory.max", "2147483648\n"},
                                                          {"slice/unit/cpu.max", "max 100000\n"},
                                                          {"slice/unit/memory.max", "max\n"},
                                                          {"slice/unit/memory.high", "1073741824\n"}});
  EXPECT_EQ(machine.cores, 3U);
  EXPECT_EQ(machine.memory_bytes, gib);
  EXPECT_EQ(limited_by("0::/\n", {{"memory.max", "1048576\n"}}).memory_bytes, mib);
}

TEST(Machine, a_v1_container_finds_its_limits_at_the_mount_point) {
  const Machine machine = limited_by("4:memory:/docker/ab\n3:cpu,cpuacct:/docker/ab\n0::/\n",
                                     {{"cpu,cpuacct/cpu.cfs_quota_us", "50000\n"},
                                      {"cpu,cpuacct/cpu.cfs_period_us", "100000\n"},
                                      {"memory/memory.limit_in_bytes", "268435456\n"}});
  EXPECT_EQ(machine.cores, 1U);
  EXPECT_EQ(machine.memory_bytes, 256 * mib);
}

TEST(Machine, unlimited_or_malformed_cgroups_change_nothing) {
  const Machine machine =
      limited_by("4:memory:/\n3:cpu:/\nnonsense\n0::/\n", {{"cpu/cpu.cfs_quota_us", "-1\n"},
                                                           {"cpu/cpu.cfs_period_us", "100000\n"},
                                                           {"memory/memory.limit_in_bytes", "9223372036854771712\n"},
                                                           {"cpu.max", "100000 0\n"}});
  EXPECT_EQ(machine.cores, host.cores);
  EXPECT_EQ(machine.memory_bytes, host.memory_bytes);
}

TEST(Machine, a_new_server_uses_three_quarters_of_the_cores) {
  const std::map<std::uint64_t, std::uint64_t> expected{{0, 1}, {1, 1}, {2, 2}, {4, 3}, {16, 12}, {1'000, 64}};
  for (const auto& [cores, nodes] : expected) EXPECT_EQ(nodes_for({}, {.cores = cores}, {256}), nodes);
}

TEST(Machine, few_shards_little_memory_or_a_small_disk_mean_fewer_threads) {
  Config config;
  EXPECT_EQ(nodes_for(config, host, {5}), 5U);
  EXPECT_EQ(nodes_for(config, {.memory_bytes = gib}, {64}), 2U);
  EXPECT_EQ(nodes_for(config, {.disk_bytes = 100 * mib}, {64}), 1U);
  config.disk_bytes_max = gib;
  EXPECT_EQ(nodes_for(config, host, {64}), 4U);
  config.nodes_per_process = 7;
  EXPECT_EQ(nodes_for(config, host, {64}), 7U);
}

TEST(Machine, founders_with_different_limits_agree_on_their_threads) {
  Config config;
  config.peers = {{1, "a:1"}, {2, "b:1"}, {3, "c:1"}};
  EXPECT_EQ(nodes_for(config, host, {64}), nodes_for(config, {1, mib, mib}, {64}));
}

TEST(Machine, the_block_cache_is_a_quarter_of_the_memory_unless_it_is_configured) {
  Config config;
  EXPECT_EQ(block_cache_bytes_for(config, host), 16 * gib);
  EXPECT_EQ(block_cache_bytes_for(config, {}), 64 * mib);
  config.block_cache_bytes = 5 * mib;
  EXPECT_EQ(block_cache_bytes_for(config, host), 5 * mib);
}

}  // namespace
}  // namespace chasqui::machine_test
