#include "sim/spec/backup/commands.h"

#include "sim/spec/mismatch.h"

namespace chasqui::sim::spec::archive {
namespace {

backup::HistoryAccess access_to(const MemoryDestination& destination, Dice& dice) {
  return {destination.marker.value_or(backup::Layout::Segments), &MemoryDestination::file_name, dice.roll(1, 4)};
}

backup::RecoveryPoint listed_point(Cluster& cluster, Dice& dice) {
  const backup::HistoryAccess access = access_to(cluster.destination, dice);
  backup::Inventory inventory;
  backup::Lane lane;
  require(cluster.destination.run(lane, backup::survey_restorable(lane, access, inventory)).ok(), "`list` fails");
  require(inventory.unlisted_shards.empty() || inventory.backups.empty(), "`list` finds a shard without a cell");
  return backup::recovery_point(inventory, cluster.now.wall);
}

// Returns the last entry that a restore applies.
std::uint64_t restore_shard(const Cluster& cluster, backup::ShardInventory shard, std::int64_t time_ms,
                            std::uint64_t& snapshot_index) {
  shard.include_early_extents();
  const backup::ShardSnapshot* snapshot = backup::choose_snapshot(shard, time_ms, UINT64_MAX, cluster.now.wall);
  require(snapshot != nullptr && !snapshot->fault, "a restore to ", time_ms, " finds no intact snapshot");
  snapshot_index = snapshot->watermark.index;
  backup::RestoreCut cut(shard, time_ms);
  RaftIndex index(snapshot_index);
  for (const auto& entry : cluster.destination.entries_after(shard, snapshot_index))
    cut.add(index = index.next(), entry);
  const RaftIndex last =
      std::min({index, cut.last(), backup::replay_limit(shard, *snapshot, time_ms, cluster.now.wall)});
  return std::max(last.value(), snapshot_index);
}

bool names(const std::vector<backup::Fault>& faults, const std::string& path) {
  return std::ranges::count(faults, path, &backup::Fault::path) > 0;
}

std::string stream_of(const std::string& archive_path) {
  const std::size_t begin = archive_path.find('/') + 1;
  return archive_path.substr(begin, archive_path.find('/', begin) - begin);
}

// Whether the object has entries that the newest backup lacks, or is the head or the index of such an object.
bool is_needed_for_archive(const Contents& contents, const std::string& path) {
  const std::vector<std::uint64_t> own = numbers_in(path);
  const auto is_concerned = [&](const StoredRange& range) {
    if (!range.path.starts_with("archive/")) return false;
    const std::vector<std::uint64_t> bundle = numbers_in(range.path);
    if (own.size() < 2 || own[0] != bundle[0] || own[1] != bundle[1]) return false;
    if (!contents.listed_bundles.contains({bundle[0], bundle[1], bundle.back()})) return false;
    return range.path == path || path.starts_with("catalog/head-") ||
           (path.ends_with(".index") && own.back() == bundle.back() / backup::bundles_per_page);
  };
  return std::ranges::any_of(contents.shards, [&](const auto& shard) {
    return std::ranges::any_of(shard.second.ranges, [&](const StoredRange& range) {
      return !range.is_gap && range.last > shard.second.snapshots.back().index && is_concerned(range);
    });
  });
}

void check_findings(Cluster& cluster, Dice& dice, const Contents& healthy, const std::string& path) {
  MemoryDestination& destination = cluster.destination;
  const bool is_missing = !destination.objects.contains(path);
  const Contents harmed(cluster);
  const bool is_fatal = harmed.is_broken();
  if (is_missing && (!path.starts_with("files/") || destination.list("log/").empty())) check_list(cluster, dice);
  const std::optional<backup::Findings> found = verify(destination, dice);
  require(found.has_value() && found->recorded.ok(), "`verify` has no verdict");
  // Without the segment that has filled a recorded gap, the first layout shows only that gap.
  if (is_missing && path.starts_with("log/") && is_fatal && !found->gaps.empty()) return;
  require(found->fatal.empty() != is_fatal, is_fatal ? "`verify` passes" : "`verify` fails");
  require(found->file_objects == destination.list("files/").size() && found->gaps.empty(),
          "`verify` miscounts attachments or gaps");
  // Nothing lists the segments of the first layout, so a missing one has no name.
  if (is_missing && path.starts_with("log/")) return;
  for (const auto* faults : {&found->fatal, &found->copied, &found->other}) {
    for (const backup::Fault& fault : *faults) {
      // Without a snapshot, a restore starts earlier, and can need a finished stream whose head was lost before.
      // Without an index, only that head could describe the stream's bundles.
      const bool is_old_loss = (path.starts_with("shards/") || path.ends_with(".index")) &&
                               fault.path.starts_with("catalog/head-") && fault.is_missing &&
                               !destination.objects.contains(fault.path);
      require(is_old_loss || (fault.path == path && fault.is_missing == is_missing), "`verify` misjudges ", fault.path);
    }
  }
  // A stream that has lost its head is reported by that, and its last index then looks like an unfinished one.
  const bool stands_for_index = path.ends_with(".index") && names(found->other, "catalog/head-" + stream_of(path));
  require(is_fatal || !is_needed_for_archive(healthy, path) || names(found->copied, path) ||
              names(found->other, path) || stands_for_index,
          "`verify` does not mention it");
  if (!is_fatal) return;
  const backup::RecoveryPoint point = listed_point(cluster, dice);
  require(std::ranges::count(point.holdbacks, path, &backup::Holdback::detail) > 0, "`list` does not name it");
  require(point.time_ms <= harmed.restorable(), "`list` shows the recovery point ", point.time_ms.value_or(0),
          ", but only ", harmed.restorable(), " can be restored");
  // The record of a faulty attachment condemns all entries of its shard in the bundle.
  if (path.starts_with("files/")) return;
  check_list(cluster, dice);
  check_restores(cluster, dice);
}

}  // namespace

std::string choose_object(const MemoryDestination& destination, Dice& dice) {
  std::map<std::string, std::vector<std::pair<std::uint64_t, std::string>>> by_kind;
  for (const auto& [path, object] : destination.objects) {
    std::string kind = path.starts_with("catalog/head-") ? "head" : path.substr(0, path.find('/'));
    if (path.ends_with(".index")) kind = "index";
    by_kind[kind].emplace_back(object.write_number, path);
  }
  auto& objects = any_of(dice, by_kind).second;
  std::ranges::sort(objects);
  return objects[objects.size() - dice.log_roll(1, objects.size())].second;
}

std::optional<backup::Findings> verify(MemoryDestination& destination, Dice& dice) {
  const backup::Inventory catalog = destination.survey({});
  if (catalog.newest_complete() == nullptr) return std::nullopt;
  backup::Lane lane;
  backup::Verifier verifier(lane, {access_to(destination, dice), catalog.newest_complete()->id});
  return destination.run(lane, verifier.run()).ok() ? std::optional(verifier.findings()) : std::nullopt;
}

void check_list(Cluster& cluster, Dice& dice) {
  const Contents contents(cluster);
  if (contents.backups.empty()) return;
  const std::string listed = describe(listed_point(cluster, dice), cluster.destination);
  const std::string expected = contents.expected_point();
  require(listed == expected, "`list` shows the recovery point ", listed, " instead of ", expected);
}

void check_restores(Cluster& cluster, Dice& dice) {
  const Contents contents(cluster);
  if (contents.restorable() == 0) return;
  const backup::Inventory inventory = cluster.destination.survey({.is_exhaustive = true, .oldest_backup = 1});
  for (int left = 4; left > 0; --left) {
    const std::int64_t time_ms =
        contents.restorable(cluster.now.wall.ms - static_cast<std::int64_t>(dice.log_roll(1'000, 200 * interval_ms)));
    if (time_ms == 0) continue;
    for (const ShardId id : inventory.shard_ids()) {
      // `verify` has not read the entries that only older backups need.
      const auto has_unknown_damage = [&](const backup::Extent& one) {
        return !one.fault && !one.is_gap && cluster.destination.fault_at(one.path);
      };
      if (std::ranges::any_of(inventory.shards[id.value()].extents, has_unknown_damage)) continue;
      const Log& log = cluster.logs.at(id);
      std::uint64_t snapshot = 0;
      const std::uint64_t last = restore_shard(cluster, inventory.shards[id.value()], time_ms, snapshot);
      const auto due = static_cast<std::uint64_t>(std::ranges::lower_bound(log.entries, time_ms, {}, &Entry::time_ms) -
                                                  log.entries.begin());
      // A snapshot whose backup had started by then may be the only way.
      const bool is_exact = std::ranges::any_of(contents.shards.at(id).snapshots, [&](const StoredSnapshot& one) {
        return one.is_intact && one.index <= due && contents.reach(id, one.index) >= contents.shards.at(id).end;
      });
      require(
          log.time_at(last) >= log.time_at(due) && (log.time_at(last) <= time_ms || (last == snapshot && !is_exact)),
          "a restore of shard ", id.value(), " to ", time_ms, " ends at entry ", last, " instead of ", due);
    }
  }
  // A restore to the present also brings back the entries whose attachments are not stored yet.
  for (const ShardId id : inventory.shard_ids()) {
    if (contents.is_broken(id)) continue;
    std::uint64_t end = contents.shards.at(id).end;
    for (const StoredRange& range : contents.shards.at(id).early_ranges) {
      if (range.first <= end + 1) end = std::max(end, range.last);
    }
    std::uint64_t snapshot = 0;
    const std::uint64_t last = restore_shard(cluster, inventory.shards[id.value()], cluster.now.wall.ms, snapshot);
    require(cluster.logs.at(id).time_at(last) >= cluster.logs.at(id).time_at(end), "a restore of shard ", id.value(),
            " ends at entry ", last, " instead of ", end);
  }
}

void check_harmed_object(Cluster& cluster, Dice& dice) {
  MemoryDestination& destination = cluster.destination;
  const std::string path = choose_object(destination, dice);
  const bool is_missing = dice.chance(500'000);
  const Contents healthy(cluster);
  // Only the heads list a cell that is newer than the last backup.
  const bool has_new_cell = std::cmp_less(healthy.backups.rbegin()->second.cells, cluster.cells.all().size());
  if (path.ends_with(".lost") || (has_new_cell && path.starts_with("catalog/head-"))) return;
  const MemoryDestination::Object intact = destination.objects.at(path);
  destination.objects.at(path).is_damaged = true;
  if (is_missing) destination.objects.erase(path);
  try {
    check_findings(cluster, dice, healthy, path);
    destination.objects[path] = intact;
    if (is_missing) check_list(cluster, dice);
    if (!destination.objects.contains(backup::damage_path)) return;
    const std::optional<backup::Findings> found = verify(destination, dice);
    require(found && found->fatal.empty() && !destination.objects.contains(backup::damage_path),
            "the finding stays after its return");
  } catch (const Mismatch& mismatch) {
    throw Mismatch{absl::StrCat(path, is_missing ? " is missing: " : " is damaged: ", mismatch.what)};
  }
}

void check_pruned(const Cluster& cluster, const Contents& before, std::uint64_t oldest) {
  const Contents after(cluster);
  require(after.backups.begin()->first == oldest, "pruning has kept an expired backup");
  std::set<std::string> needed;
  for (const auto& [id, shard] : before.shards) {
    for (const auto* ranges : {&shard.ranges, &shard.early_ranges}) {
      for (const StoredRange& range : *ranges) {
        if (range.last <= after.shards.at(id).snapshots.front().index) continue;
        require(range.is_gap || cluster.destination.objects.contains(range.path), "pruning has removed ", range.path);
        needed.insert(range.path);
      }
    }
    // An archiver of the first layout continues from the last segment.
    if (cluster.destination.marker == backup::Layout::Segments && !shard.ranges.empty()) {
      needed.insert(std::ranges::max(shard.ranges, {}, &StoredRange::last).path);
      require(!after.shards.at(id).ranges.empty(), "pruning has removed the last segment of shard ", id.value());
    }
  }
  for (const auto& [id, shard] : after.shards) {
    for (const StoredRange& range : shard.ranges) require(needed.contains(range.path), "pruning has kept ", range.path);
  }
  const bool has_expired = before.restorable() < cluster.now.wall.ms - cluster.settings.keep_ms;
  require(after.restorable() == before.restorable() || has_expired, "pruning has moved the recovery point");
  // If a bundle is damaged along with the head that describes it, pruning cannot know whether it is needed.
  for (const auto& [path, object] : cluster.destination.objects) {
    if (!object.is_damaged || !path.starts_with("archive/")) continue;
    const auto head = cluster.destination.objects.find("catalog/head-" + stream_of(path));
    if (head != cluster.destination.objects.end() && head->second.is_damaged) needed.insert(path);
  }
  std::map<std::uint64_t, int> idle_streams;  // by node
  for (const std::string& stream : cluster.destination.list("catalog/head-")) {
    backup::format::StreamHead head;
    const auto is_after_snapshot = [&after](const backup::format::Heads::Head& one) {
      const auto shard = after.shards.find(ShardId(one.shard()));
      return shard != after.shards.end() && one.index() > shard->second.snapshots.front().index;
    };
    if (head.ParseFromString(cluster.destination.objects.at("catalog/head-" + stream).content) &&
        std::ranges::any_of(head.watermarks().heads(), is_after_snapshot))
      continue;
    const auto next = needed.lower_bound("archive/" + stream + "/");
    if (next == needed.end() || !next->starts_with("archive/" + stream + "/"))
      require(++idle_streams[numbers_in(stream).at(0)] == 1, "pruning has kept the head of a finished stream");
  }
}

}  // namespace chasqui::sim::spec::archive
