// What a node does when another cluster map is in force: nodes come and go, replicas are made, moved and erased.
#include <algorithm>
#include <utility>

#include "core/base/points.h"
#include "core/node/impl.h"

namespace chasqui {
namespace {

// A move is five or six entries of its shard's log, one after the other.
constexpr Duration move_step = milliseconds(50);

}  // namespace

void Node::Impl::input(Now now, ClusterMapKept& in, Outputs& out) {
  if (!stores_.kept(in.version)) return;
  feature_level_.stores_are_known();
  if (!stores_.map().processes().empty()) take_processes(now, out);
  holdings_.follow_map(now, out);
  membership_.introduce();
  move_replicas(now, out);
  map_changes_.follows(now, out);  // The map may have moved to a shard of its own.
  map_changes_.map_moved();
}

void Node::Impl::take_processes(Now now, Outputs& out) {
  const meta::Placement& next = stores_.placement_of_map();
  const bool is_removed = !next.is_member(config_.node);
  for (const NodeId node : placement_.members()) {
    if (node == config_.node || (next.is_member(node) && !is_removed)) continue;
    PeerUnreachable removed{node, true};
    input(now, removed, out);
    neighbours_.forget(node);
    tunnels_.forget(node, out);
  }
  const bool was_large = neighbours_.is_large();
  placement_ = next;
  config_.members = placement_.described();
  follow_cells();
  neighbours_.follow_map();
  clock_.follow_map(now);
  sessions_.follow_map();
  feature_level_.is_agreed(levels::moves, out);
  if (neighbours_.is_large() && !was_large) {  // so far nobody has told any news
    for (const ShardId shard : placement_.raft_groups()) news_.add(shard);
  }
  beat_due_ = is_alone() ? MonoTime::never() : earlier(beat_due_, now.mono + seconds(1));
  if (is_removed) close_isolated_sessions(now, out);  // It may have no beat any more.
  for (const auto& [node, level] : std::exchange(strangers_, {})) {
    PeerReachable linked{node, level};
    input(now, linked, out);
  }
  for (const NodeId node : neighbours_.all()) {
    if (leadership_.is_reachable(node)) {
      stores_.pass_on(node);
    } else if (!neighbours_.is_missed(node)) {
      peers_.knock(node);
    }
  }
}

// A region that is cut off stays ready, because its own conversations need no other shards.
void Node::Impl::follow_cells() {
  region_ = placement_.region_of(config_.node);
  const std::uint32_t serving = placement_.serving_region_of(config_.node);
  const wire::Cells founded = placement_.cells().founded();
  std::vector<ShardId> needed;
  for (const state::Cell& cell : founded.all()) {
    if (cell.region() == serving || CHASQUI_CANARY("readiness_needs_all_regions"))
      std::ranges::copy(founded.shards_of(cell), std::back_inserter(needed));
  }
  router_.expect(founded.shards(), needed);
}

void Node::Impl::move_replicas(Now now, Outputs& out) {
  holdings_.move(out);
  const bool is_moving = membership_.move(now, out);
  // A node that is alone has no beat, which would notice that it has come to lead a new cell's shard.
  const auto is_founding = [this](const Shard* shard) { return placement_.is_founding(shard->id); };
  const bool is_busy = holdings_.is_busy() || (is_alone() && std::ranges::any_of(shards_.held(), is_founding));
  moves_due_ = is_moving || is_busy ? now.mono + move_step : MonoTime::never();
  if (!is_moving) return;
  leadership_.balance(now, out);
  const auto lacks_payloads = [](const Shard* shard) { return shard->replica.lacks_payloads(); };
  if (now.mono < flush_asked_at_ + seconds(1) || std::ranges::none_of(shards_.held(), lacks_payloads)) return;
  flush_asked_at_ = now.mono;
  rows_.write_all();
  out.push_back(FlushStore{});
}

void Node::Impl::start_replica(Shard& shard, Now now, Outputs& out) {
  if (placement_.domains() > 1) shard.replica.expect_others();
  shard.home_leader = placement_.replicas_of(shard.id).front();
  replica::Outputs outputs;
  shard.replica.start(now, outputs);
  proposals_.take(shard, outputs, out);
  shards_.touch(shard.id);
}

void Node::Impl::forget_replica(Shard& shard, Outputs& out) {
  rows_.write(shard);
  replay_.forget(shard.id);
  state_check_.forget(shard);
  scrub_.forget(shard.id, out);
  log_trim_.forget(shard.id);
  state_transfer_.forget(shard.id, out);
  files_.forget(shard.id);
}

}  // namespace chasqui
