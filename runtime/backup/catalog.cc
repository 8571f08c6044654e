#include "runtime/backup/catalog.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace chasqui::backup {
namespace {

std::string marker_path(std::uint64_t id, const char* step) {
  return absl::StrCat("catalog/", id, ".", step);
}

absl::Status put_marker(const Repository& history, const Backup& backup, const char* step) {
  format::Marker marker;
  marker.set_time_ms(backup.started_ms);
  marker.set_shards(backup.shards.value);
  marker.set_size_bytes(backup.size_bytes);
  return history.put(marker_path(backup.id, step), marker.SerializeAsString());
}

// The file references are a shard's first rows.
absl::Status add_referenced_files(const Repository& history, std::uint64_t id, ShardId shard,
                                  const format::ShardManifest& manifest, std::set<std::string>& names) {
  for (std::uint64_t number = 0; number < manifest.chunks(); ++number) {
    CHASQUI_ASSIGN(chunk, history.read<format::Chunk>(chunk_path(id, shard, manifest.attempt(), number)));
    for (int i = 0; i < std::min(chunk.keys_size(), chunk.values_size()); ++i) {
      const std::optional<FileRef> file = FileRef::of({chunk.keys(i), chunk.values(i)});
      if (!file) return absl::OkStatus();
      names.insert(history.file_name(*file));
    }
  }
  return absl::OkStatus();
}

using Remove = std::function<absl::Status(const std::string& path)>;

absl::Status prune_shard(const Repository& history, const std::vector<Backup>& kept, ShardId shard,
                         const Remove& remove) {
  // A server that was rolled back without a restore has reused indexes, so every kept backup is consulted.
  std::uint64_t index = UINT64_MAX;
  std::set<std::string> referenced;
  for (const Backup& backup : kept) {
    if (!backup.is_complete) continue;
    CHASQUI_ASSIGN(manifest, read_manifest(history, backup.id, shard));
    index = std::min(index, manifest.numbers().applied_index());
    CHASQUI_TRY(add_referenced_files(history, backup.id, shard, manifest, referenced));
  }
  CHASQUI_ASSIGN(segments, history.segments(shard));
  if (!segments.empty()) segments.pop_back();  // the archiver continues from it
  for (const SegmentName& segment : segments) {
    if (segment.last <= index) CHASQUI_TRY(remove(segment.path(shard)));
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

absl::StatusOr<std::vector<Backup>> list_backups(const Repository& history, std::size_t count_max) {
  CHASQUI_ASSIGN(names, history.list("catalog/"));
  std::map<std::uint64_t, Backup> found;
  for (const std::string& name : names) {
    if (leading_number(name) == 0) continue;
    Backup& backup = found[leading_number(name)];
    backup.is_verified |= name.ends_with(".verified");
    backup.is_complete |= name.ends_with(".complete") || backup.is_verified;
  }
  while (found.size() > count_max) found.erase(found.begin());
  std::vector<Backup> backups;
  for (auto& [id, backup] : found) {
    const std::string path = marker_path(id, backup.is_complete ? "complete" : "started");
    CHASQUI_ASSIGN(marker, history.read<format::Marker>(path));
    if (marker.shards() == 0 || marker.shards() > 65'536) return history.damaged(path, "is altered");
    backup.id = id;
    backup.started_ms = marker.time_ms();
    backup.shards = {marker.shards()};
    backup.size_bytes = marker.size_bytes();
    backups.push_back(backup);
  }
  return backups;
}

absl::StatusOr<Backup> start_backup(const Repository& history, std::uint64_t id, ShardCount shards, WallTime now) {
  const Backup backup{{id, now.ms}, shards};
  CHASQUI_TRY(put_marker(history, backup, "started"));
  return backup;
}

absl::StatusOr<std::set<ShardId>> missing_shards(const Repository& history, const Backup& backup) {
  CHASQUI_ASSIGN(names, history.list(absl::StrCat("shards/", backup.id, "/")));
  std::set<ShardId> missing;
  for (std::uint32_t shard = 0; shard < backup.shards.value; ++shard) {
    if (!std::ranges::binary_search(names, absl::StrCat(shard))) missing.emplace(shard);
  }
  return missing;
}

absl::Status try_to_complete(const Repository& history, Backup& backup) {
  CHASQUI_ASSIGN(missing, missing_shards(history, backup));
  if (!missing.empty()) return absl::OkStatus();
  backup.size_bytes = 0;
  for (std::uint32_t shard = 0; shard < backup.shards.value; ++shard) {
    CHASQUI_ASSIGN(manifest, read_manifest(history, backup.id, ShardId(shard)));
    backup.size_bytes += manifest.size_bytes();
  }
  CHASQUI_TRY(put_marker(history, backup, "complete"));
  backup.is_complete = true;
  return absl::OkStatus();
}

absl::Status set_verified(const Repository& history, const Backup& backup, bool is_verified) {
  return is_verified ? put_marker(history, backup, "verified") : history.remove(marker_path(backup.id, "verified"));
}

absl::StatusOr<std::uint64_t> prune(const Repository& history, const std::vector<Backup>& backups, std::uint64_t oldest,
                                    bool is_dry_run) {
  std::uint64_t objects = 0;
  const std::vector<Backup> kept(std::ranges::find(backups, oldest, &Backup::id), backups.end());
  if (kept.empty() || !kept.front().is_verified) return objects;
  const Remove remove = [&](const std::string& path) {
    ++objects;
    return is_dry_run ? absl::OkStatus() : history.remove(path);
  };
  for (const Backup& backup : backups) {
    if (backup.id >= oldest) break;
    // First, so that a partly removed backup is never listed as complete.
    if (backup.is_verified) CHASQUI_TRY(remove(marker_path(backup.id, "verified")));
    if (backup.is_complete) CHASQUI_TRY(remove(marker_path(backup.id, "complete")));
    for (const char* kind : {"shards/", "rows/"}) {
      const std::string folder = absl::StrCat(kind, backup.id, "/");
      CHASQUI_ASSIGN(names, history.list(folder));
      for (const std::string& name : names) CHASQUI_TRY(remove(folder + name));
    }
    CHASQUI_TRY(remove(marker_path(backup.id, "started")));
  }
  for (std::uint32_t shard = 0; shard < kept.front().shards.value; ++shard)
    CHASQUI_TRY(prune_shard(history, kept, ShardId(shard), remove));
  return objects;
}

}  // namespace chasqui::backup
