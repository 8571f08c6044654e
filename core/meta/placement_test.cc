#include "core/meta/placement.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdlib>
#include <map>
#include <set>
#include <string>

namespace chasqui::meta {
namespace {

std::vector<Member> processes(std::size_t count, std::size_t nodes_each) {
  std::vector<Member> members;
  for (std::size_t p = 1; p <= count; ++p) {
    for (std::size_t n = 0; n < nodes_each; ++n) members.push_back({NodeId(p + 4096 * n), p});
  }
  return members;
}

TEST(Placement, one_node_holds_everything) {
  EXPECT_EQ(replicas_of(ShardId(7), processes(1, 1)), std::vector<NodeId>{NodeId(1)});
}

TEST(Placement, three_nodes_lead_a_third_each) {
  std::map<std::uint64_t, int> leads;
  for (std::uint32_t s = 0; s < 63; ++s) {
    const auto replicas = replicas_of(ShardId(s), processes(3, 1));
    EXPECT_EQ(replicas.size(), 3U);
    ++leads[replicas[0].value()];
  }
  for (const auto& [node, count] : leads) EXPECT_EQ(count, 21) << node;
}

RC_GTEST_PROP(Placement, replicas_lie_in_different_domains_and_are_spread_evenly, ()) {
  const auto count = *rc::gen::inRange<std::size_t>(1, 12);
  const auto nodes_each = *rc::gen::inRange<std::size_t>(1, 5);
  const auto members = processes(count, nodes_each);
  std::map<std::uint64_t, std::size_t> held;
  const std::uint32_t shards = static_cast<std::uint32_t>(count * nodes_each * 4);
  for (std::uint32_t s = 0; s < shards; ++s) {
    const auto replicas = replicas_of(ShardId(s), members);
    std::set<std::uint64_t> domains;
    for (const NodeId node : replicas) {
      domains.insert(node.value() % 4096);
      ++held[node.value()];
    }
    RC_ASSERT(domains.size() == replicas.size());
    RC_ASSERT(replicas.size() == std::min<std::size_t>(3, count));
  }
  for (const Member& member : members) RC_ASSERT(held[member.node.value()] == 4 * std::min<std::size_t>(3, count));
}

// Processes are numbered zone after zone.
std::vector<Member> zones_of(const std::vector<std::size_t>& sizes, std::size_t nodes_each = 1) {
  std::vector<std::uint32_t> zone_of;
  for (std::uint32_t zone = 0; zone < sizes.size(); ++zone) zone_of.insert(zone_of.end(), sizes[zone], zone);
  std::vector<Member> members = processes(zone_of.size(), nodes_each);
  for (Member& member : members) member.zone = zone_of[member.domain - 1];
  return members;
}

std::vector<Member> some_zones() {
  const auto sizes = rc::gen::inRange<std::size_t>(1, 8);
  return zones_of(*rc::gen::container<std::vector<std::size_t>>(*rc::gen::inRange<std::size_t>(3, 7), sizes),
                  *rc::gen::inRange<std::size_t>(1, 5));
}

std::map<NodeId, std::uint32_t> zone_by_node(const std::vector<Member>& members) {
  std::map<NodeId, std::uint32_t> zones;
  for (const Member& member : members) zones[member.node] = member.zone;
  return zones;
}

std::string told(const std::vector<Member>& members, std::uint32_t shards) {
  std::string text;
  for (std::uint32_t s = 0; s < shards; ++s) {
    for (const NodeId node : replicas_of(ShardId(s), members)) text += std::to_string(node.value());
    text += ' ';
  }
  return text;
}

TEST(Placement, shards_are_where_stores_have_them) {
  EXPECT_EQ(told(processes(5, 1), 7), "123 234 345 451 512 123 234 ");
  EXPECT_EQ(told(zones_of({2, 1, 2}), 7), "143 532 314 253 431 325 143 ");
  EXPECT_EQ(told(zones_of({2, 2, 2}), 8), "135 462 135 462 135 462 246 513 ");
}

TEST(Placement, two_zones_are_as_none) {
  EXPECT_EQ(told(zones_of({3, 2}), 20), told(processes(5, 1), 20));
}

RC_GTEST_PROP(Placement, no_zone_holds_two_replicas_of_a_shard, ()) {
  const std::vector<Member> members = some_zones();
  const auto zones = zone_by_node(members);
  const Placement placement(members);
  for (std::uint32_t s = 0; s < 200; ++s) {
    std::set<std::uint32_t> holding;
    for (const NodeId node : placement.replicas_of(ShardId(s))) holding.insert(zones.at(node));
    RC_ASSERT(holding.size() == 3U);
  }
}

RC_GTEST_PROP(Placement, the_nodes_of_a_zone_hold_alike_and_each_leads_a_third_of_that, ()) {
  const std::vector<Member> members = some_zones();
  const Placement placement(members);
  std::map<NodeId, int> holds;
  std::map<NodeId, int> leads;
  for (std::uint32_t s = 0; s < 4096; ++s) {
    const std::vector<NodeId> replicas = placement.replicas_of(ShardId(s));
    ++leads[replicas.front()];
    for (const NodeId node : replicas) ++holds[node];
  }
  std::map<std::uint32_t, int> first_holds;
  for (const Member& member : members) {
    const int held = holds[member.node];
    RC_ASSERT(std::abs(held - first_holds.try_emplace(member.zone, held).first->second) <= 6);
    RC_ASSERT(std::abs(3 * leads[member.node] - held) <= 9);
  }
}

RC_GTEST_PROP(Placement, neither_the_order_of_members_nor_the_numbers_of_zones_count, ()) {
  const std::vector<Member> members = some_zones();
  std::vector<Member> otherwise(members.rbegin(), members.rend());
  for (Member& member : otherwise) member.zone = 100 - member.zone;
  RC_ASSERT(told(otherwise, 40) == told(members, 40));
}

RC_GTEST_PROP(Placement, whichever_zone_is_cut_off_the_others_are_the_majority_and_it_is_not, ()) {
  const std::vector<Member> members = some_zones();
  const auto zones = zone_by_node(members);
  const std::uint32_t lost = (*rc::gen::elementOf(members)).zone;
  const Placement placement(members);
  RC_ASSERT(placement.is_majority([&](NodeId node) { return zones.at(node) != lost; }));
  RC_ASSERT(!placement.is_majority([&](NodeId node) { return zones.at(node) == lost; }));
}

TEST(Placement, without_zones_a_majority_is_more_than_half_of_the_nodes) {
  const Placement placement(processes(6, 1));
  EXPECT_FALSE(placement.is_majority([](NodeId node) { return node.value() <= 3; }));
  EXPECT_TRUE(placement.is_majority([](NodeId node) { return node.value() <= 4; }));
}

}  // namespace
}  // namespace chasqui::meta
