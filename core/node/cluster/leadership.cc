#include "core/node/cluster/leadership.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/cluster/feature_level.h"
#include "core/node/cluster/health_monitor.h"
#include "core/node/cluster/leader_news.h"
#include "core/node/cluster/liveness.h"
#include "core/node/cluster/neighbours.h"
#include "core/node/cluster/node_stores.h"
#include "core/node/peer_outbox.h"
#include "core/node/replication/proposals.h"
#include "core/node/replication/replay.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

// Leaderships handed over at once: each pauses its shard for a round trip.
constexpr std::size_t transfers_per_beat = 16;
constexpr std::size_t beats_per_balance = 16;  // with many shards, more are handed over so that this suffices
constexpr Duration transfer_retry = seconds(2);
constexpr Duration handing_most = milliseconds(200);  // that proposals wait for the next leader to have everything
constexpr Duration handing_most_at_end = seconds(1);  // of a node that stops: to begin anew would take longer
// A node that comes back is given its shards when it has stood for so long.
constexpr Duration reachable_before_transfer = seconds(2);
// Peers say each second whom they reach.
constexpr Duration cut_before_transfer = seconds(3);
// With few links: who misses a node says so each 5 s, and may take as long and a dial to find one that has come back.
constexpr Duration missed_for = seconds(12);
constexpr Duration reachable_before_missed = seconds(8);
constexpr std::size_t urgent_knocks = 64;    // each second; else one
constexpr std::size_t relays_tried_max = 8;  // each second
// design_reference.md, Leaders: what a leader's disk keeps waiting, all who send to its shards wait for.
constexpr Duration disk_slow_after = seconds(2);
constexpr Duration disk_slow_rest = seconds(10);  // and it leads again when it has been quick for so long
// With slower syncs, a handover leaves the shard without a leader for over a second.
constexpr Duration quick_sync = milliseconds(150);
constexpr std::int64_t much_slower = 4;
constexpr Duration successor_wait_max = seconds(3);
// A leader whose shard has another home leads it for so long before it hands it over: not while nodes come and go.
constexpr Duration balance_after = seconds(2);
// Who loses again and again what it was given is given it more and more seldom.
constexpr Duration lost_soon = seconds(60);
constexpr Duration balance_after_most = seconds(60);

}  // namespace

bool Leadership::is_alone() const {
  return placement_.domains() <= 1;  // the core nodes of one process never share a shard
}

void Leadership::step_begins(MonoTime now, bool stood_still) {
  now_ = now;
  if (stood_still) watched_since_ = now;
}

// ------------------------------------------------------------------------------------------------------- other nodes

bool Leadership::is_unfit(NodeId node) const {
  return node == config_.node ? is_unfit() : unfit_.contains(node);
}

bool Leadership::has_reached(Now now, NodeId node, Duration at_least) const {
  const auto found = reachable_.find(node);
  return found != reachable_.end() && found->second + at_least <= now.mono;
}

std::size_t Leadership::reached() const {
  return neighbours_.are_few() ? config_.members.size() - neighbours_.missed() : reachable_.size() + 1;
}

// A majority of the replicas, in half of them at least. Who holds none asks its neighbours.
bool Leadership::reaches_own_shards(const std::function<bool(NodeId)>& is_reached) const {
  if (shards_.held().empty()) return std::ranges::any_of(neighbours_.near(), is_reached);
  const auto has_majority = [&](const Shard* shard) {
    const std::vector<NodeId> replicas = placement_.replicas_of(shard->id);
    return 2 * std::ranges::count_if(replicas, is_reached) > std::ssize(replicas);
  };
  return 2 * std::ranges::count_if(shards_.held(), has_majority) >= std::ssize(shards_.held());
}

bool Leadership::reaches_majority(const HasPath& has_path) const {
  if (placement_.is_mapped() && !placement_.is_member(config_.node)) return false;
  if (!has_path && !neighbours_.are_few() && reached() >= config_.members.size()) return true;
  const auto is_reached = [&](NodeId node) {
    return node == config_.node || (has_path ? has_path(node) : is_reachable(node));
  };
  const std::uint32_t region = placement_.serving_region_of(config_.node);
  if (!neighbours_.are_few()) return placement_.is_majority(is_reached, region);
  const auto may_be_reached = [&](NodeId node) {
    return is_reached(node) || (!is_reachable(node) && !neighbours_.is_missed(node));
  };
  return (has_path ? placement_.is_majority(may_be_reached, region) : neighbours_.misses_no_majority()) &&
         reaches_own_shards(is_reached);
}

void Leadership::unreachable(Now now, NodeId node) {
  reachable_.erase(node);
  health_.forget(node);
  clock_ahead_ms_.erase(node);
  if (!CHASQUI_CANARY("lost_peer_still_reaches")) reaches_.erase(node);
  missed_by_.erase(node);
  peer_lost_at_ = now.mono;
}

void Leadership::told(Now now, NodeId from, const peer::Clock& clock, Outputs& out) {
  if (!neighbours_.contains(from)) return;  // it beats with all for a while yet
  clock_ahead_ms_[from] = clock.wall_ms() - now.wall.ms;
  const bool was_unfit = unfit_.erase(from) != 0;
  if (clock.unfit()) unfit_.insert(from);
  reaches_[from] = {clock.reaches(), clock.cut_off()};
  health_.clock_received(now.mono, from, clock);
  judge_clock();
  if (draining_ && was_unfit && !clock.unfit()) balance(now, out);  // the next beat may be too late
}

// One that replays its log is given no leadership: it could not act on it.
void Leadership::tell_clock(Now now, NodeId only) {
  const bool is_unfit_now =
      declines_shards() || is_data_in_doubt_ || !replay_.is_over_where_led(now, watched_since_, shards_);
  forget_what_is_stale(now);
  for (const NodeId node : neighbours_.all()) {
    if ((only && node != only) || !is_reachable(node)) continue;
    peer::Clock& clock = *peers_.to(node).others.emplace_back().mutable_clock();
    clock.set_wall_ms(now.wall.ms);
    // An older version hands its shards to any node that is not unfit, however slow the election is.
    clock.set_unfit(is_unfit_now || (is_unfit() && feature_level_.runs_below(node, levels::tunnels)));
    health_.add_to_clock(now.mono, node, clock);
    liveness_.add_resignations(now, clock);
    if (!neighbours_.are_few()) clock.set_reaches(static_cast<std::uint32_t>(reached()));
    if (stores_.newest_version() > 0) clock.set_map_version(stores_.newest_version());
    if (stores_.newest_version() == stores_.version()) {  // A newer map may already name the replacements.
      for (const NodeId lost : feature_level_.lost()) clock.add_lost(lost.value());
    }
    const bool is_told = !CHASQUI_CANARY("level_for_newcomers") || !has_reached(now, node, seconds(5));
    if (feature_level_.of_store() > levels::first && is_told) clock.set_store_level(feature_level_.of_store());
    clock.set_level_agreed(feature_level_.agreed());
    if (!neighbours_.is_large()) continue;
    clock.set_news_number(news_.number());
    clock.set_older_met(neighbours_.was_older_met());
    clock.set_cut_off(static_cast<std::uint32_t>(missed_by(node)));
  }
}

void Leadership::knock(Now now) {
  for (const NodeId node : neighbours_.all()) {
    if (is_reachable(node)) continue;
    peers_.knock(node);
    if (!neighbours_.is_large()) neighbours_.unreachable(now, node);  // of one that never was there nothing may be said
  }
  // The map's leader gives no replica to a missed node, and takes its replicas away if it stays missed.
  const bool is_urgent = !neighbours_.misses_no_majority() || shards_.led(placement_.shard_of_map()) != nullptr;
  for (const NodeId node : neighbours_.next_missed(is_urgent ? urgent_knocks : 1)) {
    if (!neighbours_.contains(node)) peers_.knock(node);
  }
  const auto is_missed = [this](NodeId node) { return neighbours_.is_missed(node); };
  if (neighbours_.are_few() &&
      2 * std::ranges::count_if(neighbours_.near(), is_missed) > std::ssize(neighbours_.near()))
    try_distant_nodes(now);
}

// A node that misses most of its neighbours may still reach other nodes, which can lead or relay for it.
void Leadership::try_distant_nodes(Now now) {
  std::size_t tried = 0;
  for (const auto& [node, since] : reachable_) {  // Only a frame shows whether an idle link still works.
    if (!neighbours_.is_near(node) && tried++ < urgent_knocks) peers_.knock(node);
  }
  if (neighbours_.missed() >= urgent_knocks) return;
  const std::vector<NodeId>& members = placement_.members();
  for (std::size_t i = 0; i < relays_tried_max; ++i) {
    const NodeId node =
        members[(static_cast<std::size_t>(now.mono.ms() / 1'000) * relays_tried_max + i) % members.size()];
    if (node != config_.node && !is_reachable(node) && !neighbours_.is_missed(node)) peers_.knock(node);
  }
}

// Whom this node has missed lately too was away for all.
void Leadership::is_missed_by(Now now, NodeId node, NodeId by) {
  if (neighbours_.is_near(node) && has_reached(now, node, reachable_before_missed)) missed_by_[node][by] = now.mono;
}

std::size_t Leadership::missed_by(NodeId node) const {
  const auto found = missed_by_.find(node);
  return found == missed_by_.end() ? 0 : found->second.size();
}

void Leadership::forget_what_is_stale(Now now) {
  for (auto& [node, by] : missed_by_) {
    std::erase_if(by, [&](const auto& said) { return said.second + missed_for <= now.mono; });
  }
  if (!neighbours_.are_few()) return;
  const auto is_far = [this](const auto& said) { return !neighbours_.contains(said.first); };
  std::erase_if(clock_ahead_ms_, is_far);
  std::erase_if(reaches_, is_far);
  std::erase_if(unfit_, [this](NodeId node) { return !neighbours_.contains(node); });
}

// Where one of two nodes has few links they have not tried the same ones, and counts cannot be compared. Each has heard
// who misses the other.
std::int64_t Leadership::reaches_more(NodeId node) const {
  const auto found = reaches_.find(node);
  if (found == reaches_.end()) return -1;
  const auto difference = [](std::size_t a, std::size_t b) {
    return static_cast<std::int64_t>(a) - static_cast<std::int64_t>(b);
  };
  if (neighbours_.are_few() || found->second.nodes == 0) return difference(found->second.cut_off, missed_by(node));
  return difference(found->second.nodes, reached());
}

// ---------------------------------------------------------------------------------------------------------- this one

void Leadership::drains() {
  draining_ = !CHASQUI_CANARY("drain_keeps_leading");
}

void Leadership::judge_clock() {
  std::vector<std::int64_t> ahead{0};
  for (const auto& [node, ms] : clock_ahead_ms_) ahead.push_back(ms);
  std::sort(ahead.begin(), ahead.end());
  const std::int64_t median = ahead[ahead.size() / 2];
  const std::int64_t lower = ahead[(ahead.size() - 1) / 2];
  // Of an even number the one nearer to our own: two clocks alone cannot say which of them is wrong.
  const std::int64_t off = std::min(std::abs(median), std::abs(lower));
  clock_agrees_ = off <= clock_off_ms_max;
  if (!clock_agrees_) CHASQUI_MARK("clock_disagrees");
}

MonoTime Leadership::append_overdue() const {
  const auto oldest = proposals_.oldest_append();
  if (is_alone() || !oldest) return MonoTime::never();
  return std::max(*oldest, watched_since_) + disk_slow_after;
}

MonoTime Leadership::disk_due() const {
  // Known to be slow: each beat looks whether it still is.
  return now_ < disk_slow_until_ ? MonoTime::never() : append_overdue();
}

void Leadership::judge_disk(Now now, Outputs& out) {
  const MonoTime overdue = append_overdue();
  if (overdue > now.mono) return;
  const bool known = now.mono < disk_slow_until_;
  disk_slow_until_ = now.mono + disk_slow_rest;
  if (known) return;
  CHASQUI_MARK("slow_disk_gives_way");
  const Duration waits{(now.mono - overdue).ns + disk_slow_after.ns};
  out.push_back(
      Note{NoteKind::DiskSlow, {}, {}, static_cast<std::uint64_t>(waits.ns / 1'000'000), shards_.count_led()});
  tell_clock(now);
  balance(now, out);
}

// ------------------------------------------------------------------------------------------- shards that it leads

void Leadership::leads(Now now, Shard& shard) {
  const bool lost = shard.given_at && now.mono - *shard.given_at < lost_soon;
  shard.balance_wait = lost ? std::min(Duration{2 * shard.balance_wait.ns}, balance_after_most) : balance_after;
  shard.leading->transfer_due = now.mono + shard.balance_wait;
}

// An election takes three syncs in a row at the successor and one voter. Where those are slow, a leader that works
// keeps its shard, unless its own disk is much slower still.
bool Leadership::is_worth_an_election(const Shard& shard, NodeId successor) const {
  if (cannot_lead()) return true;
  Duration voter = health_.sync_time(config_.node);
  for (const ReplicaId replica : shard.replica.voters()) {
    const NodeId node = node_of(replica);
    if (node != successor && is_reachable(node)) voter = std::min(voter, health_.sync_time(node));
  }
  if (std::max(voter, health_.sync_time(successor)) <= quick_sync) return true;
  return own_sync_time().ns > much_slower * health_.sync_time(successor).ns;
}

Duration Leadership::own_sync_time() const {
  const Duration waiting = now_ - proposals_.oldest_append().value_or(now_);  // which may be two syncs
  return {std::max(health_.sync_time(config_.node).ns, waiting.ns / 2)};
}

// If all disks are slow and each node declined, a leader whose disk then hangs would find no successor.
bool Leadership::declines_shards() const {
  if (!is_unfit()) return false;
  const Duration peers = health_.fastest_peer_sync();
  return cannot_lead() || peers <= quick_sync || own_sync_time().ns > much_slower * peers.ns;
}

bool Leadership::can_take_over(Now now, const Shard& shard, NodeId node) const {
  return has_reached(now, node, reachable_before_transfer) && !unfit_.contains(node) &&
         shard.replica.is_voter(stores_.replica_of(shard.id, node)) && reaches_more(node) >= 0 &&
         is_worth_an_election(shard, node);
}

// Returns the most willing replica, if it is more willing than this one. Equally willing ones take turns.
NodeId Leadership::faster_leader(Now now, const Shard& shard, std::vector<NodeId> replicas) const {
  NodeId best = config_.node;
  if (!health_.withholds_all_shards()) return NodeId();  // A node that has recovered keeps what it still leads.
  std::ranges::sort(replicas);
  if (handovers_ % 2 == 0) std::ranges::reverse(replicas);
  // If a round trip exceeds the election timeout, no replica responds in time, but each can still take over.
  const auto is_silent = [&](NodeId node) { return !shard.replica.answers(stores_.replica_of(shard.id, node)); };
  if (!health_.is_slow() || !std::ranges::all_of(replicas, is_silent)) std::erase_if(replicas, is_silent);
  for (const NodeId node : replicas) {
    if (can_take_over(now, shard, node) && health_.willingness(node, shard.id) > health_.willingness(best, shard.id))
      best = node;
  }
  return best == config_.node ? NodeId() : best;
}

// Who should lead this shard instead of us, if anybody can be given it now.
NodeId Leadership::better_leader(Now now, const Shard& shard) const {
  if (is_unfit()) return heir(shard, placement_.nodes_of(shard.id));
  if (shard.leading->transfer_due > now.mono) return NodeId();
  const std::vector<NodeId> replicas = placement_.replicas_of(shard.id);
  // The shard moves away, and no leader leaves its Raft group. Early, so that four vote only for a moment.
  if (std::ranges::count(replicas, config_.node) == 0) return heir(shard, replicas);
  NodeId best;
  const NodeId home = shard.home_leader;
  if (can_take_over(now, shard, home) && health_.willingness(home, shard.id) == Willingness::Willing) return home;
  if (const NodeId faster = faster_leader(now, shard, replicas)) return faster;
  // Whom we do not reach may be at the far side of a cut that another replica sees both sides of: people there are
  // served by that one. If a node has just died, the others are about to say so too.
  const bool may_be_cut = reached() < config_.members.size() && peer_lost_at_ + cut_before_transfer <= now.mono;
  if (!may_be_cut && !neighbours_.are_few()) return NodeId();
  for (const NodeId node : replicas) {
    if (!can_take_over(now, shard, node)) continue;
    if (reaches_more(node) == 0 && !CHASQUI_CANARY("lead_wanders")) continue;
    if (!best || reaches_more(node) > reaches_more(best)) best = node;
  }
  if (best) CHASQUI_MARK("leads_from_the_middle");
  return best;
}

// Among the most willing nodes, returns the first that has the whole log, or else the first that may have it soon.
NodeId Leadership::heir(const Shard& shard, const std::vector<NodeId>& among) const {
  NodeId best;
  std::pair<Willingness, bool> best_rank;
  for (const NodeId node : among) {
    if (node == config_.node || !reachable_.contains(node) || unfit_.contains(node)) continue;
    if (is_unfit() && !is_worth_an_election(shard, node)) continue;
    const ReplicaId replica = stores_.replica_of(shard.id, node);
    const bool has_log = shard.replica.can_transfer(replica);
    if (!has_log && !(shard.replica.is_voter(replica) && shard.replica.answers(replica))) continue;
    const std::pair rank(health_.willingness(node, shard.id), has_log);
    if (best && rank <= best_rank) continue;
    best = node;
    best_rank = rank;
  }
  return best;
}

bool Leadership::handed_over() const {
  return std::ranges::none_of(shards_.held(), [&](const Shard* shard) {
    return shard->led() && (CHASQUI_CANARY("stop_waits_in_vain") || better_leader(Now{now_, {}}, *shard));
  });
}

void Leadership::balance(Now now, Outputs& out) {
  if (is_alone()) return;
  if (append_overdue() <= now.mono) pass_on_elections(now, out);
  std::size_t begun = 0;
  for (Shard* shard : shards_.held()) {
    if (!shard->led() || shard->leading->handing_to) continue;
    if (begun >= std::max(transfers_per_beat, shards_.held().size() / beats_per_balance) && !is_unfit()) break;
    const NodeId to = better_leader(now, *shard);
    if (!to) continue;
    ++begun;
    ++handovers_;
    shard->leading->handing_to = to;
    shard->leading->handing_until = now.mono + (draining_ || health_.is_slow() ? handing_most_at_end : handing_most);
    shard->leading->transfer_due = now.mono + transfer_retry;
    hand_over(now, *shard, out);
    shards_.touch(shard->id);
  }
}

// Who is elected leads once its first entry is on its disk. While that stands still, its heartbeats keep the others
// from electing anybody else.
void Leadership::pass_on_elections(Now now, Outputs& out) {
  for (Shard* shard : shards_.held()) {
    replica::Replica& own = shard->replica;
    if (own.leads() || own.leader() != own.self()) continue;
    for (const ReplicaId voter : own.voters()) {
      if (!reachable_.contains(node_of(voter)) || unfit_.contains(node_of(voter))) continue;
      if (!is_worth_an_election(*shard, node_of(voter))) continue;
      replica::Outputs outputs;
      const bool is_passed_on = own.transfer(now, voter, outputs).ok();
      proposals_.take(*shard, outputs, out);
      shards_.touch(shard->id);
      if (is_passed_on) break;
    }
  }
}

// The next leader must have all that this one has: nothing is proposed until it does, or it takes too long. And all
// that waits is answered first; but of a slow disk that is just what takes too long: the next leader answers in its
// place.
void Leadership::hand_over(Now now, Shard& shard, Outputs& out) {
  Leading& leading = *shard.leading;
  if (!leading.handing_to) return;
  if (now.mono >= leading.handing_until) {
    CHASQUI_MARK("transfer_given_up");
    if (!CHASQUI_CANARY("handover_never_given_up")) leading.handing_to = NodeId();
    return;
  }
  shard.replica.wake(now);
  if (is_unfit() && !shard.replica.answers(stores_.replica_of(shard.id, leading.handing_to))) {
    // The chosen node failed while the shard was quiesced.
    if (const NodeId other = better_leader(now, shard)) leading.handing_to = other;
  }
  const ReplicaId to = stores_.replica_of(shard.id, leading.handing_to);
  const bool is_ready = shard.replica.can_transfer(to) && (leading.in_flight.empty() || now.mono < disk_slow_until_);
  // A slow node may never be ready. The transfer still fails unless the next leader has the whole log.
  const bool is_last_chance = health_.is_slow() && leading.handing_until - now.mono <= handing_most;
  if (!is_ready && !is_last_chance) return;
  CHASQUI_MARK("leadership_handed_over");
  replica::Outputs outputs;
  if (shard.replica.transfer(now, to, outputs).ok()) {
    if (!is_unfit() && !health_.is_slow()) shard.given_at = now.mono;
    if (const Duration sync = health_.sync_time(leading.handing_to); sync > quick_sync)
      leading.successor_due = now.mono + std::min(Duration{2 * sync.ns + handing_most.ns}, successor_wait_max);
  }
  proposals_.take(shard, outputs, out);
  leading.handing_to = NodeId();
}

void Leadership::check_invariants() const {
  CHASQUI_ASSERT(!reachable_.contains(config_.node), "a node is no peer of its own");
  CHASQUI_ASSERT(!clock_ahead_ms_.contains(config_.node), "its own clock counts once in the median (R7)");
  CHASQUI_ASSERT(clock_ahead_ms_.size() == reaches_.size(), "what a peer has said is forgotten as a whole");
  CHASQUI_ASSERT(disk_slow_until_ <= now_ + disk_slow_rest, "a disk that is quick again leads again");
  CHASQUI_ASSERT(is_alone() || reached() <= config_.members.size(), "nobody else is reached than the cluster's nodes");
  for (const NodeId node : neighbours_.all())
    CHASQUI_ASSERT(!is_reachable(node) || !neighbours_.is_missed(node), "a node with a link is not missed");
  for (const Shard* shard : shards_.held()) {
    CHASQUI_ASSERT(shard->home_leader == placement_.replicas_of(shard->id).front(), "a shard's home follows the map");
    CHASQUI_ASSERT(shard->balance_wait <= balance_after_most, "a shard goes home within a minute");
    CHASQUI_ASSERT(!shard->given_at || *shard->given_at <= now_, "it was given away in the past");
    CHASQUI_ASSERT(shard->announced.node != config_.node, "a leader is deposed by another");
    if (!shard->led() || !shard->leading->handing_to) continue;
    CHASQUI_ASSERT(shard->leading->handing_to != config_.node, "a leadership is handed to another");
    CHASQUI_ASSERT(shard->leading->handing_until <= now_ + handing_most_at_end, "proposals wait for that only briefly");
  }
}

}  // namespace chasqui
