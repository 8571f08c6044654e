#include "sim/invariants/i34_healing.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {
namespace {

// Until each shard is led from where it is at home, and what one disturbance may cost: an election or two, and the way
// home again.
constexpr std::uint64_t leads_at_first = 4;
constexpr std::uint64_t leads_by_disturbance = 4;
// After each disturbance the shards go home one by one.
constexpr Time homecoming = 15 * second;
constexpr Time install_most = 8 * second;      // of the small states that are here
constexpr Time part_most = 100 * millisecond;  // more for each: there and back between far nodes
// Replicas compare their states each ten seconds; a new leader may do so anew.
constexpr Time checks_within = 10 * second;
constexpr std::size_t checks_most = 8;
// Of a node's sessions at one shard, while nothing happens: who connects just as a node says whom it has costs one.
constexpr std::size_t registrations_most = 4;
constexpr Time registration_more_each = 30 * second;

}  // namespace

void Healing::see(Time at, const Fact& fact) {
  quiet_.see(at, fact);
  shape_.see(fact);
  note_joins(fact);
  if (const auto* taken_frame = fact.get_if<FrameTaken>()) {
    taken(at, *taken_frame);
  } else if (const auto* left_frame = fact.get_if<FrameLeft>()) {
    left(at, *left_frame);
  } else if (const auto* joined = fact.get_if<DeviceJoined>()) {
    const Id id{joined->user, joined->id};
    // Whoever starts from a copy joins as the device that it is a copy of.
    if (!honest_.insert(id).second && !ids_[joined->device].contains(id)) doubtful_.insert(id);
    ids_[joined->device].insert(id);
  } else if (const auto* replaced = fact.get_if<JournalReplaced>()) {
    const std::set<Id>& ids = ids_[replaced->device];
    doubtful_.insert(ids.begin(), ids.end());
  } else if (const auto* shown = fact.get_if<SecretShown>()) {
    const std::set<Id>& ids = ids_[shown->device];
    doubtful_.insert(ids.begin(), ids.end());
  } else if (const auto* committed = fact.get_if<EntryCommitted>()) {
    RaftIndex& index = committed_[committed->entry.shard.shard];
    index = std::max(index, committed->entry.index);
    checks_states(at, *committed);
  } else if (const auto* installing = fact.get_if<ReplicaInstalls>()) {
    installing->on ? installs(at, *installing) : installed(at, *installing);
  } else if (const auto* rotted = fact.get_if<StateRotted>()) {
    rotten_.insert({rotted->node, rotted->shard});
  } else if (const auto* changed = fact.get_if<LeadChanged>()) {
    if (changed->leads) leads(at, *changed);
  } else if (const auto* over = fact.get_if<SessionOver>()) {
    has_version_.erase({over->node, over->session});
  }
  if (const auto* step = fact.get_if<OperatorStep>()) was_trimmed_ = was_trimmed_ || step->step == "trim_logs";
  if (const auto* registered = fact.get_if<SessionsRegistered>()) registers(at, *registered);
  if (fact.is<PathChanged>() || fact.is<TellsLost>()) broken_at_ = at;
  if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    installing_.erase(installing_.lower_bound({crashed->node, ShardId()}),
                      installing_.lower_bound({crashed->node + 1, ShardId()}));
    registered_.erase(registered_.lower_bound({crashed->node, ShardId()}),
                      registered_.lower_bound({crashed->node + 1, ShardId()}));
  }
  const bool disturbs = fact.is<NodeCrashed>() || fact.is<NodeHindered>() || fact.is<PathChanged>() ||
                        fact.is<PathSlowed>() || fact.is<ShardSilenced>() || fact.is<OperatorStep>() ||
                        fact.is<ReplicaStopped>() || fact.is<NodeStarted>() || fact.is<ShardPlaced>();
  if (disturbs) ++disturbances_;
}

// The refusal and the late copy come in either order.
void Healing::note_joins(const Fact& fact) {
  if (const auto* refusal = fact.get_if<RefusalHeard>()) {
    if (!refusal->conversation.is_group() || !refusal->reason.starts_with("PERMISSION_DENIED")) return;
    for (const Id& id : ids_[refusal->device]) {
      denied_.emplace(id, refusal->conversation);
      if (joins_.contains({id, refusal->conversation})) doubtful_.insert(id);
    }
  } else if (const auto* committed = fact.get_if<EntryCommitted>()) {
    for (const LoggedCommand& command : committed->entry.commands) {
      const auto* send = std::get_if<LoggedSend>(&command);
      if (send == nullptr || !send->change || !send->change->has_join()) continue;
      const Id id{send->sender, send->device};
      joins_.emplace(id, send->conversation);
      if (denied_.contains({id, send->conversation})) doubtful_.insert(id);
    }
  }
}

void Healing::taken(Time at, const FrameTaken& fact) {
  const client::ClientFrame& frame = *fact.frame;
  if (frame.has_hello()) {
    has_version_[{fact.node, fact.session}] = {frame.hello().history_epoch(), frame.hello().synced_version()};
  }
  const Id id{fact.user, fact.id};
  if (!frame.has_renew_device() || !honest_.contains(id)) return;
  check(doubtful_.contains(id), at, [&] {
    return absl::StrCat("device ", fact.id.value(), " of user ", fact.user.value(),
                        " renews its id, which nobody else can have used");
  });
}

void Healing::left(Time at, const FrameLeft& fact) {
  if (!fact.frame->has_hello()) return;
  const auto has_version = has_version_.find({fact.node, fact.session});
  if (has_version == has_version_.end()) return;
  const auto [epoch, version] = has_version->second;
  const client::SyncPage& page = fact.frame->hello().sync();
  if (epoch != fact.frame->hello().history_epoch()) return;  // another history: all of it is news
  for (const client::IndexEntry& entry : page.entries()) {
    check(entry.version() == 0 || entry.version() > version, at, [&] {
      return absl::StrCat("a device of user ", fact.user.value(), " has the index up to version ", version,
                          ", and is told version ", entry.version(), " again");
    });
  }
}

void Healing::checks_states(Time at, const EntryCommitted& fact) {
  const bool is_check = std::ranges::any_of(
      fact.entry.commands, [](const LoggedCommand& command) { return std::holds_alternative<LoggedCheck>(command); });
  if (!is_check) return;
  std::deque<std::int64_t>& times = checks_[fact.entry.shard.shard];
  times.push_back(fact.wall_ms);
  if (times.size() <= checks_most) return;
  check((times.back() - times.front()) * millisecond >= checks_within, at, [&] {
    return absl::StrCat("the replicas of shard ", fact.entry.shard.shard.value(), " have compared their states ",
                        times.size(), " times in ", times.back() - times.front(), " ms");
  });
  times.pop_front();
}

// After a connection between nodes has broken each tells the other's shards of its sessions again.
void Healing::registers(Time at, const SessionsRegistered& fact) {
  const Time since = std::max(broken_at_, at - quiet_.length(at)) + homecoming;
  std::deque<Time>& times = registered_[{fact.node, fact.shard}];
  if (!times.empty() && at < times.back() + second) return;  // of people who connect at once each may cause one
  times.push_back(at);
  while (!times.empty() && times.front() < since) times.pop_front();
  const Time lasted = times.empty() ? 0 : at - times.front();
  check(times.size() <= registrations_most + static_cast<std::size_t>(lasted / registration_more_each), at, [&] {
    return absl::StrCat("node ", fact.node, " has told shard ", fact.shard.value(), " of all its sessions ",
                        times.size(), " times in ", (at - times.front()) / millisecond, " ms, and nothing happened");
  });
}

// Nobody who can give it makes a replica wait for a state that it lacks.
void Healing::installed(Time at, const ReplicaInstalls& fact) {
  const auto began = installing_.find({fact.node, fact.shard});
  if (began == installing_.end()) return;
  const Time waited = quiet_.calm() - began->second;
  installing_.erase(began);
  const std::uint64_t throttled_ms =
      1'000 * limits_.streams_out_max * limits_.stream_part_bytes / limits_.stream_bytes_per_s;
  const Time per_part = std::max(part_most, static_cast<Time>(throttled_ms) * millisecond);
  check(waited <= install_most + static_cast<Time>(fact.parts) * per_part, at, [&] {
    return absl::StrCat("node ", fact.node, " has waited for the state of shard ", fact.shard.value(), " for ",
                        waited / millisecond, " ms in which nothing hindered anybody");
  });
}

void Healing::installs(Time at, const ReplicaInstalls& fact) {
  installing_.try_emplace({fact.node, fact.shard}, quiet_.calm());
  const RaftIndex committed = committed_[fact.shard];
  // A lowered bound on the memory of all logs shortens a log that is within its own limit.
  const bool has_memory = limits_.log_tails_bytes_max >= Limits().log_tails_bytes_max;
  const bool is_held =
      has_memory && committed.value() <= limits_.log_trailing_entries && !began_alone_ && !was_trimmed_;
  check(!is_held || rotten_.contains({fact.node, fact.shard}), at, [&] {
    return absl::StrCat("node ", fact.node, " takes the whole state of shard ", fact.shard.value(),
                        ", and the log holds all of its ", committed.value(), " entries");
  });
}

// Who leads it, if he can: the first of its replicas.
bool Healing::is_home(std::uint32_t node, ShardId shard) const {
  return shape_.is_cluster() && shape_.wanted(static_cast<std::uint32_t>(shard.value())).front() == node;
}

void Healing::leads(Time at, const LeadChanged& fact) {
  const std::uint64_t times = ++leads_[fact.shard];
  check(times <= leads_at_first + leads_by_disturbance * disturbances_, at, [&] {
    return absl::StrCat("shard ", fact.shard.value(), " has its leader number ", times, ", after ", disturbances_,
                        " disturbances");
  });
  const Time quiet = quiet_.length(at);
  check(quiet < homecoming || is_home(fact.node, fact.shard), at, [&] {
    return absl::StrCat("shard ", fact.shard.value(), " has another leader, and nothing has hindered anybody for ",
                        quiet / millisecond, " ms");
  });
}

}  // namespace chasqui::sim
