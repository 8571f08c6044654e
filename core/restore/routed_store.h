// Presents shards from several stores as one State, and reports each change, so that other replicas can repeat it.
#pragma once

#include <functional>
#include <map>

#include "core/restore/state.h"
#include "proto/restore.pb.h"

namespace chasqui::restore {

class RoutedStore final : public Store {
 public:
  using OnChange = std::function<void(const exchange::RowChanges&)>;

  // The states in `routes` must outlive this object.
  RoutedStore(const wire::Cells& cells, std::map<ShardId, const State*> routes, OnChange on_change);

  [[nodiscard]] const State& state() const { return state_; }  // its ranges must not span shards
  [[nodiscard]] std::optional<std::string> get(std::string_view key) const override;
  void write(const WriteBatch& batch) override;

 private:
  const std::map<ShardId, const State*> routes_;
  const OnChange on_change_;
  const State state_;
};

void apply_changes(const exchange::RowChanges& changes, Store& store);

}  // namespace chasqui::restore
