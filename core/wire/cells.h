// The cells of a cluster, which say what shards there are (docs/decisions/0055-cells.md).
//
// Finding the shard of an ID needs no such table: see core/base/ids.h. A node's table can lack the newest cells, so a
// shard that is not listed is unavailable, and never proves that something does not exist.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "proto/state.pb.h"

namespace chasqui::wire {

// The name of a region that the operator has not named.
inline constexpr std::string_view default_region = "default";
[[nodiscard]] std::string region_name_of(const state::Process& process);

// Whether it gets new accounts.
[[nodiscard]] inline bool is_open(const state::Cell& cell) {
  return !cell.is_closed() && !cell.is_founding();
}

// Whether its number and size fit a cluster whose cell 0 has `first` shards.
[[nodiscard]] bool is_well_formed(const state::Cell& cell, ShardCount first);

class Cells {
 public:
  Cells() : Cells(ShardCount()) {}
  explicit Cells(ShardCount first);  // only cell 0
  Cells(const state::ClusterMap& map, ShardCount first);

  // Adds a cell or replaces the one with its number. It must be well formed.
  void put(const state::Cell& cell);
  // Takes the cells that are new or have changed later, and skips ill-formed ones. Returns true if it has added any.
  template <class Range>
  bool merge(const Range& cells) {
    const std::size_t before = cells_.size();
    for (const state::Cell& cell : cells) {
      const state::Cell* known = find(CellId(cell.number()));
      if (is_well_formed(cell, first_count()) && (known == nullptr || known->changed() <= cell.changed())) put(cell);
    }
    return cells_.size() > before;
  }
  // For a stored list, which is empty in a cluster that has only cell 0.
  void copy_to(google::protobuf::RepeatedPtrField<state::Cell>& list) const;

  [[nodiscard]] ShardCount first_count() const { return {cells_.front().shards()}; }
  [[nodiscard]] const std::vector<state::Cell>& all() const { return cells_; }  // by number, beginning with cell 0
  [[nodiscard]] bool has_added() const { return cells_.size() > 1; }
  [[nodiscard]] const state::Cell* find(CellId cell) const;
  // Null for an unknown shard, and for that of the cluster map.
  [[nodiscard]] const state::Cell* find(ShardId shard) const;
  [[nodiscard]] bool contains(ShardId shard) const { return find(shard) != nullptr; }

  // These are in ascending order, and exclude the shard of the cluster map.
  [[nodiscard]] std::vector<ShardId> shards() const;
  [[nodiscard]] std::vector<ShardId> shards_of(const state::Cell& cell) const;
  [[nodiscard]] std::size_t shard_count() const;
  // One more than the highest shard number, for tables that are indexed by shard.
  [[nodiscard]] std::size_t shard_end() const;

  // Without the cells that are still being founded. Those store nothing yet, and their shards may have no leader.
  [[nodiscard]] Cells founded() const;
  [[nodiscard]] std::uint32_t added_and_founded() const { return founded_count_ - 1; }  // those besides cell 0

 private:
  std::vector<state::Cell> cells_;
  std::uint32_t founded_count_ = 1;
};

}  // namespace chasqui::wire
