// The part of ClusterAdmin that adds, closes and describes cells (docs/operating/cells.md).
#include <algorithm>
#include <set>

#include "core/meta/wishes.h"
#include "proto/client.pb.h"
#include "runtime/cluster/cell_load.h"
#include "runtime/operations/cluster_admin.h"
#include "runtime/operations/map_requests.h"

namespace chasqui {
namespace {

api::ClusterCell describe_cell(const meta::Placement& placement, const state::Cell& cell, const CellLoad& load) {
  api::ClusterCell described;
  described.set_cell(cell.number());
  described.set_state(cell.is_founding() ? api::ClusterCell::FOUNDING
                      : cell.is_closed() ? api::ClusterCell::CLOSED
                                         : api::ClusterCell::OPEN);
  described.set_region(cell.region_name());
  const std::vector<ShardId> shards = placement.cells().shards_of(cell);
  described.set_first_shard(static_cast<std::uint32_t>(shards.front().value()));
  described.set_shards(cell.shards());
  std::set<std::uint64_t> processes;
  for (const ShardId shard : shards) {
    for (const NodeId node : placement.replicas_of(shard)) processes.insert(process_of(node).value());
  }
  described.mutable_nodes()->Add(processes.begin(), processes.end());
  described.set_messages_per_minute(load.messages_per_minute);
  described.set_sessions(load.sessions);
  described.set_load_percent(load.percent_of(cell));
  return described;
}

}  // namespace

void ClusterAdmin::add_cell(const api::AddCellRequest& request, const Respond<api::CellChange>& respond) {
  const std::uint32_t next = nodes_.placement()->cells().all().back().number() + 1;
  peer::MapWish wish;
  peer::MapWish::AddCell& added = *wish.mutable_add_cell();
  added.set_number(request.has_cell() ? request.cell() : next);
  added.set_shards(request.has_shards() ? request.shards() : cell_shards_max);
  added.set_region_name(request.region());
  change_cell(wish, CellId(added.number()), request.dry_run(), respond);
}

void ClusterAdmin::close_cell(const api::CellRequest& request, const Respond<api::CellChange>& respond) {
  peer::MapWish wish;
  wish.set_close_cell(request.cell());
  change_cell(wish, CellId(request.cell()), request.dry_run(), respond);
}

void ClusterAdmin::open_cell(const api::CellRequest& request, const Respond<api::CellChange>& respond) {
  peer::MapWish wish;
  wish.set_open_cell(request.cell());
  change_cell(wish, CellId(request.cell()), request.dry_run(), respond);
}

// A new cluster reaches the feature level by itself in a moment, so the command waits for that. An upgrade may take
// days.
void ClusterAdmin::change_cell(const peer::MapWish& wish, CellId id, bool is_dry_run,
                               const Respond<api::CellChange>& respond) {
  if (nodes_.placement()->cells().has_added()) return apply_cell_change(wish, id, is_dry_run, respond);
  nodes_.first().raise_level(true, [=, this](const MapAnswer& trial) {
    std::uint32_t level = 0;  // of the replicas on this thread, if it has any
    for (const ShardId shard : nodes_.placement()->cells().shards())
      level = std::max(level, nodes_.first().standing(shard).level);
    const bool has_older_node = trial.code == client::OUT_OF_RANGE;
    const bool awaits_operator = config_.confirms_upgrades && level > 0;
    if (level >= levels::cells || (!has_older_node && !awaits_operator))
      return apply_cell_change(wish, id, is_dry_run, respond);
    respond(absl::FailedPreconditionError("cells require a finished upgrade: " +
                                          (has_older_node ? trial.message : "run `chasqui cluster upgrade`")));
  });
}

void ClusterAdmin::apply_cell_change(const peer::MapWish& wish, CellId id, bool is_dry_run,
                                     const Respond<api::CellChange>& respond) {
  const auto finish = [this, id, is_dry_run, respond](const meta::Placement& placement) {
    api::CellChange change;
    change.set_done(!is_dry_run);
    *change.mutable_cell() = describe_cell(placement, *placement.cells().find(id), cell_loads()[id]);
    respond(change);
  };
  if (is_dry_run) {
    state::ClusterMap map =
        meta::next_version(nodes_.map(), nodes_.placement()->described(), nodes_.plan().region_names);
    const auto life_of = [this](NodeId node) { return is_up(process_of(node)) ? meta::Life::Fit : meta::Life::Gone; };
    const bool knows_all = nodes_.plan().neighbours.empty();
    const absl::Status status =
        meta::grant(wish, nodes_.format().shards, now().wall, map, knows_all ? life_of : meta::LifeOf());
    if (!status.ok()) return respond(absl::FailedPreconditionError(status.message()));
    return finish({map, {}, nodes_.format().shards});
  }
  const auto shows = [this, wish] {
    bool changes = false;
    return try_map_change(nodes_, wish, &changes).ok() && !changes;
  };
  request_map_change(nodes_, wish, shows, [this, finish, respond](const absl::Status& status) {
    status.ok() ? finish(*nodes_.placement()) : respond(status);
  });
}

bool ClusterAdmin::is_up(ProcessId process) const {
  return process == nodes_.plan().process || owner_.exchange()->links().is_linked(process);
}

// The shards of a node that is down have other leaders now, whose reports count them.
CellLoads ClusterAdmin::cell_loads() const {
  NodeReports reports = owner_.current_reports();
  std::erase_if(reports, [this](const auto& report) { return !is_up(report.first); });
  return sum_cell_loads(reports);
}

void ClusterAdmin::add_cells(api::ClusterStatus& status, StatusWarnings& warnings) const {
  const auto placement = nodes_.placement();
  wire::Cells cells = placement->cells();
  if (!placement->is_mapped()) {  // only the configuration names the region
    cells =
        wire::Cells(meta::next_version({}, placement->described(), nodes_.plan().region_names), cells.first_count());
  }
  CellLoads loads = cell_loads();
  for (const state::Cell& cell : cells.all())
    *status.add_cells() = describe_cell(*placement, cell, loads[CellId(cell.number())]);
  add_cell_warnings(cells, loads, warnings);
}

}  // namespace chasqui
