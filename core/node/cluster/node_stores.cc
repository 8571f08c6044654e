#include "core/node/cluster/node_stores.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/base/process_numbers.h"
#include "core/node/peer_outbox.h"
#include "core/shard/overlay.h"
#include "core/wire/map_delta.h"

namespace chasqui {

namespace {

// Applying a version costs time in proportion to the cluster. A large cluster therefore pauses for a time in the same
// proportion, and then applies all versions at once, so a burst of changes takes a constant share of a node's CPU.
constexpr std::size_t unpaused_processes_max = 100;
constexpr std::int64_t pause_ms_per_process = 2;
// A version can wait for a pause at every hop, and a new or moved replica waits for that version.
constexpr Duration pause_max = seconds(2);

}  // namespace

NodeStores::NodeStores(NodeId self, meta::SharedMap kept, meta::MapCache* cache, const meta::Placement& placement,
                       ShardCount shards, PeerOutbox& peers)
    : self_(self), cache_(cache), placement_(placement), shards_(shards), peers_(peers) {
  put_in_force(std::move(kept));
}

ReplicaId NodeStores::replica_of(ShardId shard, NodeId node) const {
  const auto placed = placement_.since_at(node, shard);
  if (!placed) return {};
  const auto stored = since_.find(node);
  return replica_at(node, std::max(*placed, stored == since_.end() ? 0 : stored->second));
}

bool NodeStores::is_named(const NodeStore& store) const {
  return std::ranges::any_of(map().stores(), [&](const state::ReplacedStore& named) {
    return NodeId(named.node()) == store.node && named.store() == store.store;
  });
}

void NodeStores::put_in_force(meta::SharedMap kept) {
  map_ = std::move(kept);
  since_.clear();
  for (const state::ReplacedStore& store : map().stores()) since_[NodeId(store.node())] = store.since();
}

void NodeStores::see(Shard& shard, Outputs& out) {
  if (shard.id != ShardId(0) && shard.id != map_shard_of(shards_)) return;
  const state::ClusterMap* map = shard.machine.cluster_map();
  if (map != nullptr) learn(*map, out);
}

void NodeStores::told(Now now, NodeId from, const peer::ClusterMapTold& told, Outputs& out) {
  // The threads of a process store the same version together. Others repeat it in answer to this node's next clock.
  if (now.mono < paused_until_ && process_of(from) != process_of(self_)) return;
  state::ClusterMap delta;
  if (!delta.ParseFromString(told.map()) || !wire::is_well_formed(delta, shards_)) return;
  if (delta.version() <= newest_version() || told.since() > newest_version()) return;  // it hears of that with a clock
  meta::SharedMap merged = meta::apply_delta(newest(), delta, told.since() == 0, cache_);
  // A rescue that had not heard of a cell must not make this node forget it, and erase its replicas.
  if (!merged || merged->placement.cells().all().size() < newest().placement.cells().all().size()) return;
  keep(std::move(merged), out);
  if (placement_.domains() <= unpaused_processes_max) return;
  const Duration pause = milliseconds(pause_ms_per_process * static_cast<std::int64_t>(placement_.domains()));
  paused_until_ = now.mono + std::min(pause, pause_max);
}

void NodeStores::tell(NodeId node, std::uint64_t version) {
  if (newest_version() == 0) return;
  versions_[node] = std::max(version, newest_version());
  if (version >= newest_version()) return;
  // An older program takes it whole. And what a node has from before a rescue may not be what the rescuer had.
  const std::uint64_t since =
      newest().map.processes().empty() || version < wire::founded(newest().map, shards_) ? 0 : version;
  peer::ClusterMapTold& told = *peers_.to(node).others.emplace_back().mutable_cluster_map();
  told.set_map(shard::serialize(wire::delta_since(newest().map, since)));
  told.set_since(since);
}

void NodeStores::pass_on(NodeId node) {
  const auto known = versions_.find(node);
  tell(node, known == versions_.end() ? version() - 1 : known->second);
}

void NodeStores::says(NodeId node, std::uint64_t version) {
  if (newest_version() > 0) said_[node] = version;
  tell(node, version);
}

std::uint64_t NodeStores::named_since(ReplicaId replica) const {
  const auto process = std::ranges::find_if(map().processes(), [&](const state::Process& one) {
    return std::ranges::count(one.nodes(), node_of(replica).value()) > 0;
  });
  if (process == map().processes().end() || process->is_founder()) return 0;
  return std::min(process->changed(), since_of(replica));
}

std::uint64_t NodeStores::version_said(NodeId node) const {
  const auto said = said_.find(node);
  return said == said_.end() ? 0 : said->second;
}

void NodeStores::learn(const state::ClusterMap& map, Outputs& out) {
  if (map.version() <= newest_version()) return;
  keep(meta::snapshot_of(map, placement_.described(), shards_, cache_), out);
}

void NodeStores::keep(meta::SharedMap newer, Outputs& out) {
  newer_ = std::move(newer);
  out.push_back(KeepClusterMap{newer_->map.version(), newer_->bytes});
}

bool NodeStores::kept(std::uint64_t version) {
  if (!newer_ || version != newest_version()) return false;
  CHASQUI_MARK("cluster_map_in_force");
  put_in_force(std::exchange(newer_, {}));
  return true;
}

void NodeStores::check_invariants() const {
  CHASQUI_ASSERT(!newer_ || newest_version() > version(), "a map is kept since it is newer");
  CHASQUI_ASSERT(since_.size() == static_cast<std::size_t>(map().stores_size()), "each node has one store");
}

}  // namespace chasqui
