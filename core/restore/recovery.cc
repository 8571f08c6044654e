#include "core/restore/recovery.h"

#include <algorithm>
#include "core/meta/cell_changes.h"
#include "core/meta/map_shard.h"
#include "core/replica/configuration.h"
#include "core/shard/apply.h"
#include "core/shard/overlay.h"
#include "core/wire/row_checksums.h"

namespace chasqui::restore {
namespace {

// Not if a crash has interrupted the installation of a snapshot: the log is then from before the state.
bool continues(const state::Shard& numbers, const ReplicaImage& log) {
  const std::uint64_t applied = numbers.applied_index();
  const std::uint64_t first = log.first_index.value();
  if (applied + 1 < first || applied + 1 >= first + log.entries.size()) return false;
  return applied < first || log.entries[applied - first].term.value() == numbers.applied_term();
}

}  // namespace

LogPosition last_position(const state::Shard& numbers, const ReplicaImage& log) {
  if (!continues(numbers, log)) return {RaftTerm(numbers.applied_term()), RaftIndex(numbers.applied_index())};
  return {log.entries.back().term, RaftIndex(log.first_index.value() + log.entries.size() - 1)};
}

bool has_majority(const meta::Placement& placement, ShardId shard, const std::function<bool(NodeId)>& survives) {
  int before = 0;
  int after = 0;
  for (const meta::Holder& holder : placement.holders_of(shard)) {
    const int vote = survives(holder.node) ? 1 : -1;
    if (!holder.comes) before += vote;
    if (!holder.goes) after += vote;
  }
  return before > 0 && after > 0;
}

void apply_log_tail(const State& state, const ReplicaImage& log, RaftIndex until) {
  shard::Machine machine(log.shard, state.shards, state.store);
  for (const RaftIndex last = std::min(until, last_position(machine.numbers(), log).index);
       machine.applied_index() < last;) {
    const RaftIndex index = machine.applied_index().next();
    const LogEntry& entry = log.entries.at(index.value() - log.first_index.value());
    const bool is_command = entry.type == EntryType::Command;
    (void)machine.apply(index, entry.term, is_command, is_command && entry.payload ? *entry.payload : std::string());
  }
  WriteBatch batch;
  machine.write_out(batch, 0);
  state.store.write(batch);
}

state::ClusterMap recovered_map(const state::ClusterMap& newest, const std::set<ProcessId>& survivors,
                                HistoryEpoch epoch) {
  state::ClusterMap map;
  *map.mutable_processes() = newest.processes();
  map.set_version(newest.version() + meta::rescue_leap);
  std::uint32_t first_region = UINT32_MAX;
  for (const state::Process& process : map.processes()) {
    if (survivors.contains(ProcessId(process.number()))) first_region = std::min(first_region, process.region());
  }
  for (state::Process& process : *map.mutable_processes()) {
    if (process.region() == 0 || process.region() == first_region) process.set_region(first_region - process.region());
    const bool survives = survivors.contains(ProcessId(process.number()));
    process.set_changed(map.version());
    process.set_is_founder(survives);
    process.set_standing(survives ? state::Process::SERVES : state::Process::REMOVED);
    if (!survives) process.set_lost_epoch(static_cast<std::uint32_t>(epoch.value()));
  }
  return map;
}

std::vector<CellId> add_restored_cells(const wire::Cells& cells, HistoryEpoch epoch, state::ClusterMap& map) {
  std::vector<CellId> moved;
  if (!cells.has_added()) return moved;
  for (state::Cell cell : cells.all()) {
    const auto host = std::ranges::find_if(map.processes(), [&cell](const state::Process& process) {
      return process.standing() == state::Process::SERVES && wire::region_name_of(process) == cell.region_name() &&
             (cell.number() != 0 || process.region() == 0);
    });
    if (host == map.processes().end()) moved.emplace_back(cell.number());
    cell.set_region(host == map.processes().end() ? 0 : host->region());
    cell.set_history_epoch(static_cast<std::uint32_t>(epoch.value()));
    meta::add_restored_cell(std::move(cell), cells.first_count(), map);
  }
  return moved;
}

void install_map(const State& state, const state::ClusterMap& map) {
  const ShardId first(0);
  auto numbers = state.get<state::Shard>(keys::numbers(first)).value();
  const std::string row = shard::serialize(map);
  wire::count_row(keys::cluster_map(first), xxh3_64(row), 1, *numbers.mutable_checksums());
  WriteBatch batch;
  batch.put(keys::cluster_map(first), row);
  batch.put(keys::numbers(first), shard::serialize(numbers));
  state.store.write(batch);
}

LogAppend initial_log(const State& state, const meta::Placement& placement, ShardId shard) {
  std::vector<ReplicaId> voters;
  for (const NodeId holder : placement.replicas_of(shard)) voters.push_back(replica_at(holder, 0));
  std::ranges::sort(voters);
  const auto [term, index] = last_position(state.get<state::Shard>(keys::numbers(shard)).value(), {});
  LogAppend append;
  append.shard = shard;
  append.reset = true;
  append.hard_state = HardState{term, ReplicaId()};
  append.snapshot = Snapshot{index, term, replica::serialize(replica::voters_only(voters)), index};
  return append;
}

}  // namespace chasqui::restore
