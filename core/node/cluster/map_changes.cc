#include "core/node/cluster/map_changes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/meta/map_shard.h"
#include "core/meta/wishes.h"
#include "core/node.h"
#include "core/node/cluster/leadership.h"
#include "core/node/cluster/neighbours.h"
#include "core/node/cluster/node_stores.h"
#include "core/node/peer_outbox.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/overlay.h"
#include "core/wire/map_delta.h"

namespace chasqui {
namespace {

constexpr char kept_elsewhere[] = "the leader of the cluster map has changed: try again";
constexpr char no_cells_yet[] =
    "cells, regions and node IDs above 4095 require all nodes to run this version: upgrade them, and run `chasqui "
    "cluster upgrade` if "
    "upgrades are confirmed by hand";
constexpr std::size_t wished_max = 1'024;
constexpr std::int64_t told_before_gone = 10;  // times that neighbours say whom they miss, within gone_after_ms

MonoTime deadline_of(Now now, const Limits& limits) {
  return now.mono + milliseconds(static_cast<std::int64_t>(limits.deadline_ms_max));
}

}  // namespace

ShardAsk for_operator(CallId call, AskedOfShard wants) {
  const auto then = [call](Now, Outcome& outcome, Outputs& out) {
    MapAnswer answer{call, 0, ""};
    if (const auto* refusal = std::get_if<gateway::Refusal>(&outcome)) {
      answer.code = static_cast<std::uint32_t>(refusal->code);
      answer.message = refusal->message;
    }
    out.push_back(std::move(answer));
  };
  return {std::move(wants), then};
}

// ------------------------------------------------------------------------------------------------------- at any node

void MapChanges::asked(Now now, const ChangeMapCall& in, Outputs& out) {
  peer::MapWish wish;
  if (!wish.ParseFromString(in.wish)) wish.Clear();  // and is refused
  if (wish.has_rescue()) {
    const absl::Status status = rescue(now, wish.rescue().is_trial(), out);
    return out.push_back(MapAnswer{in.call, static_cast<std::uint32_t>(status.code()), std::string(status.message())});
  }
  if (meta::concerns_cells(wish) && node_.agreed_level() < levels::cells && !placement_.cells().has_added())
    return out.push_back(MapAnswer{in.call, client::FAILED_PRECONDITION, no_cells_yet});
  node_.ask_shard(now, placement_.shard_of_map(), deadline_of(now, config_.limits),
                  for_operator(in.call, std::move(wish)), out);
}

void MapChanges::beat(Now now, Outputs& out) {
  majority_since_ = leadership_.reaches_majority() ? earlier(majority_since_, now.mono) : MonoTime::never();
  if (neighbours_.are_few()) tell_missed(now, out);
  if (shards_.led(placement_.shard_of_map()) == nullptr) return;
  if (!placement_.is_mapped() && neighbours_.missed() == 0) return;
  std::vector<meta::Life> lives;
  for (const NodeId node : placement_.members()) lives.push_back(life_of(now, node));
  // As long as nothing has ever changed, shards lie as well as they can.
  if (!placement_.is_mapped() && std::ranges::count(lives, meta::Life::Gone) == 0) return;
  if (std::exchange(lives_, lives) != lives || !is_at_rest_) map_moved();
}

void MapChanges::tell_missed(Now now, Outputs& out) {
  const Duration every{neighbours_.gone_after().ns / told_before_gone};
  if (neighbours_.missed() == 0 || now.mono < missed_told_at_ + every) return;
  peer::MapWish wish;
  for (const NodeId node : neighbours_.near()) {
    const bool is_long = neighbours_.is_missed(node) && now.mono - neighbours_.missed_since(node) >= every;
    if (is_long) wish.mutable_look()->add_nodes(node.value());
  }
  if (!wish.has_look()) return;
  missed_told_at_ = now.mono;
  node_.ask_shard(now, placement_.shard_of_map(), deadline_of(now, config_.limits),
                  {std::move(wish), [](Now, Outcome&, Outputs&) {}}, out);
}

// ------------------------------------------------------------------------------------ at the leader of the map's shard

void MapChanges::serve(Now now, Shard& shard, const Asker& asker, const peer::MapWish& wish, Outputs& out) {
  if (!keeps_map(shard)) return node_.refuse(now, asker, client::UNAVAILABLE, kept_elsewhere, out);
  if (wish.has_find_shard()) return find_shard(now, shard, asker, wish, out);
  if (wish.has_look()) {
    for (const std::uint64_t node : wish.look().nodes()) {
      if (placement_.is_member(NodeId(node)) && NodeId(node) != config_.node) peers_.knock(NodeId(node));
    }
    return node_.respond(now, asker, CommandTaken{}, out);
  }
  if (shard.machine.level() < levels::moves && !shards_.is_of_map(shard.id)) {
    return node_.refuse(
        now, asker, client::FAILED_PRECONDITION,
        "the cluster cannot be changed until all nodes run this version and have been up at the same time", out);
  }
  // A refusal and a change that is already in force bypass the log, so they are reads of the map (R5). The report of a
  // finished move needs no confirmation, because it is repeated until the map shows it.
  const auto again = [this, &shard, asker, wish](Now then, Outputs& more) { serve(then, shard, asker, wish, more); };
  if (!wish.has_settle() && !node_.fresh(now, shard, asker, again, out)) return;
  wish.has_add_cell() ? prepare_cell(now, {asker, wish}, out) : queue(now, {asker, wish}, out);
}

void MapChanges::queue(Now now, Wished request, Outputs& out) {
  const Asker& asker = request.asker;
  if (shards_.led(placement_.shard_of_map()) == nullptr)
    return node_.refuse(now, asker, client::UNAVAILABLE, kept_elsewhere, out);
  if (wished_.size() >= wished_max) {
    return node_.refuse(now, asker, client::UNAVAILABLE, "too many cluster changes are pending: try again", out, 1'000);
  }
  wished_.push_back(std::move(request));
  shards_.touch(placement_.shard_of_map());
}

void MapChanges::map_moved() {
  is_at_rest_ = false;
  if (shards_.led(placement_.shard_of_map()) == nullptr) return;
  are_moves_due_ = true;
  shards_.touch(placement_.shard_of_map());
}

bool MapChanges::keeps_map(Shard& shard) const {
  if (shard.id != placement_.shard_of_map()) return false;
  const state::ClusterMap* stored = shard.machine.cluster_map();
  return shards_.is_of_map(shard.id) || stored == nullptr || wire::founded(*stored, config_.shards) == 0;
}

void MapChanges::propose(Now now, Shard& shard, Outputs& out) {
  if (shard.id != placement_.shard_of_map() || is_proposed_ || (wished_.empty() && !are_moves_due_)) return;
  if (!keeps_map(shard)) return send_away(now, out);
  if (shard.machine.level() < levels::moves) {
    are_moves_due_ = false;
    return;
  }
  const state::ClusterMap* stored = shard.machine.cluster_map();
  log::Command command;
  if (stored == nullptr && shards_.is_of_map(shard.id)) {  // so nobody has made a later map than that which founded it
    command.mutable_change_map()->set_delta(shard::serialize(stores_.map()));
    return propose_change(now, shard, command, {}, out);
  }
  are_moves_due_ = false;
  const state::ClusterMap before = stored == nullptr ? state::ClusterMap() : *stored;
  state::ClusterMap next = meta::next_version(before, placement_.described(), config_.region_names);
  const auto delta = [&] { return shard::serialize(wire::delta_since(next, before.version())); };
  const std::string unchanged = delta();
  std::vector<Asker> granted;
  for (const Wished& one : std::exchange(wished_, {})) {
    const absl::Status status =
        meta::grant(one.wish, config_.shards, now.wall, next, [&](NodeId node) { return life_of(now, node); });
    if (status.ok()) {
      granted.push_back(one.asker);
    } else {  // the codes of both are those of google.rpc.Code
      node_.refuse(now, one.asker, static_cast<client::Code>(status.code()), std::string(status.message()), out);
    }
  }
  add_moves(now, next, out);
  if (wire::founded(next, config_.shards) == 0 && (!before.processes().empty() || delta() != unchanged))
    found(now, next);
  command.mutable_change_map()->set_delta(delta());
  if (command.change_map().delta() != unchanged) return propose_change(now, shard, command, std::move(granted), out);
  for (const Asker& asker : granted) node_.respond(now, asker, CommandTaken{}, out);
}

void MapChanges::propose_change(Now now, Shard& shard, const log::Command& command, std::vector<Asker> granted,
                                Outputs& out) {
  const auto answer = [this, granted = std::move(granted)](Now then, const Outcome& outcome, Outputs& more) {
    for (const Asker& asker : granted) node_.respond(then, asker, outcome, more);
  };
  CHASQUI_MARK("map_change_proposed");
  const auto proposer = [this, answer](Now then, Fate& fate, Outputs& more) {
    is_proposed_ = false;
    const auto* why_not = std::get_if<Outcome>(&fate);
    answer(then, why_not != nullptr ? *why_not : CommandTaken{}, more);
  };
  const auto refused = node_.enqueue(shard, command, proposer, now, MonoTime::never(), false);
  is_proposed_ = !refused;
  if (refused) answer(now, *refused, out);
}

// The whole map is one command of that shard.
bool MapChanges::can_found(const state::ClusterMap& map) const {
  return Shards::may_exist(map_shard_of(config_.shards).value()) &&
         2 * map.ByteSizeLong() < config_.limits.raft_entry_bytes_max;
}

void MapChanges::found(Now now, state::ClusterMap& next) {
  const std::vector<NodeId> founders =
      meta::map_founders({next, {}, config_.shards}, [&](NodeId node) { return life_of(now, node); });
  if (founders.size() < meta::replicas_wanted || !can_found(next)) return;
  if (are_linked(founders)) return meta::found_map_shard(founders, config_.shards, next);
  is_at_rest_ = false;
}

void MapChanges::add_moves(Now now, state::ClusterMap& next, Outputs& out) {
  const meta::Placement placement(next, {}, config_.shards);
  const meta::Moves moves =
      meta::next_moves(placement, [&](NodeId node) { return life_of(now, node); }, config_.limits.moves_node_max);
  if (std::exchange(held_back_, moves.held_back) != moves.held_back && moves.held_back > 0) {
    out.push_back(Note{NoteKind::HealingHeldBack, {}, {}, moves.held_back, 0});
  }
  is_at_rest_ = moves.next.empty();
  for (const meta::Move& move : moves.next) {
    if (are_linked(move.replicas)) meta::begin_move(move, placement, next);
  }
}

// Of most nodes of a large cluster nothing is known here: they count as fit, and are tried before they are relied on.
meta::Life MapChanges::life_of(Now now, NodeId node) const {
  if (node == config_.node || leadership_.is_reachable(node)) {
    return leadership_.is_unfit(node) ? meta::Life::Unfit : meta::Life::Fit;
  }
  if (!neighbours_.is_missed(node)) {
    return neighbours_.are_few() && placement_.is_member(node) ? meta::Life::Fit : meta::Life::Away;
  }
  const MonoTime since = std::max(neighbours_.missed_since(node), majority_since_);
  const bool is_long = since != MonoTime::never() && now.mono - since >= neighbours_.gone_after();
  return is_long ? meta::Life::Gone : meta::Life::Away;
}

bool MapChanges::are_linked(const std::vector<NodeId>& nodes) {
  bool are_all = true;
  for (const NodeId node : nodes) {
    if (node == config_.node || leadership_.is_reachable(node) || neighbours_.is_missed(node)) continue;
    are_all = false;
    if (placement_.is_member(node)) peers_.knock(node);
  }
  return are_all;
}

void MapChanges::follows(Now now, Outputs& out) {
  if (shards_.led(placement_.shard_of_map()) == nullptr) send_away(now, out);
}

void MapChanges::send_away(Now now, Outputs& out) {
  are_moves_due_ = is_at_rest_ = false;
  for (const Wished& one : std::exchange(wished_, {})) {
    node_.refuse(now, one.asker, client::UNAVAILABLE, kept_elsewhere, out);
  }
}

void MapChanges::check_invariants() const {
  CHASQUI_ASSERT(wished_.size() <= wished_max, "the pending changes are bounded");
  if (shards_.led(placement_.shard_of_map()) != nullptr) return;
  CHASQUI_ASSERT(wished_.empty(), "only the leader of the map's shard has pending changes");
  CHASQUI_ASSERT(!is_at_rest_, "a new leader of the map's shard looks for moves");
}

}  // namespace chasqui
