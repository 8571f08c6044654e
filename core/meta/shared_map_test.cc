#include "core/meta/shared_map.h"

#include <gtest/gtest.h>

#include "core/base/process_numbers.h"
#include "core/meta/test_map.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta::shared_map_test {
namespace {

struct CountingCache : MapCache {
  SharedMap find(const MapKey& key) override {
    SharedMap found = MapCache::find(key);
    misses += found == nullptr ? 1 : 0;
    return found;
  }
  SharedMap of(const TestMap& cluster) { return snapshot_of(cluster.map, {}, cluster.shards, this); }
  int misses = 0;
};

TEST(SharedMap, a_delta_from_any_earlier_version_finds_the_same_snapshot) {
  CountingCache cache;
  TestMap cluster(3, 8);
  std::vector<SharedMap> versions;
  for (std::uint64_t round = 0; round < 4; ++round) {
    ASSERT_TRUE(cluster.join().ok());
    versions.push_back(cache.of(cluster));
    ASSERT_TRUE(cluster.invite(100 + round).ok());
    ASSERT_TRUE(cluster.drain(1 + round).ok());
    versions.push_back(cache.of(cluster));
  }
  cache.misses = 0;
  for (const SharedMap& earlier : versions) {
    const state::ClusterMap delta = wire::delta_since(cluster.map, earlier->map.version());
    EXPECT_EQ(apply_delta(*earlier, delta, false, &cache), versions.back());
    EXPECT_EQ(apply_delta(*earlier, cluster.map, true, &cache), versions.back());
    EXPECT_EQ(apply_delta(*earlier, delta, false, nullptr)->bytes, versions.back()->bytes);
  }
  EXPECT_EQ(cache.misses, 0);
}

TEST(SharedMap, diverging_maps_of_one_version_stay_distinct) {
  CountingCache cache;
  TestMap one(5, 8);
  TestMap other = one;
  ASSERT_TRUE(one.drain(1).ok());
  ASSERT_TRUE(other.drain(2).ok());
  const SharedMap of_one = cache.of(one);
  const SharedMap of_other = cache.of(other);
  EXPECT_FALSE(of_other->placement.drains(NodeId(1)));

  ASSERT_TRUE(one.invite(9).ok());
  const SharedMap next = cache.of(one);
  const SharedMap merged = apply_delta(*of_other, wire::delta_since(one.map, other.map.version()), false, &cache);
  EXPECT_EQ(merged->map.version(), next->map.version());
  EXPECT_TRUE(merged->placement.drains(NodeId(2)));
}

TEST(SharedMap, every_field_of_the_map_is_part_of_its_key) {
  const TestMap cluster(3, 8);
  const google::protobuf::Descriptor& type = *state::ClusterMap::descriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    state::ClusterMap changed = cluster.map;
    if (type.field(i)->name() == "cells") {
      changed.add_cells()->set_shards(8);
    } else if (type.field(i)->is_repeated()) {
      state::ClusterMap::GetReflection()->AddMessage(&changed, type.field(i));
    } else {
      state::ClusterMap::GetReflection()->SetUInt64(&changed, type.field(i), 77);
    }
    EXPECT_NE(snapshot_of(changed, {}, {8}, nullptr)->key, snapshot_of(cluster.map, {}, {8}, nullptr)->key) << i;
  }
}

TEST(SharedMap, a_map_without_processes_is_shared_only_with_the_same_configuration) {
  MapCache cache;
  const SharedMap first = snapshot_of({}, {{NodeId(1), 1}}, {8}, &cache);
  EXPECT_EQ(snapshot_of({}, {{NodeId(1), 1}}, {8}, &cache), first);
  EXPECT_NE(snapshot_of({}, {{NodeId(2), 2}}, {8}, &cache), first);
  EXPECT_NE(snapshot_of({}, {{NodeId(1), 1}}, {4}, &cache), first);
}

TEST(SharedMap, a_delta_that_places_a_shard_on_a_stranger_is_refused_even_if_it_is_cached) {
  CountingCache cache;
  TestMap cluster(3, 8);
  const SharedMap before = cache.of(cluster);
  cluster.map = next_version(cluster.map, {});
  state::ShardPlace place;
  place.add_replicas()->set_node(99);
  wire::put(place, cluster.map);
  const state::ClusterMap delta = wire::delta_since(cluster.map, before->map.version());
  EXPECT_EQ(apply_delta(*before, delta, false, &cache), nullptr);
  const SharedMap cached = cache.of(cluster);
  EXPECT_EQ(apply_delta(*before, delta, false, &cache), nullptr);
}

TEST(SharedMap, a_delta_that_reuses_a_slot_gives_the_shared_snapshot) {
  CountingCache cache;
  TestMap cluster(3, 8);
  ASSERT_TRUE(cluster.join().ok());
  const SharedMap before = cache.of(cluster);
  cluster.map = next_version(cluster.map, {});
  state::Process successor = cluster.map.processes(3);
  successor.set_number(successor.number() + generation_step);
  wire::put(successor, cluster.map);
  const SharedMap after = cache.of(cluster);
  ASSERT_EQ(after->map.processes_size(), 4);
  EXPECT_EQ(apply_delta(*before, wire::delta_since(cluster.map, before->map.version()), false, &cache), after);
}

TEST(SharedMap, the_cache_keeps_no_unused_map) {
  CountingCache cache;
  const MapKey key = cache.of(TestMap(3, 8))->key;
  EXPECT_EQ(cache.find(key), nullptr);
}

}  // namespace
}  // namespace chasqui::meta::shared_map_test
