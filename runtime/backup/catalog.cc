#include "runtime/backup/catalog.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "runtime/backup/object_operations.h"
#include "runtime/base/status_macros.h"

namespace chasqui::backup {
namespace {

absl::Status put_marker(const Repository& history, const Backup& backup, const char* step) {
  return history.put(marker_path(backup.id, step), backup.marker().SerializeAsString());
}

using Remove = std::function<absl::Status(const std::string& path)>;

absl::Status remove_backup(const Repository& history, const std::vector<std::string>& catalog, std::uint64_t id,
                           const Remove& remove) {
  // First, so that a partly removed backup is never listed as complete.
  for (const char* step : {"verified", "complete"}) {
    if (std::ranges::binary_search(catalog, absl::StrCat(id, ".", step))) CHASQUI_TRY(remove(marker_path(id, step)));
  }
  for (const std::string& folder : {manifests_folder(id), chunks_folder(id)}) {
    CHASQUI_ASSIGN(names, history.list(folder));
    for (const std::string& name : names) CHASQUI_TRY(remove(folder + name));
  }
  return remove(marker_path(id, "started"));
}

absl::Status prune_files(const Repository& history, const std::vector<Backup>& kept, ShardId shard,
                         const Remove& remove) {
  // A server that was rolled back without a restore has reused indexes, so every kept backup is consulted.
  std::uint64_t index = UINT64_MAX;
  std::set<std::string> referenced;
  for (const Backup& backup : kept) {
    if (!backup.is_complete) continue;
    const absl::StatusOr<std::vector<FileRef>> files = read_file_refs(history, backup.id, shard);
    if (absl::IsDataLoss(files.status())) return absl::OkStatus();  // until the damaged backup is pruned itself
    CHASQUI_TRY(files.status());
    for (const FileRef& file : *files) referenced.insert(history.file_name(file));
    CHASQUI_ASSIGN(manifest, read_manifest(history, backup.id, shard));
    index = std::min(index, manifest.numbers().applied_index());
  }
  // A reference that began before a snapshot and is not in it has ended, and never returns.
  CHASQUI_ASSIGN(files, history.list(files_folder(shard)));
  for (const std::string& name : files) {
    if (leading_number(name) <= index && !referenced.contains(name.substr(0, name.find('.'))))
      CHASQUI_TRY(remove(files_folder(shard) + name));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Backup> newest_backup(const Repository& history) {
  CHASQUI_ASSIGN(names, history.list(catalog_folder));
  Backup backup;
  for (const std::string& name : names) backup.id = std::max(backup.id, leading_number(name));
  if (backup.id == 0) return backup;
  backup.is_verified = std::ranges::binary_search(names, absl::StrCat(backup.id, ".verified"));
  backup.is_complete = backup.is_verified || std::ranges::binary_search(names, absl::StrCat(backup.id, ".complete"));
  const std::string path = marker_path(backup.id, backup.is_complete ? "complete" : "started");
  absl::StatusOr<format::Marker> marker = history.read<format::Marker>(path);
  if (!marker.ok() && backup.is_verified)
    marker = history.read<format::Marker>(marker_path(backup.id, "verified"));  // a copy
  CHASQUI_TRY(marker.status());
  if (!backup.read(*marker)) return history.damaged(path, "is altered");
  return backup;
}

absl::StatusOr<Backup> start_backup(const Repository& history, std::uint64_t id, const wire::Cells& cells,
                                    WallTime now) {
  Backup backup{id, now.ms, false, false, cells, 0};
  CHASQUI_TRY(put_marker(history, backup, "started"));
  return backup;
}

absl::StatusOr<std::set<ShardId>> missing_shards(const Repository& history, const Backup& backup) {
  CHASQUI_ASSIGN(names, history.list(manifests_folder(backup.id)));
  std::set<ShardId> missing;
  for (const ShardId shard : backup.cells.shards()) {
    if (!std::ranges::binary_search(names, absl::StrCat(shard.value()))) missing.emplace(shard);
  }
  return missing;
}

absl::Status try_to_complete(const Repository& history, Backup& backup) {
  CHASQUI_ASSIGN(missing, missing_shards(history, backup));
  if (!missing.empty()) return absl::OkStatus();
  backup.size_bytes = 0;
  for (const ShardId shard : backup.cells.shards()) {
    CHASQUI_ASSIGN(manifest, read_manifest(history, backup.id, shard));
    backup.size_bytes += manifest.size_bytes();
  }
  CHASQUI_TRY(put_marker(history, backup, "complete"));
  backup.is_complete = true;
  return absl::OkStatus();
}

absl::Status set_verified(const Repository& history, const Backup& backup, bool is_verified) {
  if (is_verified && history.get(marker_path(backup.id, "verified")).ok()) return absl::OkStatus();
  return is_verified ? put_marker(history, backup, "verified") : history.remove(marker_path(backup.id, "verified"));
}

absl::StatusOr<std::uint64_t> prune(const Repository& history, std::uint64_t oldest, bool is_dry_run) {
  std::uint64_t objects = 0;
  if (oldest == 0) return objects;
  CHASQUI_ASSIGN(inventory, run_survey(history, {.is_exhaustive = true, .oldest_backup = oldest}));
  const std::vector<Backup> kept(std::ranges::find(inventory.backups, oldest, &Backup::id), inventory.backups.end());
  if (kept.empty() || !kept.front().is_verified) return objects;
  // What has happened to that backup since its verification must not take the older ones with it.
  for (const ShardInventory& shard : inventory.shards) {
    if (!shard.snapshots.empty() && shard.snapshots.front().fault)
      return history.damaged(*shard.snapshots.front().fault);
  }
  const Remove remove = [&](const std::string& path) {
    ++objects;
    return is_dry_run ? absl::OkStatus() : history.remove(path);
  };
  CHASQUI_ASSIGN(catalog, history.list(catalog_folder));
  std::set<std::uint64_t> ids;
  for (const std::string& name : catalog) ids.insert(leading_number(name));
  for (const std::uint64_t id : ids) {
    if (id != 0 && id < oldest) CHASQUI_TRY(remove_backup(history, catalog, id, remove));
  }
  for (const std::string& path : inventory.obsolete) CHASQUI_TRY(remove(path));
  for (const ShardId shard : kept.front().cells.shards()) CHASQUI_TRY(prune_files(history, kept, shard, remove));
  return objects;
}

}  // namespace chasqui::backup
