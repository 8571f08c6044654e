#include "core/meta/moves.h"

#include <algorithm>
#include <map>
#include <queue>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/meta/fatal_pairs.h"
#include "core/meta/map_shard.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta {
namespace {

constexpr std::size_t homes_at_once = 64;  // each pauses its shard for a round trip

struct Requirements {
  std::size_t held_below = SIZE_MAX;
  bool is_urgent = false;  // A node that can begin now is better than one that adds no fatal pair.
};

class Planner {
 public:
  Planner(const Placement& placement, std::uint32_t region, const LifeOf& life_of, std::size_t most);
  Moves plan();
  [[nodiscard]] std::vector<Move> place(const std::vector<ShardId>& shards, std::size_t replicas);

 private:
  struct Load {
    Member member;
    Life life = Life::Fit;
    bool drains = false;
    std::vector<ShardId> shards;  // that it was to hold before these moves, and is not pinned to
    std::size_t held = 0;         // all that it is to hold
    std::size_t share = 0;        // what it will hold at least, once all nodes are even
    std::size_t homes = 0;
    std::size_t coming = 0;
    std::size_t going = 0;
    [[nodiscard]] bool is_up() const { return life == Life::Fit || life == Life::Unfit; }
    [[nodiscard]] bool takes() const { return life == Life::Fit && !drains; }
  };
  struct Lying {
    std::vector<Holder> holders;
    std::vector<NodeId> replicas;
    bool moves = false;
    bool is_planned = false;
  };
  using Rank = std::tuple<std::size_t, std::size_t, NodeId>;  // held, coming: the least takes the next replica

  void survey();
  void assign_shares();
  [[nodiscard]] bool grow(ShardId shard);
  [[nodiscard]] bool add_third(ShardId shard);
  void repair(ShardId shard);
  [[nodiscard]] std::pair<ShardId, NodeId> best_to_give(const Load& giver) const;
  void even_out_replicas();
  void even_out_homes();
  [[nodiscard]] bool must_leave(NodeId node) const;
  [[nodiscard]] NodeId misplaced(const Lying& lying) const;
  [[nodiscard]] bool is_majority_up(const Lying& lying) const;
  [[nodiscard]] bool is_at_rest(const Lying& lying) const;
  [[nodiscard]] bool shares_zone(std::uint32_t one, std::uint32_t other) const;  // and must not
  [[nodiscard]] bool may_take(const Member& taker, const Lying& lying, const std::vector<NodeId>& others) const;
  [[nodiscard]] NodeId emptiest_for(const Lying& lying, const std::vector<NodeId>& others) const;
  // For a replica of that shard, beside these others; 0: nobody could take one.
  [[nodiscard]] NodeId best_for(const Lying& lying, const std::vector<NodeId>& others,
                                Requirements required = {}) const;
  [[nodiscard]] std::vector<FatalPairs::Process> processes_of(const std::vector<NodeId>& nodes) const;
  [[nodiscard]] bool has_room(NodeId from, NodeId to) const;
  void move(ShardId shard, std::vector<NodeId> replicas);
  void choose_home(std::vector<NodeId>& replicas);
  void count(NodeId node, bool comes, bool is_new);

  std::size_t most_;
  std::map<NodeId, Load> loads_;
  std::map<ShardId, Lying> shards_;
  std::map<std::uint32_t, std::set<Rank>> takers_;  // by zone
  std::multimap<FatalPairs::Process, NodeId> nodes_by_process_;
  FatalPairs pairs_;  // once all moves have ended
  bool keeps_zones_apart_ = false;
  bool are_too_many_away_ = false;
  Moves moves_;
};

std::vector<NodeId> without(std::vector<NodeId> nodes, NodeId node) {
  std::erase(nodes, node);
  return nodes;
}

std::vector<NodeId> with(std::vector<NodeId> nodes, NodeId node) {
  nodes.push_back(node);
  return nodes;
}

std::vector<ShardId> shards_in_region(const wire::Cells& cells, std::uint32_t region) {
  std::vector<ShardId> shards;
  for (const state::Cell& cell : cells.all()) {
    if (cell.region() == region) std::ranges::copy(cells.shards_of(cell), std::back_inserter(shards));
  }
  return shards;
}

Planner::Planner(const Placement& placement, std::uint32_t region, const LifeOf& life_of, std::size_t most)
    : most_(most) {
  for (const Member& member : placement.described()) {
    if (member.region != region) continue;
    Load& load = loads_[member.node];
    load.member = member;
    load.life = life_of(member.node);
    load.drains = placement.drains(member.node);
    nodes_by_process_.emplace(member.domain, member.node);
  }
  for (const ShardId shard : shards_in_region(placement.cells(), region)) {
    Lying& lying = shards_[shard];
    lying = {placement.holders_of(shard), placement.replicas_of(shard), placement.moves_since(shard) != 0, false};
    ++loads_.at(lying.replicas.front()).homes;
    pairs_.count(processes_of(lying.replicas), 1);
    for (const Holder& holder : lying.holders) {
      Load& load = loads_.at(holder.node);
      ++(holder.goes ? load.going : load.held);
      if (holder.comes && !holder.goes) ++load.coming;
      if (!holder.goes && !holder.is_pinned) load.shards.push_back(shard);
    }
  }
  survey();
}

void Planner::survey() {
  std::set<std::uint32_t> zones;
  std::set<std::uint64_t> processes;
  std::set<std::uint64_t> away;
  bool is_any_gone = false;
  for (const auto& [node, load] : loads_) {
    if (load.takes()) takers_[load.member.zone].insert({load.held, load.coming, node});
    if (load.drains) continue;  // an operator has spoken
    zones.insert(load.member.zone);
    if (load.held == load.coming) continue;  // nothing is lost with it
    processes.insert(load.member.domain);
    if (!load.is_up()) away.insert(load.member.domain);
    is_any_gone = is_any_gone || load.life == Life::Gone;
  }
  keeps_zones_apart_ = zones.size() >= replicas_wanted;
  are_too_many_away_ = away.size() > 1 && 10 * away.size() > processes.size();
  if (are_too_many_away_ && is_any_gone) moves_.held_back = away.size();
}

// With exactly three zones, each of them holds every shard once.
void Planner::assign_shares() {
  const auto stays = [](const Load& load) { return !load.drains && load.life != Life::Gone; };
  std::map<std::uint32_t, std::size_t> nodes_by_zone;
  std::size_t nodes = 0;
  for (const auto& [node, load] : loads_) {
    if (!stays(load)) continue;
    ++nodes_by_zone[load.member.zone];
    ++nodes;
  }
  for (auto& [node, load] : loads_) {
    if (!stays(load)) continue;
    load.share = nodes_by_zone.size() == replicas_wanted ? shards_.size() / nodes_by_zone.at(load.member.zone)
                                                         : replicas_wanted * shards_.size() / nodes;
  }
}

Moves Planner::plan() {
  assign_shares();
  bool does_single_copy_wait = false;
  for (const auto& [shard, lying] : shards_) {
    if (lying.replicas.size() == 1 && !grow(shard)) does_single_copy_wait = true;
  }
  if (does_single_copy_wait) most_ = 0;  // Any other copy would take the room that it waits for.
  for (const auto& [shard, lying] : shards_) {
    if (lying.is_planned || lying.replicas.size() == 1) continue;
    if (lying.replicas.size() > 2 || !add_third(shard)) repair(shard);
  }
  if (are_too_many_away_) return std::move(moves_);
  even_out_replicas();
  const auto moves = [](const auto& shard) { return shard.second.moves; };
  if (moves_.next.empty() && std::ranges::none_of(shards_, moves)) even_out_homes();
  return std::move(moves_);
}

// No shares are assigned: a new cell gets all new accounts, so it is spread instead of filling one node after another.
std::vector<Move> Planner::place(const std::vector<ShardId>& shards, std::size_t replicas) {
  std::vector<Move> places;
  for (const ShardId shard : shards) {
    std::vector<NodeId> nodes;
    while (nodes.size() < replicas) {
      const NodeId next = best_for({}, nodes);
      if (!next) return {};
      nodes.push_back(next);
      count(next, true, false);
    }
    pairs_.count(processes_of(nodes), 1);
    choose_home(nodes);
    places.push_back({shard, std::move(nodes)});
  }
  return places;
}

// Both at once: two replicas are worse than one, since each is needed. Returns false if it waits for other copies.
bool Planner::grow(ShardId shard) {
  const Lying& lying = shards_.at(shard);
  const NodeId first = lying.replicas.front();
  const NodeId second = best_for(lying, {first});
  const NodeId third = second ? best_for(lying, {first, second}) : NodeId();
  if (!third || !loads_.at(first).is_up()) return true;
  if (!has_room({}, second) || !has_room({}, third)) return false;
  move(shard, {first, second, third});
  return true;
}

// A recovery leaves many shards with two replicas. Returns false if no node can take the third.
bool Planner::add_third(ShardId shard) {
  const Lying& lying = shards_.at(shard);
  const NodeId third = best_for(lying, lying.replicas, {.is_urgent = true});
  if (!third || lying.moves) return false;
  if (is_majority_up(lying) && has_room({}, third)) move(shard, with(lying.replicas, third));
  return true;
}

bool Planner::must_leave(NodeId node) const {
  const Load& load = loads_.at(node);
  return load.drains || (load.life == Life::Gone && !are_too_many_away_);
}

// One change of a shard at a time; only a move that may never end is turned elsewhere.
NodeId Planner::misplaced(const Lying& lying) const {
  // A move that was turned back may wait for a replica that its Raft group had already removed.
  const bool is_turned_back =
      std::ranges::any_of(lying.holders, &Holder::comes) &&
      std::ranges::none_of(lying.holders, [](const Holder& one) { return one.comes && !one.goes; });
  NodeId found;
  for (const Holder& holder : lying.holders) {
    const bool may_block = holder.comes || (is_turned_back && loads_.at(holder.node).life == Life::Gone);
    if (holder.goes || (lying.moves && !may_block) || !must_leave(holder.node)) continue;
    if (!found || !loads_.at(holder.node).is_up()) found = holder.node;
  }
  if (found || !keeps_zones_apart_ || are_too_many_away_ || !is_at_rest(lying)) return found;
  std::set<std::uint32_t> zones;
  for (const NodeId node : lying.replicas) {
    if (!zones.insert(loads_.at(node).member.zone).second) found = node;
  }
  return found;
}

void Planner::repair(ShardId shard) {
  const Lying& lying = shards_.at(shard);
  const NodeId from = misplaced(lying);
  if (!from || !is_majority_up(lying)) return;
  const std::vector<NodeId> others = without(lying.replicas, from);
  const NodeId to = best_for(lying, others, {.is_urgent = !loads_.at(from).is_up()});
  for (const Holder& holder : lying.holders) {
    // Who drains keeps it too, where it would wait for a node that is gone.
    const bool may_stay = !must_leave(holder.node) || (!to && !loads_.at(from).is_up());
    if (holder.goes && !holder.comes && may_stay && loads_.at(holder.node).is_up()) {
      return move(shard, with(others, holder.node));
    }
  }
  if (to && has_room(from, to)) move(shard, with(others, to));
}

// The move that leaves the fewest fatal pairs; no node: none would be the better for it. The best shard may be one
// whose other replica is moving. The giver then waits for it, so that the three replicas of a shard end up together.
std::pair<ShardId, NodeId> Planner::best_to_give(const Load& giver) const {
  std::pair<ShardId, NodeId> best;
  std::tuple<std::int64_t, bool, std::size_t> best_rank;
  for (const ShardId shard : giver.shards) {
    const Lying& lying = shards_.at(shard);
    const std::vector<NodeId> others = without(lying.replicas, giver.member.node);
    const auto is_up = [this](NodeId node) { return loads_.at(node).is_up(); };
    const auto is_coming = [&](const Holder& holder) { return holder.node == giver.member.node && holder.comes; };
    if (others.empty() || others.size() == lying.replicas.size() || !std::ranges::all_of(lying.replicas, is_up) ||
        std::ranges::any_of(lying.holders, is_coming))
      continue;
    const NodeId to = best_for(lying, others, {.held_below = giver.held - 1});
    if (!to) continue;
    const std::vector<FatalPairs::Process> beside = processes_of(others);
    const std::tuple rank{
        pairs_.cost(loads_.at(to).member.domain, beside) - pairs_.cost(giver.member.domain, beside, true),
        !is_at_rest(lying), loads_.at(to).held};
    if (best.second && rank >= best_rank) continue;
    best = {shard, to};
    best_rank = rank;
  }
  return best;
}

void Planner::even_out_replicas() {
  std::priority_queue<std::pair<std::size_t, NodeId>> givers;
  for (const auto& [node, load] : loads_) givers.emplace(load.held, node);
  std::size_t waiting_most = 0;  // that a giver holds which would give if it could
  while (!givers.empty() && givers.top().first >= 2) {
    const Load& giver = loads_.at(givers.top().second);
    const NodeId from = giver.member.node;
    givers.pop();
    if (giver.held < waiting_most && giver.held <= giver.share + 1) continue;  // It might have to take one back.
    const auto [shard, to] = best_to_give(giver);
    if (!to) continue;
    if (has_room(from, to) && is_at_rest(shards_.at(shard))) {
      move(shard, with(without(shards_.at(shard).replicas, from), to));
      givers.emplace(giver.held, from);
    } else {
      waiting_most = std::max(waiting_most, giver.held);
    }
  }
}

void Planner::even_out_homes() {
  for (const auto& [shard, lying] : shards_) {
    if (moves_.next.size() >= homes_at_once) return;
    const std::size_t homes = loads_.at(lying.replicas.front()).homes;
    const auto leads_less = [&](NodeId node) { return loads_.at(node).takes() && loads_.at(node).homes + 2 <= homes; };
    if (is_at_rest(lying) && std::ranges::any_of(lying.replicas, leads_less)) move(shard, lying.replicas);
  }
}

bool Planner::is_majority_up(const Lying& lying) const {
  std::size_t up = 0;
  std::size_t down = 0;
  for (const Holder& holder : lying.holders) {
    if (!holder.comes) ++(loads_.at(holder.node).is_up() ? up : down);
  }
  return up > down;
}

bool Planner::is_at_rest(const Lying& lying) const {
  return !lying.moves && !lying.is_planned &&
         std::ranges::all_of(lying.replicas, [this](NodeId node) { return loads_.at(node).is_up(); });
}

// Not in the process of who leaves either: for a moment both vote, and they would be half of four.
bool Planner::may_take(const Member& taker, const Lying& lying, const std::vector<NodeId>& others) const {
  const auto is_beside = [&](const Holder& holder) {
    return holder.node != taker.node && loads_.at(holder.node).member.domain == taker.domain;
  };
  const auto is_too_near = [&](NodeId node) {
    const Member& other = loads_.at(node).member;
    return other.domain == taker.domain || shares_zone(other.zone, taker.zone);
  };
  return std::ranges::none_of(lying.holders, is_beside) && std::ranges::none_of(others, is_too_near);
}

bool Planner::shares_zone(std::uint32_t one, std::uint32_t other) const {
  return keeps_zones_apart_ && one == other && !CHASQUI_CANARY("moves_ignore_zones");
}

NodeId Planner::emptiest_for(const Lying& lying, const std::vector<NodeId>& others) const {
  const Rank* best = nullptr;
  for (const auto& of_zone : takers_) {
    const auto is_in_zone = [&](NodeId other) { return shares_zone(loads_.at(other).member.zone, of_zone.first); };
    if (std::ranges::any_of(others, is_in_zone)) continue;
    const auto first = std::ranges::find_if(of_zone.second, [&](const Rank& rank) {
      return may_take(loads_.at(std::get<NodeId>(rank)).member, lying, others);
    });
    if (first != of_zone.second.end() && (best == nullptr || *first < *best)) best = &*first;
  }
  return best == nullptr ? NodeId() : std::get<NodeId>(*best);
}

// Any node below its share is as good for the balance as the emptiest, so the fatal pairs decide among them. It may
// have no room just now: to take a fuller one would cost another move later.
NodeId Planner::best_for(const Lying& lying, const std::vector<NodeId>& others, Requirements required) const {
  NodeId best = emptiest_for(lying, others);
  if (!best || loads_.at(best).held >= required.held_below) return {};
  const std::size_t least = loads_.at(best).held;
  const std::vector<FatalPairs::Process> beside = processes_of(others);
  const auto rank_of = [&](NodeId node) {
    const Load& load = loads_.at(node);
    return std::tuple(required.is_urgent && !has_room({}, node), pairs_.cost(load.member.domain, beside), load.held,
                      load.coming, node);
  };
  for (const FatalPairs::Process other : beside) {
    for (const FatalPairs::Process partner : pairs_.partners_of(other)) {
      for (auto [at, end] = nodes_by_process_.equal_range(partner); at != end; ++at) {
        const Load& load = loads_.at(at->second);
        const bool keeps_balance = (load.held == least || load.held < load.share) && load.held < required.held_below;
        if (keeps_balance && load.takes() && may_take(load.member, lying, others) &&
            rank_of(at->second) < rank_of(best))
          best = at->second;
      }
    }
  }
  return best;
}

std::vector<FatalPairs::Process> Planner::processes_of(const std::vector<NodeId>& nodes) const {
  std::vector<FatalPairs::Process> processes;
  processes.reserve(nodes.size());
  for (const NodeId node : nodes) processes.push_back(loads_.at(node).member.domain);
  return processes;
}

// Who is not up has no work with a shard that leaves it.
bool Planner::has_room(NodeId from, NodeId to) const {
  return loads_.at(to).coming < most_ && (!from || !loads_.at(from).is_up() || loads_.at(from).going < most_);
}

void Planner::move(ShardId shard, std::vector<NodeId> replicas) {
  Lying& lying = shards_.at(shard);
  CHASQUI_ASSERT(!lying.is_planned, "a shard moves in one way at a time");
  for (const NodeId node : lying.replicas) {
    if (std::ranges::count(replicas, node) == 0) count(node, false, false);
  }
  for (const NodeId node : replicas) {
    const auto holder = std::ranges::find(lying.holders, node, &Holder::node);
    const bool is_new = holder == lying.holders.end() || holder->comes;
    if (std::ranges::count(lying.replicas, node) == 0) count(node, true, is_new);
  }
  pairs_.count(processes_of(lying.replicas), -1);
  pairs_.count(processes_of(replicas), 1);
  --loads_.at(lying.replicas.front()).homes;
  choose_home(replicas);
  lying.is_planned = true;
  lying.replicas = replicas;
  moves_.next.push_back({shard, std::move(replicas)});
}

void Planner::choose_home(std::vector<NodeId>& replicas) {
  // Of equals the first, so that who leads goes on with it.
  const auto home = std::ranges::min_element(
      replicas, {}, [this](NodeId node) { return std::pair(!loads_.at(node).takes(), loads_.at(node).homes); });
  std::rotate(replicas.begin(), home, home + 1);
  ++loads_.at(replicas.front()).homes;
}

void Planner::count(NodeId node, bool comes, bool is_new) {
  Load& load = loads_.at(node);
  if (load.takes()) takers_[load.member.zone].erase({load.held, load.coming, node});
  load.held = comes ? load.held + 1 : load.held - 1;
  if (is_new) ++load.coming;
  if (!comes) ++load.going;
  if (load.takes()) takers_[load.member.zone].insert({load.held, load.coming, node});
}

void put(const Holder& holder, state::PlacedReplica& replica) {
  replica.set_node(holder.node.value());
  replica.set_since(holder.since);
  replica.set_is_coming(holder.comes);
  replica.set_is_pinned(holder.is_pinned);
}

}  // namespace

Moves next_moves(const Placement& placement, const LifeOf& life_of, std::size_t moves_node_max) {
  Moves moves = Planner(placement, 0, life_of, moves_node_max).plan();
  if (auto of_map = next_map_move(placement, life_of, moves.held_back == 0)) moves.next.push_back(*std::move(of_map));
  std::set<std::uint32_t> planned{0};
  for (const state::Cell& cell : placement.cells().all()) {
    if (!planned.insert(cell.region()).second) continue;
    Moves of_region = Planner(placement, cell.region(), life_of, moves_node_max).plan();
    std::ranges::move(of_region.next, std::back_inserter(moves.next));
    moves.held_back += of_region.held_back;
  }
  return moves;
}

std::vector<Move> place_new_shards(const Placement& placement, std::uint32_t region, const std::vector<ShardId>& shards,
                                   std::size_t replicas, const LifeOf& life_of) {
  return Planner(placement, region, life_of, 0).place(shards, replicas);
}

void begin_move(const Move& move, const Placement& placement, state::ClusterMap& map, NodeId pinned) {
  state::ShardPlace place;
  place.set_shard(static_cast<std::uint32_t>(move.shard.value()));
  if (move.shard.value() >= placement.cells().first_count().value) {
    if (move.shard == placement.shard_of_map()) place.set_founded(placement.map_founded());
    place.set_is_founding(placement.is_founding(move.shard));
    for (const NodeId node : placement.first_replicas_of(move.shard)) place.add_founders(node.value());
  }
  const std::vector<Holder> holders = placement.holders_of(move.shard);
  for (const NodeId node : move.replicas) {
    const auto known = std::ranges::find(holders, node, &Holder::node);
    put(known != holders.end() ? *known : Holder{node, map.version(), true, false, node == pinned},
        *place.add_replicas());
  }
  for (const Holder& holder : holders) {
    if (std::ranges::count(move.replicas, holder.node) == 0) put(holder, *place.add_leaving());
  }
  wire::put(std::move(place), map);
}

}  // namespace chasqui::meta
