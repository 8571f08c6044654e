#include "runtime/commands/new_store.h"

#include <sys/stat.h>
#include <unistd.h>
#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "core/restore/recovery.h"
#include "net/clock.h"
#include "runtime/backup/writer.h"
#include "runtime/base/status_macros.h"

namespace chasqui::restore {

NewStore::NewStore(std::unique_ptr<storage::NodeStore> node, const wire::Cells& cells,
                   std::function<bool(ShardId)> is_own)
    : node_(std::move(node)),
      state_{node_->store(),
             [&store = node_->store()](const RangeRead& range) { return store.read(*store.snapshot(), range); },
             node_->format().shards, cells, std::move(is_own)} {}

absl::StatusOr<std::unique_ptr<NewStore>> NewStore::create(const std::string& directory, const wire::Cells& cells,
                                                           const std::string& cluster,
                                                           std::function<bool(ShardId)> is_own) {
  storage::NodeStore::Options options;
  options.directory = directory;
  options.shards = cells.first_count();
  options.cluster = cluster;
  options.now_ms = now().wall.ms;
  options.block_cache_bytes = 32 << 20;
  options.stores = 3;  // two work stores, and the store that is being built from them
  options.disk.ballast_bytes_max = 0;
  CHASQUI_ASSIGN(node, storage::NodeStore::open(options));
  return std::unique_ptr<NewStore>(new NewStore(std::move(node), cells, std::move(is_own)));
}

absl::StatusOr<std::unique_ptr<NewStore>> NewStore::open_clone(const std::string& directory, const wire::Cells& cells,
                                                               std::uint64_t stores) {
  storage::NodeStore::Options options;
  options.directory = directory;
  options.shards = cells.first_count();
  options.stores = stores;
  options.compacts = false;  // A compaction would rewrite the history that the links have spared.
  options.disk.ballast_bytes_max = 0;
  CHASQUI_ASSIGN(node, storage::NodeStore::open(options));
  return std::unique_ptr<NewStore>(new NewStore(std::move(node), cells, nullptr));
}

state::Shard NewStore::numbers(ShardId shard) const {
  return state_.get<state::Shard>(keys::numbers(shard)).value_or(state::Shard());
}

absl::Status NewStore::load(ShardId shard, const std::function<absl::Status(const backup::RowSink&)>& read) {
  const StreamId stream(1);
  CHASQUI_ASSIGN(staging, node_->staging().fork(absl::StrCat("shard-", shard.value())));
  CHASQUI_TRY(read([&](const std::vector<Row>& rows) { return staging->add(stream, rows); }));
  return staging->ingest_into_empty_range(stream);
}

absl::Status NewStore::copy(ShardId shard, const storage::RocksStore& from) {
  return load(shard, [&](const backup::RowSink& sink) { return backup::scan_shard(from, shard, sink).status(); });
}

absl::Status NewStore::finish(const meta::Placement& placement, NodeId node, std::vector<LogAppend> appends) {
  node_->store().flush_state();
  for (const ShardId shard : state_.cells.shards()) {
    if (placement.holds(node, shard)) appends.push_back(initial_log(state_, placement, shard));
  }
  for (std::size_t i = 0; i < appends.size(); ++i) appends[i].id = AppendId(i + 1);
  CHASQUI_TRY(node_->log().write(appends));
  storage::Format format = node_->format();
  format.version = storage::format_version;
  if (placement.domains() == 1) format.core_nodes = placement.members().size();
  return storage::write_format(node_->directory(), format);
}

absl::Status distribute(Job& job, std::unique_ptr<NewStore> all, const meta::Placement& placement,
                        const std::map<NodeId, std::string>& directories) {
  const storage::Format format = all->node().format();
  if (directories.size() == 1) {
    CHASQUI_TRY(all->finish(placement, directories.begin()->first));
    const std::string built = all->node().directory();
    all.reset();
    std::filesystem::rename(built, directories.begin()->second);
    return storage::sync_directory(directories.begin()->second + "/..");
  }
  for (const auto& [node, directory] : directories) {
    CHASQUI_ASSIGN(store, NewStore::create(directory, all->state().cells, format.cluster));
    CHASQUI_TRY(
        job.for_each_shard("writing a node's store", all->state().cells.shards(), [&, holder = node](ShardId shard) {
          return placement.holds(holder, shard) ? store->copy(shard, all->node().store()) : absl::OkStatus();
        }));
    CHASQUI_TRY(store->finish(placement, node));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> for_each_file(
    Job& job, const State& state, const std::function<absl::Status(const backup::FileRef&)>& copy) {
  std::mutex mutex;
  std::vector<std::string> lost;
  const absl::Status copied = job.for_each_shard("copying attachments", state.own_shards(), [&](ShardId shard) {
    RangeRead range{keys::blob_begin(shard), keys::blob_end(shard), 1'000};
    for (bool more = true; more;) {
      const RangeResult page = state.read(range);
      for (const Row& row : page.rows) {
        range.begin = row.key + '\0';
        const auto file = backup::FileRef::of(row);
        absl::Status status = file ? copy(*file) : absl::OkStatus();
        if (status.ok()) continue;
        if (!absl::IsNotFound(status)) return status;
        const std::lock_guard lock(mutex);
        lost.push_back(row.key);
      }
      more = page.more;
    }
    return absl::OkStatus();
  });
  CHASQUI_TRY(copied);
  return lost;
}

void place_cells(Job& job, const wire::Cells& cells, HistoryEpoch epoch, state::ClusterMap& map) {
  const std::vector<CellId> moved = add_restored_cells(cells, epoch, map);
  const wire::Cells placed(map, cells.first_count());
  for (const CellId cell : moved)
    warn_of_moved_cell(job, cell, cells.find(cell)->region_name(), placed.find(cell)->region_name());
}

void warn_of_moved_cell(Job& job, CellId cell, const std::string& old_region, const std::string& new_region) {
  job.warn(absl::StrCat("cell ", cell.value(), " was in the region ", old_region, ", and is now in the region ",
                        new_region));
}

void report_reapplied(Job& job, HistoryEpoch epoch, const Reapplied& counts) {
  job.result["epoch"] = epoch.value();
  job.result["reapplied"] = {{"devices", counts.devices},
                             {"passwords", counts.passwords},
                             {"blocks", counts.blocks},
                             {"group_restrictions", counts.group_changes},
                             {"deletions", counts.deletions}};
  if (counts.devices + counts.passwords + counts.blocks + counts.group_changes + counts.deletions == 0) return;
  job.print(absl::StrCat("applied again: ", counts.devices, " device revocations, ", counts.passwords,
                         " password changes, ", counts.blocks, " blocks, ", counts.group_changes, " group changes and ",
                         counts.deletions, " deletions"));
}

void adopt_owner(const std::string& data_dir) {
  struct stat info{};
  if (::geteuid() != 0 || ::stat(data_dir.c_str(), &info) != 0 || info.st_uid == 0) return;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(data_dir)) {
    if (::lchown(entry.path().c_str(), info.st_uid, info.st_gid) == 0) continue;
    throw std::filesystem::filesystem_error("cannot set the owner", entry.path(), {errno, std::generic_category()});
  }
}

}  // namespace chasqui::restore
