#include "core/backup/survey.h"

#include <algorithm>

#include "core/backup/damage_record.h"
#include "core/base/bounds.h"
#include "core/base/levels.h"

namespace chasqui::backup {

void Survey::forget() {
  const bool had_objects = !catalog_.empty();
  listings_ = Listings();
  catalog_.clear();
  markers_.clear();
  manifests_.clear();
  segments_ = SegmentSurvey();
  bundles_ = BundleSurvey();
  if (had_objects) bundles_.distrust_heads();
}

Job Survey::update(Lane& lane, Layout layout, std::set<ShardId> written_shards) {
  CHASQUI_AWAIT_JOB(read_catalog(lane));
  CHASQUI_AWAIT_JOB(bundles_.read_heads(lane, catalog_));
  if (bundles_.has_regressed()) {  // an older copy of the destination has taken its place
    forget();
    CHASQUI_AWAIT_JOB(read_catalog(lane));
    CHASQUI_AWAIT_JOB(bundles_.read_heads(lane, catalog_));
  }
  CHASQUI_AWAIT_JOB(read_markers(lane));
  listings_.begin_round();

  collect_cells();
  std::uint64_t oldest = 0;
  for (std::size_t left = backups_.size(); left > 0 && backups_[left - 1].id >= options_.oldest_backup; --left) {
    const Backup backup = backups_[left - 1];
    CHASQUI_AWAIT_JOB(read_snapshots(lane, backup));
    oldest = backup.id;
    bool is_intact = backup.is_complete;
    for (const ShardId shard : shards_) {
      const std::optional<ShardSnapshot> snapshot = snapshot_of(backup, shard);
      if (snapshot) snapshots_[shard.value()].insert(snapshots_[shard.value()].begin(), *snapshot);
      is_intact = is_intact && !snapshot->fault;
    }
    if (is_intact && options_.oldest_backup == 0) break;
  }
  manifests_.erase(manifests_.begin(), manifests_.lower_bound(oldest));

  scope_ = {options_.is_exhaustive, layout, lowest_snapshot_indexes(), written_shards, damage_};
  if (options_.ignores_recorded_damage) scope_.damage.Clear();
  CHASQUI_AWAIT_JOB(segments_.update(lane, listings_, scope_));
  CHASQUI_AWAIT_JOB(bundles_.update(lane, listings_, scope_));
  listings_.end_round();
  co_return absl::OkStatus();
}

void Survey::collect_cells() {
  const bool has_count = options_.shards.value != 0 || backups_.empty();
  cells_ = wire::Cells(has_count ? options_.shards : backups_.back().cells.first_count());
  for (const Backup& backup : backups_) cells_.merge(backup.cells.all());
  bundles_.add_cells_to(cells_);
  cells_.merge(own_cells_);
  shards_ = cells_.shards();
  snapshots_.assign(shards_.empty() ? 0 : cells_.shard_end(), {});
}

bool Survey::add_cells(const std::vector<state::Cell>& cells) {
  own_cells_ = cells;
  return wire::Cells(cells_).merge(cells);
}

Job Survey::add_head(Lane& lane, StreamName name, const format::StreamHead& head) {
  bundles_.set_head(name, head);
  return bundles_.update(lane, listings_, scope_);
}

Job Survey::read_catalog(Lane& lane) {
  CHASQUI_AWAIT(listed, lane.list(catalog_folder));
  // After a prune this costs one more full survey. After a loss, a backup's ID can be used again.
  if (!std::ranges::includes(listed.names, catalog_)) forget();
  catalog_ = std::move(listed.names);
  damage_.Clear();
  if (!std::ranges::binary_search(catalog_, "damage")) co_return absl::OkStatus();
  CHASQUI_AWAIT_JOB(read_damage_record(lane, damage_));
  // A server leaves this to its verification, because it would cost requests in every round.
  if (options_.is_exhaustive && !options_.ignores_recorded_damage)
    CHASQUI_AWAIT_JOB(drop_returned_objects(lane, damage_));
  co_return absl::OkStatus();
}

bool Survey::is_listed(const std::string& path) const {
  return std::ranges::binary_search(catalog_, path.substr(path.find('/') + 1));
}

Job Survey::cache_markers(Lane& lane, std::vector<std::string>& paths) {
  std::erase_if(paths, [this](const std::string& path) { return markers_.contains(path); });
  if (paths.empty()) co_return absl::OkStatus();
  CHASQUI_AWAIT(got, lane.get(paths));
  for (std::size_t i = 0; i < paths.size(); ++i) {
    format::Marker marker;
    const bool is_valid = got.contents[i].ok() && marker.ParseFromString(*got.contents[i]) && Backup().read(marker);
    if (is_valid && is_listed(paths[i])) markers_[paths[i]] = marker;
  }
  co_return absl::OkStatus();
}

// The marker `verified` is a copy of `complete`, and replaces it if that is missing or damaged.
Job Survey::read_markers(Lane& lane) {
  std::map<std::uint64_t, Backup> found;
  for (const std::string& name : catalog_) {
    if (leading_number(name) == 0) continue;
    Backup& backup = found[leading_number(name)];
    backup.is_verified = backup.is_verified || name.ends_with(".verified");
    backup.is_complete = backup.is_complete || backup.is_verified || name.ends_with(".complete");
  }
  const auto path_of = [&](std::uint64_t id, const Backup& backup) {
    if (backup.is_verified && !is_listed(marker_path(id, "complete"))) return marker_path(id, "verified");
    return marker_path(id, backup.is_complete ? "complete" : "started");
  };
  std::vector<std::string> paths;
  for (const auto& [id, backup] : found) {
    if (!backup.is_complete) markers_.erase(path_of(id, backup));  // two nodes can start the same backup
    paths.push_back(path_of(id, backup));
  }
  CHASQUI_AWAIT_JOB(cache_markers(lane, paths));
  paths.clear();
  for (const auto& [id, backup] : found) {
    if (backup.is_verified && !markers_.contains(path_of(id, backup))) paths.push_back(marker_path(id, "verified"));
  }
  CHASQUI_AWAIT_JOB(cache_markers(lane, paths));
  backups_.clear();
  faults_.clear();
  for (auto& [id, backup] : found) {
    const std::string path = path_of(id, backup);
    auto marker = markers_.find(path);
    if (marker == markers_.end()) {
      faults_.push_back({path, !is_listed(path)});
      marker = markers_.find(marker_path(id, "verified"));
    }
    if (marker == markers_.end() || !backup.read(marker->second)) continue;
    backup.id = id;
    backups_.push_back(backup);
  }
  co_return absl::OkStatus();
}

Job Survey::read_snapshots(Lane& lane, Backup backup) {
  const std::string folder = manifests_folder(backup.id);
  const std::string chunks = chunks_folder(backup.id);
  Manifests& manifests = manifests_[backup.id];
  if (manifests.size() < backup.cells.shard_count() || !backup.is_complete) listings_.expire(folder);
  CHASQUI_AWAIT_JOB(listings_.update(lane, folder));
  std::vector<ShardId> shards;
  std::vector<std::string> paths;
  for (const ShardId shard : shards_) {
    if (is_older_than_cell(backup, shard)) continue;
    const std::string path = manifest_path(backup.id, shard);
    if (!listings_.contains(folder, path)) {
      manifests.erase(shard);
    } else if (!manifests.contains(shard) || snapshot_of(backup, shard)->fault) {  // it may have been written again
      shards.push_back(shard);
      paths.push_back(path);
    }
  }
  if (!paths.empty()) {
    CHASQUI_AWAIT(got, lane.get(paths));
    for (std::size_t i = 0; i < paths.size(); ++i) {
      std::optional<format::ShardManifest> manifest(std::in_place);
      const bool is_valid = got.contents[i].ok() && manifest->ParseFromString(*got.contents[i]) &&
                            manifest->attempt().find('/') == std::string::npos && is_time(manifest->time_ms());
      if (is_valid && manifest->numbers().feature_level() > levels::newest) {
        co_return absl::FailedPreconditionError("backup " + std::to_string(backup.id) +
                                                " was made by a newer version: upgrade chasquid");
      }
      if (!is_valid) manifest.reset();
      manifests[shards[i]] = std::move(manifest);
    }
    listings_.expire(chunks);  // a manifest is written after its chunks
  }
  CHASQUI_AWAIT_JOB(listings_.update(lane, chunks));
  co_return absl::OkStatus();
}

bool Survey::is_older_than_cell(const Backup& backup, ShardId shard) const {
  const CellId cell = cell_of(shard, cells_.first_count());
  return cell && backup.cells.find(cell) == nullptr;
}

// Returns nullopt if the backup is incomplete and does not have the shard yet.
std::optional<ShardSnapshot> Survey::snapshot_of(const Backup& backup, ShardId shard) const {
  ShardSnapshot snapshot{backup.id, backup.started_ms, 0, {}, std::nullopt};
  if (is_older_than_cell(backup, shard)) {
    const std::int64_t founded_ms = cells_.find(shard)->founded_ms();
    snapshot.watermark.time_ms = is_time(founded_ms) ? founded_ms : 0;
    snapshot.is_empty = true;
    return backup.is_complete ? std::optional(snapshot) : std::nullopt;
  }
  const Manifests& manifests = manifests_.at(backup.id);
  const auto found = manifests.find(shard);
  if (found == manifests.end() && !backup.is_complete) return std::nullopt;
  if (found == manifests.end() || !found->second) {
    snapshot.log_time_ms = backup.started_ms;
    snapshot.fault = Fault{manifest_path(backup.id, shard), found == manifests.end()};
    return snapshot;
  }
  const format::ShardManifest& manifest = *found->second;
  snapshot.log_time_ms = manifest.numbers().log_time_ms();
  snapshot.watermark = {manifest.numbers().applied_index(),
                        manifest.has_time_ms() ? manifest.time_ms() : backup.started_ms};
  const std::string chunks = chunks_folder(backup.id);
  for (std::uint64_t chunk = 0; chunk < manifest.chunks() && !snapshot.fault; ++chunk) {
    const std::string path = chunk_path(backup.id, shard, manifest.attempt(), chunk);
    if (!listings_.contains(chunks, path)) snapshot.fault = Fault{path, true};
  }
  if (options_.ignores_recorded_damage) return snapshot;
  for (const format::Damage::Item& item : damage_.items()) {
    if (!snapshot.fault && item.backup() == backup.id && item.shard() == shard.value())
      snapshot.fault = Fault{item.path(), item.is_missing()};
  }
  return snapshot;
}

// A shard without any readable manifest gets 0, so its whole archive is surveyed and none of it counts as obsolete.
std::vector<std::uint64_t> Survey::lowest_snapshot_indexes() const {
  std::vector<std::uint64_t> indexes;
  for (const std::vector<ShardSnapshot>& snapshots : snapshots_) {
    std::uint64_t lowest = 0;
    for (const ShardSnapshot& snapshot : snapshots) {
      const std::uint64_t index = snapshot.watermark.index;
      if (index != 0 && (lowest == 0 || index < lowest)) lowest = index;
    }
    indexes.push_back(std::ranges::any_of(snapshots, &ShardSnapshot::is_empty) ? 0 : lowest);
  }
  return indexes;
}

Inventory Survey::inventory() const {
  Inventory inventory;
  inventory.layout = scope_.layout;
  inventory.backups = backups_;
  inventory.damage = damage_;
  inventory.faults = faults_;
  inventory.shards.resize(snapshots_.size());
  inventory.cells = cells_;
  for (std::size_t shard = 0; shard < snapshots_.size(); ++shard) {
    inventory.shards[shard].snapshots = snapshots_[shard];
    inventory.shards[shard].is_unused = !cells_.contains(ShardId(shard));
  }
  segments_.add_to(inventory);
  bundles_.add_to(inventory);
  for (ShardInventory& shard : inventory.shards) {
    for (std::vector<Extent>* extents : {&shard.extents, &shard.early_extents}) {
      std::ranges::stable_sort(*extents, {}, &Extent::first);
      if (!options_.is_exhaustive) merge_extents(*extents);
    }
  }
  if (inventory.newest_complete() == nullptr) inventory.obsolete.clear();
  return inventory;
}

void Survey::check_invariants() const {
  CHASQUI_ASSERT(std::ranges::is_sorted(catalog_), "listings are sorted");
  CHASQUI_ASSERT(std::ranges::is_sorted(backups_, {}, &Backup::id), "backups are ordered by ID");
  CHASQUI_ASSERT(markers_.size() <= catalog_.size(), "only listed markers are cached");
  for (const std::vector<ShardSnapshot>& snapshots : snapshots_)
    CHASQUI_ASSERT(std::ranges::is_sorted(snapshots, {}, &ShardSnapshot::backup), "snapshots are ordered by backup");
  bundles_.check_invariants();
}

}  // namespace chasqui::backup
