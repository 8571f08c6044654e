#include "core/meta/cell_changes.h"

#include <algorithm>
#include <bit>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/meta/placement.h"
#include "core/wire/cells.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta {
namespace {

absl::StatusOr<std::uint32_t> region_for_cell(const state::ClusterMap& map, const std::string& name) {
  const std::string regions = list_of_regions(map);
  if (name.empty()) {
    if (regions.empty()) return 0;
    return absl::InvalidArgumentError(absl::StrCat("this cluster has the regions ", regions, ": pass --region"));
  }
  if (const std::optional<std::uint32_t> region = find_region(map, name)) return *region;
  const std::string known = regions.empty() ? wire::region_name_of(map.processes(0)) : regions;
  return absl::NotFoundError(absl::StrCat("no node is in the region ", name, ": pass one of ", known,
                                          ", or add nodes with `chasqui cluster join --region ", name, "`"));
}

absl::Status check_new_cell(const peer::MapWish::AddCell& request, const wire::Cells& cells) {
  if (!std::has_single_bit(request.shards()) || request.shards() > cell_shards_max) {
    return absl::InvalidArgumentError(absl::StrCat("a cell cannot have ", request.shards(),
                                                   " shards: pass 1, 2, 4, 8, 16, 32 or 64, or add several cells"));
  }
  if (request.number() != cells.all().back().number() + 1)
    return absl::AlreadyExistsError("another cell was added at the same time: check `chasqui cluster cell list`");
  if (CellId(request.number()) > last_cell_of(cells.first_count())) {
    return absl::OutOfRangeError(absl::StrCat("cannot add cell ", request.number(), ": with ",
                                              cells.first_count().value, " shards in cell 0, the highest cell is ",
                                              last_cell_of(cells.first_count()).value()));
  }
  return absl::OkStatus();
}

// Until three processes run, a new cell goes to those that hold cell 0, so that no other one has the only copy of data.
std::vector<Move> place_beside_first_cell(const Placement& placement, const std::vector<ShardId>& shards,
                                          const LifeOf& life_of) {
  const std::vector<Member>& members = placement.described();
  std::set<std::uint64_t> holders;
  for (const Member& member : members) {
    if (placement.holds(member.node, ShardId(0))) holders.insert(member.domain);
  }
  const auto life_if_holder = [&](NodeId node) {
    return holders.contains(std::ranges::find(members, node, &Member::node)->domain) ? life_of(node) : Life::Away;
  };
  return place_new_shards(placement, 0, shards, placement.replicas_of(ShardId(0)).size(), life_if_holder);
}

void put_first_replicas(const Move& founding, const state::Cell& cell, state::ClusterMap& map) {
  state::ShardPlace place;
  place.set_shard(static_cast<std::uint32_t>(founding.shard.value()));
  place.set_is_founding(cell.is_founding());
  for (const NodeId node : founding.replicas) {
    place.add_founders(node.value());
    state::PlacedReplica& replica = *place.add_replicas();
    replica.set_node(node.value());
    replica.set_since(cell.founded());
  }
  wire::put(std::move(place), map);
}

}  // namespace

std::optional<std::uint32_t> find_region(const state::ClusterMap& map, const std::string& name) {
  const auto found = std::ranges::find(map.processes(), name, wire::region_name_of);
  return found == map.processes().end() ? std::nullopt : std::optional(found->region());
}

std::string list_of_regions(const state::ClusterMap& map) {
  std::set<std::string> names;
  for (const state::Process& process : map.processes()) {
    if (process.standing() != state::Process::REMOVED) names.insert(wire::region_name_of(process));
  }
  return names.size() > 1 ? absl::StrJoin(names, ", ") : "";
}

absl::Status add_cell(const peer::MapWish::AddCell& request, ShardCount first, const LifeOf& life_of,
                      state::ClusterMap& map) {
  const absl::StatusOr<std::uint32_t> region = region_for_cell(map, request.region_name());
  if (!region.ok()) return region.status();
  const Placement placement(map, {}, first);
  const state::Cell* known = placement.cells().find(CellId(request.number()));
  if (known != nullptr && known->number() != 0 && known->shards() == request.shards() && known->region() == *region)
    return absl::OkStatus();  // the response to this request was lost
  if (absl::Status status = check_new_cell(request, placement.cells()); !status.ok()) return status;
  if (map.ByteSizeLong() > growing_map_bytes_max) {
    return absl::OutOfRangeError(
        absl::StrCat("cannot add a cell: the cluster map has reached its limit of ", growing_map_bytes_max, " bytes"));
  }

  state::Cell cell;
  cell.set_number(request.number());
  cell.set_shards(request.shards());
  cell.set_region(*region);
  cell.set_is_founding(true);
  cell.set_founded(map.version());
  cell.set_history_epoch(request.history_epoch());
  const std::vector<ShardId> shards = placement.cells().shards_of(cell);
  std::vector<Move> places = place_new_shards(placement, *region, shards, replicas_wanted, life_of);
  const std::size_t replicas = *region == 0 ? placement.replicas_of(ShardId(0)).size() : replicas_wanted;
  if (places.empty() && replicas < replicas_wanted) places = place_beside_first_cell(placement, shards, life_of);
  if (places.empty()) {
    return absl::OutOfRangeError(
        absl::StrCat("a cell's replicas need ", replicas, replicas == 1 ? " healthy node" : " healthy nodes",
                     " in its region, and in different zones if the region has three: start or add nodes first"));
  }
  for (const Move& founding : places) put_first_replicas(founding, cell, map);
  wire::put(std::move(cell), map);
  return absl::OkStatus();
}

void add_restored_cell(state::Cell cell, ShardCount first, state::ClusterMap& map) {
  CHASQUI_ASSERT(!cell.is_founding(), "a founding cell has nothing to restore");
  const Placement placement(map, {}, first);
  cell.clear_region_name();
  cell.clear_founded();
  const auto is_fit = [](NodeId) { return Life::Fit; };
  std::vector<Move> places;
  for (std::size_t replicas = replicas_wanted; cell.number() != 0 && places.empty(); --replicas) {
    CHASQUI_ASSERT(replicas > 0, "the cell's region has a node");
    places = place_new_shards(placement, cell.region(), placement.cells().shards_of(cell), replicas, is_fit);
  }
  for (const Move& founding : places) put_first_replicas(founding, cell, map);
  wire::put(std::move(cell), map);
}

absl::Status set_cell_closed(CellId id, bool is_closed, ShardCount first, state::ClusterMap& map) {
  const wire::Cells cells(map, first);
  const state::Cell* known = cells.find(id);
  if (known == nullptr) {
    return absl::NotFoundError(
        absl::StrCat("this cluster has no cell ", id.value(), ": see `chasqui cluster cell list`"));
  }
  if (known->is_closed() == is_closed) return absl::OkStatus();
  const auto stays_open = [&](const state::Cell& other) {
    return other.number() != id.value() && wire::is_open(other);
  };
  if (is_closed && std::ranges::none_of(cells.all(), stays_open)) {
    return absl::OutOfRangeError(absl::StrCat("without cell ", id.value(),
                                              ", no cell would be open for new accounts: add or open another first"));
  }
  state::Cell cell = *known;
  cell.clear_region_name();
  cell.set_is_closed(is_closed);
  wire::put(std::move(cell), map);
  return absl::OkStatus();
}

void update_founding(ShardId shard, ShardCount first, WallTime now, state::ClusterMap& map) {
  const CellId id = cell_of(shard, first);
  const auto cell = std::ranges::find(map.cells(), id.value(), &state::Cell::number);
  if (cell == map.cells().end() || !cell->is_founding()) return;
  auto place = std::ranges::lower_bound(map.places(), first_shard_of(id, first).value(), {}, &state::ShardPlace::shard);
  for (; place != map.places().end() && cell_of(ShardId(place->shard()), first) == id; ++place) {
    if (place->is_founding()) return;
  }
  state::Cell founded = *cell;
  founded.set_is_founding(false);
  founded.set_founded_ms(now.ms);
  wire::put(std::move(founded), map);
}

}  // namespace chasqui::meta
