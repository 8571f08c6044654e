#include "sim/world/stale_disks.h"

#include <algorithm>

#include "core/base/keys.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

StaleDisks::StaleDisks(Course& course, Parts& world) : Part(course, world) {
  const auto item = std::ranges::find(plan_.items, ItemKind::StaleDisk, &Item::kind);
  if (item == plan_.items.end() || !plan_.is_cluster() || plan_.nodes == 1) return;
  item_ = &*item;
  disks_.resize(plan_.nodes);
}

meta::StaleStores::Generation StaleDisks::generation_of(std::uint32_t node) const {
  meta::StaleStores::Generation generation;
  generation.set_node(node + 1);
  generation.set_store(world_.stores.store_of(node));
  generation.set_generation(disks_[node].generation);
  return generation;
}

void StaleDisks::started(const VirtualNode& node) {
  if (item_ == nullptr) return;
  peer::StoreGenerations own;
  *own.add_stores() = generation_of(node.index);
  Disk& disk = disks_[node.index];
  disk.detector = {std::move(own), disk.detector.remembered()};
  disk.peers.clear();
}

void StaleDisks::synced(const VirtualNode& node) {
  if (item_ == nullptr) return;
  // A stale store could write until it has caught up and then restart; in a real store that takes a second per step.
  if (disks_[node.index].peers.empty()) return;
  ++disks_[node.index].generation;
  for (const std::uint32_t peer : disks_[node.index].peers) {
    if (world_.nodes[peer]->up() && !world_.peers.is_cut(node.index, peer))
      disks_[peer].detector.record(generation_of(node.index));
  }
}

bool StaleDisks::linked(VirtualNode& node, const VirtualNode& peer) {
  if (item_ == nullptr || !node.up()) return true;
  const bool is_stale =
      item_->subject % plan_.nodes == node.index && (phase_ == Phase::Restored || phase_ == Phase::Detected);
  peer::StoreGenerations current;
  *current.add_stores() = generation_of(node.index);
  const bool is_detected =
      disks_[node.index].detector.find_stale(peer.index, disks_[peer.index].detector.remembered(), current).has_value();
  see(DecisionCompared{node.index, is_detected == is_stale, "has misjudged whether its store is an old copy"});
  if (!is_stale || !is_detected) {
    disks_[node.index].peers.insert(peer.index);
    return true;
  }
  node.frozen_until = std::max(node.frozen_until, now() + second);  // it takes no further step before it exits
  if (std::exchange(phase_, Phase::Detected) == Phase::Restored) push(now(), EventKind::ItemEnds, 0, number_of(*item_));
  return false;
}

void StaleDisks::copy(const VirtualNode& node, const Item& item) {
  if (&item != item_)
    return world_.outcomes.impossible(item, "a plan can have only one, in a cluster of several nodes");
  copied_log_ = node.log;
  (void)copied_log_.crash(0);
  for (const auto& [key, value] : node.store.all()) copied_rows_.push_back({key, value});
  copied_generation_ = disks_[node.index].generation;
  phase_ = Phase::Copied;
  push(now() + item.length, EventKind::ItemEnds, 0, number_of(item));
}

// Detection is promised only by a peer that knows of a later write, so all peers must.
void StaleDisks::restore(VirtualNode& node) {
  for (std::uint32_t peer = 0; peer < plan_.nodes; ++peer) {
    if (world_.nodes[peer]->is_outside) continue;
    const peer::StoreGenerations known =
        disks_[peer].detector.remembered([&](NodeId id) { return id.value() == node.index + 1; });
    if (peer != node.index && (known.stores().empty() || known.stores(0).generation() <= copied_generation_)) return;
  }
  if (healed() || !node.up()) return;
  world_.processes.crash(node, 500 * millisecond, false);
  world_.stores.lose_replicas(node);
  node.former_log = std::exchange(node.log, copied_log_);
  node.store.wipe();
  node.store.ingest("", keys::shard_end(ShardId(65'535)), copied_rows_);
  world_.cluster_tap.node_crashed(node);
  disks_[node.index].generation = copied_generation_;
  phase_ = Phase::Restored;
  world_.outcomes.done(*item_);
}

void StaleDisks::advance(VirtualNode& node) {
  if (phase_ == Phase::Copied) return restore(node);
  if (phase_ == Phase::Detected) {  // it exits, and an operator empties its disk
    world_.processes.crash(node, second, false);
    node.log = node.former_log;  // the checkers count what the real disk had acknowledged
    world_.stores.empty(node);
    phase_ = Phase::Replaced;
  }
  world_.stores.say_so(*item_);
}

}  // namespace chasqui::sim
