#include "core/restore/routed_store.h"

#include <utility>

namespace chasqui::restore {

RoutedStore::RoutedStore(const wire::Cells& cells, std::map<ShardId, const State*> routes, OnChange on_change)
    : routes_(std::move(routes)),
      on_change_(std::move(on_change)),
      state_{*this,
             [this](const RangeRead& range) { return routes_.at(keys::shard_of(range.begin).value())->read(range); },
             cells.first_count(), cells, [this](ShardId shard) { return routes_.contains(shard); }} {}

std::optional<std::string> RoutedStore::get(std::string_view key) const {
  const auto route = routes_.find(keys::shard_of(key).value());
  return route == routes_.end() ? std::nullopt : route->second->store.get(key);
}

void RoutedStore::write(const WriteBatch& batch) {
  std::map<ShardId, exchange::RowChanges> by_shard;
  for (const Write& write : batch.writes) {
    exchange::RowChanges::Change& change = *by_shard[keys::shard_of(write.key).value()].add_changes();
    change.set_key(write.key);
    if (write.value) change.set_value(*write.value);
  }
  for (auto& [shard, changes] : by_shard) {
    CHASQUI_ASSERT(routes_.contains(shard), "only the source of a shard changes it");
    changes.set_shard(static_cast<std::uint32_t>(shard.value()));
    apply_changes(changes, routes_.at(shard)->store);
    on_change_(changes);
  }
}

void apply_changes(const exchange::RowChanges& changes, Store& store) {
  WriteBatch batch;
  for (const exchange::RowChanges::Change& change : changes.changes())
    change.has_value() ? batch.put(change.key(), change.value()) : batch.remove(change.key());
  store.write(batch);
}

}  // namespace chasqui::restore
