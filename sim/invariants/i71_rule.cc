#include "sim/invariants/i71_rule.h"

#include <algorithm>

namespace chasqui::sim {
namespace {

constexpr Time rounds_to_elect = 3;                          // two votes and a first entry
constexpr Time rounds_to_recover = 2 * rounds_to_elect + 2;  // two elections, and the work that has waited for them
constexpr Time tunnel_hops = 4;  // from a leader to its majority, the hub, another majority and its leader
constexpr Time slow_sync = 150 * millisecond;

}  // namespace

void ProgressRule::see(Time at, const Fact& fact) {
  if (const auto* committed = fact.get_if<EntryCommitted>()) return see_load(at, committed->entry);
  see_fault(at, fact);
  see_replicas(at, fact);
}

void ProgressRule::see_fault(Time at, const Fact& fact) {
  if (const auto* changed = fact.get_if<ConditionsChanged>()) {
    conditions_ = *changed->conditions;
    change(at);
  } else if (const auto* path = fact.get_if<PathChanged>()) {
    if (path->open) cuts_.erase({path->from, path->to});
    if (!path->open) cuts_.emplace(path->from, path->to);
    change(at);
  } else if (const auto* slowed = fact.get_if<PathSlowed>()) {
    if (slowed->length > conditions_.hop + slack / 4) change(at + slowed->length);
  } else if (const auto* fault = fact.get_if<ServerFaultBegan>()) {
    change(at + fault->length);
  } else if (const auto* started = fact.get_if<NodeStarted>()) {
    for (auto& [id, shard] : shards_) {
      shard.stopped.erase(started->node);
      shard.copying.erase(started->node);
    }
    change(at);
  } else if (fact.is<NodeCrashed>() || fact.is<Healed>() || fact.is<TellsLost>()) {
    change(at);
  }
}

void ProgressRule::see_replicas(Time at, const Fact& fact) {
  const auto set = [](std::set<std::uint32_t>& nodes, std::uint32_t node, bool is_member) {
    is_member ? static_cast<void>(nodes.insert(node)) : static_cast<void>(nodes.erase(node));
  };
  if (const auto* silenced = fact.get_if<ShardSilenced>()) {
    change(at, silenced->shard).is_silent = silenced->silent;
    change(at);  // Other shards first have to notice that it is silent.
  } else if (const auto* installs = fact.get_if<ReplicaInstalls>()) {
    set(change(at, installs->shard).copying, installs->node, installs->on);
  } else if (const auto* lost = fact.get_if<ReplicaLost>()) {
    set(change(at, lost->shard).lost, lost->node, lost->on);
  } else if (const auto* stopped = fact.get_if<ReplicaStopped>()) {
    change(at, stopped->shard).stopped.insert(stopped->node);
  } else if (const auto* handover = fact.get_if<HandoverBegan>()) {
    shards_[handover->shard].handed_over_at = at;
  } else if (const auto* placed = fact.get_if<ShardPlaced>()) {
    shape_.see(fact);
    change(at, placed->shard);
  } else if (const auto* changed = fact.get_if<GroupChanged>()) {
    shape_.see(fact);
    change(at, changed->shard);
  }
}

// A queue that is half as busy as its limits and the delays allow counts as saturated.
void ProgressRule::Load::add(Time at, std::uint64_t units, std::uint64_t capacity, Time period) {
  const Time window = std::max(second, 2 * period);
  if (at >= window_ends) {
    window_ends = at + window;
    count = 0;
  }
  count += units;
  if (2 * static_cast<Time>(count) * period > static_cast<Time>(capacity) * window) saturated_at = at;
}

void ProgressRule::see_load(Time at, const LoggedEntry& entry) {
  Shard& shard = shards_[entry.shard.shard];
  shard.commands.add(at, entry.commands.size(), limits_.raft_entry_commands_max, round());
  const auto is_notice = [](const LoggedCommand& command) { return std::holds_alternative<LoggedNotice>(command); };
  shard.notices.add(at, static_cast<std::uint64_t>(std::ranges::count_if(entry.commands, is_notice)),
                    limits_.feed_batch_items_max, round() + static_cast<Time>(limits_.index_linger_ms) * millisecond);
}

void ProgressRule::change(Time at) {
  changed_at_ = std::max(changed_at_, at);
  majorities_.clear();
}

ProgressRule::Shard& ProgressRule::change(Time at, ShardId shard) {
  majorities_.clear();
  shards_[shard].changed_at = at;
  return shards_[shard];
}

// ------------------------------------------------------------------------------------------------------------ bounds

// One commit: a round trip to a follower, which finishes the sync that it has begun and then does this one.
Time ProgressRule::round() const {
  return 2 * (conditions_.sync + conditions_.hop + conditions_.stall);
}

Time ProgressRule::settling_time() const {
  return recovery + rounds_to_recover * round();
}

Time ProgressRule::bound(int requests) const {
  const Time to_leader_and_back = 2 * (cuts_.empty() ? 1 : tunnel_hops) * (conditions_.hop + conditions_.stall);
  return slack + requests * (to_leader_and_back + round());
}

Time ProgressRule::handover_delay(Time began, const Shards& shards) const {
  const Time election = rounds_to_elect * round();
  const auto overlaps = [&](ShardId id) {
    const auto shard = shards_.find(id);
    return shard != shards_.end() && shard->second.handed_over_at + election > began;
  };
  return std::ranges::any_of(shards.empty() ? all_shards() : shards, overlaps) ? election : 0;
}

// ------------------------------------------------------------------------------------------- where the rule applies

bool ProgressRule::is_steady_since(Time began) const {
  return !conditions_.works.empty() && conditions_.exception.empty() && began >= changed_at_ + settling_time();
}

bool ProgressRule::has_capacity(int requests) const {
  // The gateway keeps a tenth of the deadline for the response.
  return bound(requests) <= static_cast<Time>(limits_.deadline_ms_max) * millisecond * 9 / 10;
}

bool ProgressRule::has_fault() const {
  return conditions_.is_slowed || !cuts_.empty() || std::ranges::count(conditions_.works, false) > 0 ||
         std::ranges::any_of(shards_, [](const auto& shard) { return shard.second.is_silent; });
}

bool ProgressRule::is_feed_saturated(Time since, ShardId shard) const {
  const auto found = shards_.find(shard);
  return found != shards_.end() && found->second.notices.saturated_at + settling_time() > since;
}

bool ProgressRule::is_settled(Time began, ShardId shard) const {
  const auto found = shards_.find(shard);
  if (found == shards_.end()) return false;
  return began >= std::max(found->second.changed_at, found->second.commands.saturated_at) + settling_time();
}

ProgressRule::Shards ProgressRule::all_shards() const {
  Shards all;
  for (const auto& [id, shard] : shards_) all.push_back(id);
  if (all.empty()) all.emplace_back(0);  // It has not committed anything yet, so the rule does not apply.
  return all;
}

bool ProgressRule::applies(Time began, std::optional<std::uint32_t> node, const Shards& shards) {
  if (!is_steady_since(began) || (node && !conditions_.works[*node])) return false;
  // An older version has no tunnels, and does not report how long an election would take on its disk.
  if (conditions_.has_old_program && (!cuts_.empty() || conditions_.sync > slow_sync)) return false;
  const Shards needed = shards.empty() ? all_shards() : shards;
  if (!std::ranges::all_of(needed, [&](ShardId shard) { return is_settled(began, shard); })) return false;
  return shape_.is_cluster() ? has_hub(node, needed) : std::ranges::count(conditions_.works, false) == 0;
}

bool ProgressRule::has_hub(std::optional<std::uint32_t> node, const Shards& shards) {
  const auto is_hub = [&](std::uint32_t hub) {
    if (!are_linked(node.value_or(hub), hub)) return false;
    return std::ranges::all_of(shards, [&](ShardId shard) { return reaches_majority(hub, shard); });
  };
  for (std::uint32_t hub = 0; hub < conditions_.works.size(); ++hub) {
    if (is_hub(hub)) return true;
  }
  return false;
}

bool ProgressRule::are_linked(std::uint32_t a, std::uint32_t b) const {
  if (!conditions_.works[a] || !conditions_.works[b]) return false;
  const std::uint32_t from = shape_.process_of[a];
  const std::uint32_t to = shape_.process_of[b];
  if (conditions_.strangers.contains({from, to}) || conditions_.strangers.contains({to, from})) return false;
  return !cuts_.contains({from, to}) && !cuts_.contains({to, from});
}

bool ProgressRule::reaches_majority(std::uint32_t hub, ShardId id) {
  const auto [known, is_new] = majorities_.try_emplace({hub, id}, false);
  const auto number = static_cast<std::uint32_t>(id.value());
  const Shard& shard = shards_.at(id);
  if (!is_new || shard.is_silent || number >= shape_.replicas.size()) return known->second;
  std::vector<std::uint32_t> voters = shape_.sure_voters(number);
  std::erase_if(voters, [&](std::uint32_t node) {
    return !are_linked(hub, node) || conditions_.is_distant[node] || shard.copying.contains(node) ||
           shard.lost.contains(node) || shard.stopped.contains(node);
  });
  // A shard has few replicas, so all subsets are tried.
  for (std::uint32_t subset = 1; subset < (1U << voters.size()) && !known->second; ++subset) {
    std::vector<std::uint32_t> members;
    for (std::size_t i = 0; i < voters.size(); ++i) {
      const auto is_linked = [&](std::uint32_t member) { return are_linked(member, voters[i]); };
      if ((subset >> i & 1U) != 0 && std::ranges::all_of(members, is_linked)) members.push_back(voters[i]);
    }
    known->second = members.size() >= shape_.majority(number);
  }
  return known->second;
}

bool ProgressRule::is_isolated(Time since, std::uint32_t node) const {
  if (cuts_.empty() || changed_at_ > since || !conditions_.exception.empty() || !conditions_.works[node]) return false;
  for (std::uint32_t other = 0; other < conditions_.works.size(); ++other) {
    const std::uint32_t from = shape_.process_of[node];
    const std::uint32_t to = shape_.process_of[other];
    if (from != to && !cuts_.contains({from, to}) && !cuts_.contains({to, from})) return false;
  }
  return true;
}

}  // namespace chasqui::sim
