#include "core/wire/cells.h"

#include <algorithm>
#include <bit>
#include <map>

#include "core/base/check.h"

namespace chasqui::wire {

std::string region_name_of(const state::Process& process) {
  return process.region_name().empty() ? std::string(default_region) : process.region_name();
}

bool is_well_formed(const state::Cell& cell, ShardCount first) {
  if (cell.number() == 0)
    return cell.shards() == first.value && cell.shards() > 0 && cell.region() == 0 && !cell.is_founding();
  return CellId(cell.number()) <= last_cell_of(first) && std::has_single_bit(cell.shards()) &&
         cell.shards() <= cell_shards_max;
}

Cells::Cells(ShardCount first) : cells_(1) {
  cells_.front().set_shards(first.value);
  cells_.front().set_region_name(std::string(default_region));
}

Cells::Cells(const state::ClusterMap& map, ShardCount first) : Cells(first) {
  for (const state::Cell& cell : map.cells()) put(cell);
  std::map<std::uint32_t, std::string> names;
  for (const state::Process& process : map.processes()) {
    if (!process.region_name().empty()) names.try_emplace(process.region(), process.region_name());
  }
  for (state::Cell& cell : cells_) cell.set_region_name(names.try_emplace(cell.region(), default_region).first->second);
}

void Cells::put(const state::Cell& cell) {
  CHASQUI_ASSERT(is_well_formed(cell, first_count()), "a cell is checked before it is listed");
  const auto place = std::ranges::lower_bound(cells_, cell.number(), {}, &state::Cell::number);
  if (!cell.is_founding()) ++founded_count_;
  if (place != cells_.end() && place->number() == cell.number()) {
    if (!place->is_founding()) --founded_count_;
    *place = cell;
  } else {
    cells_.insert(place, cell);
  }
}

void Cells::copy_to(google::protobuf::RepeatedPtrField<state::Cell>& list) const {
  list.Clear();
  if (has_added()) list.Add(cells_.begin(), cells_.end());
}

const state::Cell* Cells::find(CellId cell) const {
  const auto found = std::ranges::lower_bound(cells_, cell.value(), {}, &state::Cell::number);
  return found != cells_.end() && found->number() == cell.value() ? &*found : nullptr;
}

const state::Cell* Cells::find(ShardId shard) const {
  const CellId id = cell_of(shard, first_count());
  const state::Cell* cell = find(id);
  return cell != nullptr && shard.value() - first_shard_of(id, first_count()).value() < cell->shards() ? cell : nullptr;
}

std::vector<ShardId> Cells::shards_of(const state::Cell& cell) const {
  const ShardId first = first_shard_of(CellId(cell.number()), first_count());
  std::vector<ShardId> shards;
  shards.reserve(cell.shards());
  for (std::uint32_t i = 0; i < cell.shards(); ++i) shards.emplace_back(first.value() + i);
  return shards;
}

std::vector<ShardId> Cells::shards() const {
  std::vector<ShardId> shards;
  shards.reserve(shard_count());
  for (const state::Cell& cell : cells_) std::ranges::copy(shards_of(cell), std::back_inserter(shards));
  return shards;
}

std::size_t Cells::shard_count() const {
  std::size_t count = 0;
  for (const state::Cell& cell : cells_) count += cell.shards();
  return count;
}

std::size_t Cells::shard_end() const {
  return first_shard_of(CellId(cells_.back().number()), first_count()).value() + cells_.back().shards();
}

Cells Cells::founded() const {
  Cells cells = *this;
  std::erase_if(cells.cells_, [](const state::Cell& cell) { return cell.is_founding(); });
  return cells;
}

}  // namespace chasqui::wire
