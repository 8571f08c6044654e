#include "core/meta/map_shard.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/check.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta {
namespace {

using Nodes = std::vector<NodeId>;

class Choice {
 public:
  Choice(const Placement& placement, const LifeOf& life_of) : placement_(placement), life_of_(life_of) {}

  [[nodiscard]] std::size_t wanted() const {
    std::map<std::uint32_t, std::set<std::uint64_t>> serving;  // processes, by zone
    for (const Member& member : placement_.described()) {
      if (member.region == 0 && !placement_.drains(member.node)) serving[member.zone].insert(member.domain);
    }
    // Three in three zones outlive one of them; five of which it has three do not.
    const std::size_t in_zone_most = serving.size() < replicas_wanted ? map_replicas_most : map_replicas_most / 2;
    std::size_t room = 0;
    for (const auto& of_zone : serving) room += std::min(of_zone.second.size(), in_zone_most);
    return room >= map_replicas_most ? map_replicas_most : replicas_wanted;
  }
  [[nodiscard]] bool is_up(NodeId node) const { return life_of_(node) <= Life::Unfit; }
  [[nodiscard]] bool is_majority_up(const Nodes& nodes) const {
    return 2 * std::ranges::count_if(nodes, [this](NodeId node) { return is_up(node); }) > std::ssize(nodes);
  }
  [[nodiscard]] std::ptrdiff_t in_zone_of(NodeId node, const Nodes& nodes) const {
    return std::ranges::count(nodes, member_of(node).zone, [this](NodeId other) { return member_of(other).zone; });
  }
  // Of the zone that has fewest of `beside`, and of no process of `apart`; 0: nobody is fit.
  [[nodiscard]] NodeId best(const Nodes& beside, const Nodes& apart) const {
    NodeId best;
    for (const Member& member : placement_.described()) {
      if (best && in_zone_of(member.node, beside) >= in_zone_of(best, beside)) continue;
      if (member.region != 0 || placement_.drains(member.node) || life_of_(member.node) != Life::Fit) continue;
      if (std::ranges::count(apart, member.domain, [this](NodeId other) { return member_of(other).domain; }) > 0)
        continue;
      best = member.node;
    }
    return best;
  }

 private:
  [[nodiscard]] const Member& member_of(NodeId node) const {
    return *std::ranges::lower_bound(placement_.described(), node, {}, &Member::node);
  }

  const Placement& placement_;
  const LifeOf& life_of_;
};

Nodes but(Nodes nodes, NodeId goes, NodeId comes = {}) {
  std::erase(nodes, goes);
  if (comes) nodes.push_back(comes);
  return nodes;
}

// Those that voted before the move under way.
Nodes settled_of(const Placement& placement) {
  Nodes nodes;
  for (const Holder& holder : placement.holders_of(placement.shard_of_map())) {
    if (!holder.comes) nodes.push_back(holder.node);
  }
  return nodes;
}

}  // namespace

std::vector<NodeId> map_founders(const Placement& placement, const LifeOf& life_of) {
  const Choice choice(placement, life_of);
  Nodes founders;
  for (const std::size_t wanted = choice.wanted(); founders.size() < wanted;) {
    const NodeId next = choice.best(founders, founders);
    if (!next) break;
    founders.push_back(next);
  }
  if (founders.size() == map_replicas_most - 1) founders.pop_back();  // four bear no more than three
  return founders;
}

void found_map_shard(const std::vector<NodeId>& founders, ShardCount shards, state::ClusterMap& map) {
  CHASQUI_ASSERT(founders.size() > 1, "one alone would lead at once, even with a store that has forgotten all");
  state::ShardPlace place;
  place.set_shard(static_cast<std::uint32_t>(map_shard_of(shards).value()));
  place.set_founded(map.version());
  for (const NodeId node : founders) {
    place.add_founders(node.value());
    state::PlacedReplica& replica = *place.add_replicas();
    replica.set_node(node.value());
    replica.set_since(map.version());
  }
  wire::put(std::move(place), map);
}

std::optional<Move> next_map_move(const Placement& placement, const LifeOf& life_of, bool heals) {
  if (placement.map_founded() == 0) return std::nullopt;
  const ShardId shard = placement.shard_of_map();
  const Choice choice(placement, life_of);
  const Nodes replicas = placement.replicas_of(shard);
  const auto must_leave = [&](NodeId node) { return placement.drains(node) || (heals && life_of(node) == Life::Gone); };
  const auto to = [&](Nodes nodes) {
    return choice.is_majority_up(nodes) ? std::optional(Move{shard, std::move(nodes)}) : std::nullopt;
  };
  if (placement.moves_since(shard) != 0) {  // one that may never end is taken back
    const auto is_in_vain = [&](const Holder& one) { return one.comes && !one.goes && must_leave(one.node); };
    return std::ranges::any_of(placement.holders_of(shard), is_in_vain) ? to(settled_of(placement)) : std::nullopt;
  }
  if (!choice.is_majority_up(replicas)) return std::nullopt;
  const NodeId worst = std::ranges::max(replicas, {}, [&](NodeId node) {
    return std::tuple(must_leave(node), !choice.is_up(node), choice.in_zone_of(node, replicas), node);
  });
  const Nodes others = but(replicas, worst);
  if (replicas.size() > choice.wanted()) return to(others);
  if (const NodeId instead = choice.best(others, replicas)) {
    const bool spreads = choice.is_up(worst) && choice.in_zone_of(instead, others) < choice.in_zone_of(worst, others);
    if (must_leave(worst) || spreads) return to(but(replicas, worst, instead));
  }
  const NodeId next = choice.best(replicas, replicas);
  if (replicas.size() == choice.wanted() || !next) return std::nullopt;
  const Nodes more = but(replicas, {}, next);
  return more.size() % 2 == 1 || choice.best(more, more) ? to(more) : std::nullopt;
}

bool is_map_lost_with(const std::vector<NodeId>& nodes, const Placement& placement) {
  const auto lacks_majority = [&](const Nodes& voters) {
    const auto is_lost = [&](NodeId voter) { return std::ranges::count(nodes, voter) > 0; };
    return 2 * std::ranges::count_if(voters, is_lost) >= std::ssize(voters);
  };
  return lacks_majority(settled_of(placement)) || lacks_majority(placement.replicas_of(placement.shard_of_map()));
}

}  // namespace chasqui::meta
