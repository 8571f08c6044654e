#include "sim/invariants/i22_available.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {
namespace {

constexpr Time never = std::numeric_limits<Time>::max();
constexpr Time between_looks = 250 * millisecond;
constexpr Time handover_max = 200 * millisecond;  // without a leader

}  // namespace

Available::Available(const ClusterShape& shape, const Model* model)
    : Invariant(22, "available"),
      shape_(shape),
      nodes_(shape.process_of.size()),
      shards_(shape.replicas.size()),
      told_(model, static_cast<std::uint32_t>(shape.replicas.size())) {}

void Available::Period::add(Time at, Time length) {
  if (end <= at) begin = at;
  end = std::max(end, at + length);
}

void Available::see(Time at, const Fact& fact) {
  if (!shape_.is_cluster()) return;
  if (at >= next_look_) {
    look(at);
    look_at_owed(at);
    next_look_ = at + between_looks;
  }
  if (const auto* started = fact.get_if<NodeStarted>()) {
    nodes_[started->node].up = true;
    nodes_[started->node].since = at;
    nodes_[started->node].is_stopping = nodes_[started->node].is_damaged = false;
    for (Shard& shard : shards_) shard.stopped.erase(started->node);
  } else if (const auto* stopped_as_planned = fact.get_if<NodeStopped>()) {
    look_at_heirs(stopped_as_planned->node, at);
  } else if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    look(at);
    nodes_[crashed->node].up = false;
    nodes_[crashed->node].paused_until = 0;  // its next life does not stand still
    for (Shard& shard : shards_) {
      shard.leaders.erase(crashed->node);
      shard.installing.erase(crashed->node);
    }
  } else if (const auto* hindered = fact.get_if<NodeHindered>()) {
    look(at);
    Node& node = nodes_[hindered->node];
    node.hindered_until = std::max(node.hindered_until, at + hindered->length);
    if (pause_at_ == at) node.paused_until = std::max(node.paused_until, at + hindered->length);
  } else if (const auto* filled = fact.get_if<DiskFilled>()) {
    look(at);
    nodes_[filled->node].disk_full.add(at, filled->length);
  } else if (const auto* stalled = fact.get_if<StoreStalled>()) {
    look(at);
    nodes_[stalled->node].store_stalled.add(at, stalled->length);
  } else if (const auto* step = fact.get_if<OperatorStep>()) {
    if (step->step == "pause") pause_at_ = at;
    if (step->step == "stop") nodes_[step->node].is_stopping = true;
    if (step->step == "damage_found") nodes_[step->node].is_damaged = true;
    if ((step->step == "wall_jump" || step->step == "frozen_clock") && step->node < nodes_.size()) {
      // All of its process.
      for (std::uint32_t node = 0; node < nodes_.size(); ++node) {
        if (shape_.process_of[node] == shape_.process_of[step->node]) nodes_[node].clock_right = false;
      }
    }
  } else if (const auto* path = fact.get_if<PathChanged>()) {
    look(at);
    paths_[{path->from, path->to}].open = path->open;
    paths_[{path->from, path->to}].since = at;
  } else if (const auto* slowed = fact.get_if<PathSlowed>()) {
    Time& until = paths_[{slowed->from, slowed->to}].slow_until;
    until = std::max(until, at + slowed->length);
  } else if (fact.is<Healed>()) {  // whatever stands still goes on
    look(at);
    for (Node& node : nodes_) {
      node.paused_until = std::min(node.paused_until, at);
      for (Period* period : {&node.disk_full, &node.store_stalled}) period->end = std::min(period->end, at);
    }
  } else if (const auto* lead = fact.get_if<LeadChanged>()) {
    look(lead->shard, at);
    Shard& shard = shards_[static_cast<std::size_t>(lead->shard.value())];
    if (lead->leads) {
      shard.leaders.insert(lead->node);
      look_at_succession(static_cast<std::uint32_t>(lead->shard.value()), lead->node, at);
    } else {
      shard.leaders.erase(lead->node);
    }
    shard.changed_at = at;
    look(lead->shard, at);
  } else if (const auto* stopped = fact.get_if<ReplicaStopped>()) {
    look(stopped->shard, at);
    shards_[static_cast<std::size_t>(stopped->shard.value())].stopped.insert(stopped->node);
  } else if (const auto* installs = fact.get_if<ReplicaInstalls>()) {
    look(installs->shard, at);
    Shard& shard = shards_[static_cast<std::size_t>(installs->shard.value())];
    if (installs->on) shard.installing.insert(installs->node);
    if (!installs->on && shard.installing.erase(installs->node) != 0) shard.heard_since = at;
  } else if (const auto* lost = fact.get_if<ReplicaLost>()) {
    look(lost->shard, at);
    Shard& shard = shards_[static_cast<std::size_t>(lost->shard.value())];
    if (lost->on) shard.lost.insert(lost->node);
    if (!lost->on && shard.lost.erase(lost->node) != 0) shard.heard_since = at;
  } else if (const auto* placed = fact.get_if<ShardPlaced>()) {
    const std::size_t number = placed->shard.value();
    const bool is_new = number >= shape_.replicas.size() || shape_.replicas[number].empty();
    shape_.see(fact);
    shards_.resize(shape_.replicas.size());
    if (is_new) {
      shards_[number].heard_since = at;
      shards_[number].unaware.insert(shape_.replicas[number].begin(), shape_.replicas[number].end());
    }
  } else if (const auto* made = fact.get_if<ReplicaMade>()) {
    const auto number = static_cast<std::size_t>(made->shard.value());
    if (number < shards_.size() && shards_[number].unaware.erase(made->node) != 0) shards_[number].heard_since = at;
  } else if (const auto* changed = fact.get_if<GroupChanged>()) {
    look(changed->shard, at);
    shape_.see(fact);
    shards_[static_cast<std::size_t>(changed->shard.value())].heard_since = at;
  } else if (const auto* silenced = fact.get_if<ShardSilenced>()) {
    look(silenced->shard, at);
    Shard& shard = shards_[static_cast<std::size_t>(silenced->shard.value())];
    shard.silent = silenced->silent;
    shard.heard_since = at;
  } else if (const auto* committed = fact.get_if<EntryCommitted>()) {
    told_.committed(at, *committed);
  }
}

Time Available::well_since(std::uint32_t node, Time at) const {
  const Node& known = nodes_[node];
  if (!known.up || !known.clock_right || known.hindered_until > at) return never;
  return std::max(known.since, known.hindered_until);
}

Time Available::open_since(std::uint32_t from, std::uint32_t to, Time at) const {
  const auto it = paths_.find({shape_.process_of[from], shape_.process_of[to]});
  if (it == paths_.end()) return 0;
  const Path& path = it->second;
  return !path.open || path.slow_until > at ? never : std::max(path.since, path.slow_until);
}

Time Available::together_since(std::uint32_t a, std::uint32_t b, Time at) const {
  if (a == b) return well_since(a, at);
  const Time since = std::max({well_since(a, at), well_since(b, at), open_since(a, b, at), open_since(b, a, at)});
  // A replica fetches no backlog while its disk is full or its store is stalled. If that began before it had caught up,
  // it cannot join a majority until the end.
  const auto outside = [&](const Period& period) {
    if (since <= period.begin - settled) return since;
    return period.end > at ? never : std::max(since, period.end);
  };
  const auto with_room = [&](const Node& node) {
    return std::max(outside(node.disk_full), outside(node.store_stalled));
  };
  return std::max(with_room(nodes_[a]), with_room(nodes_[b]));
}

Time Available::still_hears(std::uint32_t replica, std::uint32_t leader, Time at) const {
  const auto it = paths_.find({shape_.process_of[leader], shape_.process_of[replica]});
  if (it == paths_.end() || leader == replica) return 0;
  return it->second.slow_until > at ? never : it->second.slow_until;
}

bool Available::serves(std::uint32_t leader, std::uint32_t replica, Time at) const {
  const auto stands = [&](std::uint32_t node) { return nodes_[node].up && nodes_[node].paused_until <= at; };
  const auto open = [&](std::uint32_t from, std::uint32_t to) {
    const auto it = paths_.find({shape_.process_of[from], shape_.process_of[to]});
    return it == paths_.end() || it->second.open;
  };
  return stands(leader) && stands(replica) && open(leader, replica) && open(replica, leader);
}

// Once for each moment: a partition is as many facts as it cuts paths.
void Available::look(Time at) {
  if (std::exchange(looked_at_, at) == at) return;
  for (std::uint32_t number = 0; number < shards_.size(); ++number) look(ShardId(number), at);
}

void Available::look(ShardId id, Time at) {
  const auto number = static_cast<std::uint32_t>(id.value());
  Shard& shard = shards_[number];
  if (shape_.replicas[number].empty()) return;
  if (!shard.unaware.empty()) count_those_in_reach(number, at);
  if (judge(number, shard, at) || shard.told) return;
  shard.told = true;
  check(false, at, [&] {
    return absl::StrCat("shard ", number, " has had no leader for ", (at - shard.led_at) / millisecond,
                        " ms, although a majority of its replicas has been up and connected for 10 s");
  });
}

// Who could have heard of the shard for long enough is not excused by not having made its replica.
void Available::count_those_in_reach(std::uint32_t number, Time at) {
  Shard& shard = shards_[number];
  if (shard.silent || at - shard.heard_since < settled) return;
  const std::vector<std::uint32_t> aware = replicas_of(number);
  std::erase_if(shard.unaware, [&](std::uint32_t node) {
    return std::ranges::any_of(aware, [&](std::uint32_t other) {
      const Time since = together_since(node, other, at);
      return since != never && at - since >= settled;
    });
  });
}

void Available::look_at_succession(std::uint32_t number, std::uint32_t leader, Time at) {
  Shard& shard = shards_[number];
  const Time since = together_since(std::exchange(shard.last_leader, leader), leader, at);
  // A shard that is handed over, e.g. to somebody that reaches more nodes, is not lost.
  if (since == never || at - since < settled || at - shard.led_at < handover_max) return;
  const Time majority = majority_since(number, at);
  if (majority == never || at - majority < settled) return;
  shard.succeeded.push_back(at);
  while (shard.succeeded.front() < at - losses_window) shard.succeeded.pop_front();
  check(shard.succeeded.size() <= losses_max, at, [&] {
    return absl::StrCat("shard ", number, " has lost its leader ", shard.succeeded.size(), " times within ",
                        losses_window / second, " s, although they and those who followed were well");
  });
}

// Those that know of the shard, have not stopped for good, and have the store that they began with or were taken in
// with.
std::vector<std::uint32_t> Available::replicas_of(std::uint32_t number) const {
  std::vector<std::uint32_t> replicas = shape_.sure_voters(number);
  std::erase_if(replicas, [&](std::uint32_t node) {
    const Shard& shard = shards_[number];
    return shard.unaware.contains(node) || shard.stopped.contains(node) || shard.lost.contains(node);
  });
  return replicas;
}

// The set of a majority that has been well for longest: replicas are few, so all sets are looked at.
Time Available::majority_since(std::uint32_t number, Time at) const {
  const Shard& shard = shards_[number];
  if (shard.silent) return never;
  const std::vector<std::uint32_t> replicas = replicas_of(number);
  const std::size_t majority = shape_.majority(number);
  Time since = never;
  for (std::uint32_t set = 0; set < (1U << replicas.size()); ++set) {
    std::vector<std::uint32_t> members;
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      // Who takes its state from another stores nothing of what a new leader would have to commit.
      if ((set >> i & 1) != 0 && !shard.installing.contains(replicas[i])) members.push_back(replicas[i]);
    }
    if (members.size() < majority) continue;
    Time of_set = 0;
    for (const std::uint32_t a : members) {
      for (const std::uint32_t b : members) of_set = std::max(of_set, together_since(a, b, at));
      for (const std::uint32_t leader : shard.leaders) of_set = std::max(of_set, still_hears(a, leader, at));
    }
    since = std::min(since, of_set);
  }
  return since;
}

bool Available::judge(std::uint32_t number, Shard& shard, Time at) {
  const std::vector<std::uint32_t> replicas = replicas_of(number);
  const std::size_t majority = shape_.majority(number);
  for (const std::uint32_t leader : shard.leaders) {
    const auto reached = std::count_if(replicas.begin(), replicas.end(),
                                       [&](std::uint32_t replica) { return serves(leader, replica, at); });
    if (static_cast<std::size_t>(reached) >= majority && !shard.silent) {
      shard.led_at = at;
      shard.told = false;
      return true;
    }
  }
  const Time since = majority_since(number, at);
  if (since == never) return true;
  if (at - std::max(since, shard.heard_since) < settled) return true;
  check(true, at, [] { return std::string(); });
  return at - shard.led_at <= (shape_.rare_branches ? failover_max_refused : failover_max);
}

Time Available::led_since(std::uint32_t number, Time at, std::uint32_t& leader) const {
  const Shard& shard = shards_[number];
  if (shard.silent || shard.leaders.size() != 1) return never;
  leader = *shard.leaders.begin();
  std::vector<Time> since;
  for (const std::uint32_t replica : replicas_of(number)) since.push_back(together_since(leader, replica, at));
  std::sort(since.begin(), since.end());
  if (since.size() < shape_.majority(number)) return never;
  const Time majority = since[shape_.majority(number) - 1];
  // The leader itself is one of them, or it is not well.
  if (majority == never || well_since(leader, at) == never) return never;
  return std::max({majority, well_since(leader, at), shard.changed_at, shard.heard_since});
}

void Available::look_at_heirs(std::uint32_t node, Time at) {
  // Where half of the clocks are wrong it may be the right ones that are far from the median, and unfit to lead (R7).
  const auto right = std::ranges::count_if(nodes_, [](const Node& each) { return each.up && each.clock_right; });
  if (2 * right <= std::ranges::count_if(nodes_, &Node::up)) return;
  for (std::uint32_t number = 0; number < shards_.size(); ++number) {
    const Shard& shard = shards_[number];
    if (!shard.leaders.contains(node) || shard.silent || at - shard.changed_at < settled) continue;
    const Time majority = majority_since(number, at);
    if (majority == never || at - majority < settled) continue;
    for (const std::uint32_t heir : replicas_of(number)) {
      const bool is_away = shape_.process_of[heir] == shape_.process_of[node] || nodes_[heir].is_stopping ||
                           nodes_[heir].is_damaged || nodes_[heir].disk_full.end > at ||
                           shard.installing.contains(heir);
      const Time since = is_away ? never : together_since(node, heir, at);
      check(since == never || at - since < settled, at, [&] {
        return absl::StrCat("node ", node, " was to stop and kept shard ", number, ", which node ", heir,
                            " could have led");
      });
    }
  }
}

void Available::look_at_owed(Time at) {
  for (const ToldInTime::Pair& pair : told_.owing()) {
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    Time since = std::max(led_since(pair.first, at, from), led_since(pair.second, at, to));
    if (since == never) continue;
    since = std::max(since, together_since(from, to, at));
    if (since == never) continue;
    ToldInTime::Late late;
    if (!told_.oldest(pair, since + ToldInTime::settled, late)) continue;
    const Time most = shape_.rare_branches ? ToldInTime::told_max_refused : ToldInTime::told_max;
    const bool in_time = at - late.since <= most;
    check(in_time, at, [&] {
      return absl::StrCat("shard ", late.conversations, " has owed shard ", late.members, " for ",
                          (at - late.since) / millisecond, " ms that user ", late.user.value(), " is told of seq ",
                          late.seq.value(), ", although both have been led and connected all the time");
    });
    if (!in_time) told_.forget(pair);
  }
}

}  // namespace chasqui::sim
