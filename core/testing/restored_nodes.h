// Puts a restored state on the disks of an in-memory cluster, as `chasqui backup restore` does.
#pragma once

#include <vector>

#include "core/base/keys.h"
#include "core/meta/wishes.h"
#include "core/restore/recovery.h"
#include "core/testing/nodes.h"

namespace chasqui::testing {

inline void copy_shard(const MemStore& from, ShardId shard, MemStore::Rows& to) {
  to.insert(from.rows().lower_bound(keys::shard_begin(shard)), from.rows().lower_bound(keys::shard_end(shard)));
}

inline void copy_from_leader(Nodes& cluster, ShardId shard, MemStore::Rows& to) {
  const std::size_t leader = cluster.leader_of(shard);
  cluster.node(leader).write_rows();
  copy_shard(cluster.store(leader), shard, to);
}

[[nodiscard]] inline restore::State restorable(MemStore& store, const wire::Cells& cells) {
  return {store, [&store](const RangeRead& range) { return store.read(range); }, cells.first_count(), cells};
}

[[nodiscard]] inline restore::State restorable(MemStore& store, ShardCount shards) {
  return restorable(store, wire::Cells(shards));
}

// `restored` has all shards of `cells`, after begin_new_history(). The nodes are down afterwards.
inline void install_restored(Nodes& cluster, MemStore& restored, const wire::Cells& cells) {
  const restore::State rows = restorable(restored, cells);
  const std::vector<Member> members = cluster.placement(1).described();
  state::ClusterMap map;
  if (cells.has_added()) {
    map = meta::next_version({}, members);
    const HistoryEpoch epoch(rows.get<state::Shard>(keys::numbers(ShardId())).value().history_epoch());
    (void)restore::add_restored_cells(cells, epoch, map);
    restore::install_map(rows, map);
  }
  const meta::Placement placement(map, members, cluster.shards());
  for (std::size_t node = 1; node <= cluster.count(); ++node) {
    MemStore::Rows held;
    std::vector<LogAppend> logs;
    for (const ShardId shard : cells.shards()) {
      if (!placement.holds(NodeId(node), shard)) continue;
      copy_shard(restored, shard, held);
      logs.push_back(restore::initial_log(rows, placement, shard));
    }
    cluster.set_disk(node, std::move(held), logs, map.SerializeAsString());
    for (const auto& [key, value] : restored.rows()) {
      const keys::Parsed parsed = keys::parse(key).value();
      if (parsed.kind == keys::Kind::Blob) cluster.give_blob(node, std::string(parsed.hash));
    }
  }
}

inline void install_restored(Nodes& cluster, MemStore& restored) {
  install_restored(cluster, restored, wire::Cells(cluster.shards()));
}

}  // namespace chasqui::testing
