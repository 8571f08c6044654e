#include "core/wire/map_delta.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <vector>

namespace chasqui::wire::map_delta_test {
namespace {

state::ClusterMap placing(std::uint64_t version, std::uint32_t shard, std::uint64_t node) {
  state::ClusterMap delta;
  delta.set_version(version);
  state::ShardPlace& place = *delta.add_places();
  place.set_shard(shard);
  place.set_changed(version);
  place.add_replicas()->set_node(node);
  return delta;
}

RC_GTEST_PROP(MapDelta, what_has_changed_since_a_version_brings_that_one_and_each_later_one_up_to_date, ()) {
  std::vector<state::ClusterMap> versions(1);
  for (auto left = *rc::gen::inRange(1, 20); left > 0; --left) {
    state::ClusterMap next = versions.back();
    merge(placing(versions.size(), *rc::gen::inRange(0U, 8U), *rc::gen::inRange(1U, 5U)), next);
    versions.push_back(next);
  }
  const auto since = *rc::gen::inRange<std::size_t>(0, versions.size());
  state::ClusterMap map = versions[*rc::gen::inRange(since, versions.size())];
  const state::ClusterMap delta = delta_since(versions.back(), since);
  RC_ASSERT(is_well_formed(delta, {8}));
  RC_ASSERT(static_cast<std::size_t>(delta.places_size()) < versions.size() - since);
  merge(delta, map);
  RC_ASSERT(map.SerializeAsString() == versions.back().SerializeAsString());
}

TEST(MapDelta, a_shard_that_there_is_not_or_that_is_named_twice_makes_no_sense) {
  EXPECT_FALSE(is_well_formed(placing(1, 8, 1), {8}));
  EXPECT_FALSE(is_well_formed(placing(1, 7, 0), {8}));
  state::ClusterMap twice = placing(1, 7, 1);
  twice.MergeFrom(placing(1, 7, 2));
  EXPECT_FALSE(is_well_formed(twice, {8}));
}

}  // namespace
}  // namespace chasqui::wire::map_delta_test
