#include "sim/spec/backup/contents.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace chasqui::sim::spec::archive {
namespace {

std::string late_shard(ShardId shard, std::int64_t time_ms, backup::IndexRange waiting) {
  return absl::StrCat(", shard ", shard.value(), " is at ", time_ms, " with the early entries ", waiting.first, "-",
                      waiting.last);
}

std::string broken_shard(ShardId shard) {
  return absl::StrCat(", shard ", shard.value(), " needs a snapshot");
}
std::string absent_node(std::uint64_t node, std::int64_t time_ms) {
  return absl::StrCat(", node ", node, " is absent since ", time_ms);
}
std::string file_error(std::uint64_t node, const std::string& error) {
  return absl::StrCat(", node ", node, " says that ", error);
}

}  // namespace

std::vector<std::uint64_t> numbers_in(const std::string& path) {
  std::vector<std::uint64_t> numbers;
  for (const auto part : absl::StrSplit(path, absl::ByAnyChar("/-."))) {
    if (std::uint64_t number = 0; absl::SimpleAtoi(part, &number)) numbers.push_back(number);
  }
  return numbers;
}

Contents::Contents(const Cluster& cluster) : cluster_(cluster) {
  for (const auto& [path, object] : cluster.destination.objects) {
    if (!object.is_damaged && !path.starts_with("files/")) read_object(path, object.content);
  }
  for (const auto& [id, log] : cluster.logs) {
    StoredShard& shard = shards[id];
    for (const auto& [number, stored] : backups) read_snapshot(number, stored, id);
    std::ranges::sort(shard.ranges, {}, &StoredRange::first);
    for (const StoredRange& range : shard.ranges) shard.watermarks.push_back({range.last, range.time_ms});
    for (const backup::Watermark& watermark : shard.watermarks) shard.end = std::max(shard.end, watermark.index);
    for (const StoredSnapshot& snapshot : shard.snapshots) shard.end = std::max(shard.end, snapshot.index);
  }
}

void Contents::read_object(const std::string& path, const std::string& content) {
  if (backup::format::BundleTable table; path.starts_with("archive/")) {
    if (backup::format::Page page; path.ends_with(".index") && page.ParseFromString(content))
      return read_page(numbers_in(path).at(0), numbers_in(path).at(1), page);
    if (!table.ParseFromString(content)) return;
    for (const auto& extent : table.extents())
      shards[ShardId(extent.shard())].ranges.push_back(
          {extent.first(), extent.last(), extent.time_ms(), path, extent.is_gap()});
    for (const auto& extent : table.early_extents())
      shards[ShardId(extent.shard())].early_ranges.push_back({extent.first(), extent.last(), 0, path});
    return;
  }
  const std::vector<std::uint64_t> numbers = numbers_in(path);
  backup::format::StreamHead head;
  backup::format::Marker marker;
  if (path.starts_with("log/")) {
    shards[ShardId(numbers.at(0))].ranges.push_back({numbers.at(1), numbers.at(2), 0, path, path.ends_with(".gap")});
  } else if (path.starts_with("catalog/head-")) {
    if (head.ParseFromString(content)) read_head(numbers.at(0), numbers.at(1), head);
  } else if (path.starts_with("heads/") && head.mutable_watermarks()->ParseFromString(content)) {
    for (const auto& watermark : head.watermarks().heads())
      head.set_time_ms(std::max(head.time_ms(), watermark.time_ms()));
    read_head(numbers.at(0), 0, head);
  } else if (path.starts_with("catalog/") && !numbers.empty() && marker.ParseFromString(content)) {
    StoredBackup& stored = backups[numbers.at(0)];
    stored.started_ms = marker.time_ms();
    stored.cells = std::max(marker.cells_size(), 1);
    stored.is_complete |= !path.ends_with(".started");
    stored.is_verified = cluster_.destination.objects.contains(absl::StrCat("catalog/", numbers.at(0), ".verified"));
  }
}

// A page keeps the watermarks of its bundles, even of those that are pruned or lost.
void Contents::read_page(std::uint64_t node, std::uint64_t run, const backup::format::Page& page) {
  for (const backup::format::BundleTable& table : page.tables()) {
    listed_bundles.insert({node, run, table.number()});
    for (const auto& extent : table.extents())
      shards[ShardId(extent.shard())].watermarks.push_back({extent.last(), extent.time_ms()});
  }
}

// The heads of the first layout have run 0.
void Contents::read_head(std::uint64_t node, std::uint64_t run, const backup::format::StreamHead& head) {
  for (const auto& watermark : head.watermarks().heads())
    shards[ShardId(watermark.shard())].watermarks.push_back({watermark.index(), watermark.time_ms()});
  read_page(node, run, head.page());
  if (run == 0 && cluster_.destination.marker == backup::Layout::Bundles) return;
  if (Writer& writer = writers_[node]; run >= writer.run) writer = {run, head};
}

void Contents::read_snapshot(std::uint64_t id, const StoredBackup& stored, ShardId shard) {
  const MemoryDestination& destination = cluster_.destination;
  std::vector<StoredSnapshot>& snapshots = shards[shard].snapshots;
  if (const state::Cell& cell = *cluster_.cells.find(shard); std::cmp_greater_equal(cell.number(), stored.cells)) {
    if (stored.is_complete) snapshots.push_back({id, 0, 0, cell.founded_ms(), true});
    return;
  }
  const std::string path = absl::StrCat("shards/", id, "/", shard.value());
  if (!destination.objects.contains(path) && !stored.is_complete) return;
  StoredSnapshot& snapshot = snapshots.emplace_back(StoredSnapshot{id});
  backup::format::ShardManifest manifest;
  if (destination.fault_at(path) || !manifest.ParseFromString(destination.objects.at(path).content)) return;
  snapshot.index = manifest.numbers().applied_index();
  snapshot.from_ms = std::min(stored.started_ms, manifest.numbers().log_time_ms());
  snapshot.until_ms = manifest.time_ms();
  snapshot.is_intact = !destination.fault_at(destination.chunk_of(id, shard)) &&
                       has_files(cluster_.logs.at(shard).files_of_snapshot(snapshot.index));
}

bool Contents::has_files(const std::vector<backup::FileRef>& files) const {
  return std::ranges::none_of(files, [this](const backup::FileRef& file) {
    return cluster_.destination.read(backup::ReadFile{file}).fault.has_value();
  });
}

std::uint64_t Contents::reach(ShardId shard, std::uint64_t index) const {
  for (const StoredRange& range : shards.at(shard).ranges) {
    if (range.is_gap || range.first > index + 1 || range.last <= index) continue;
    if (has_files(cluster_.logs.at(shard).files_in(index + 1, range.last))) index = range.last;
  }
  return index;
}

std::int64_t Contents::restorable(ShardId shard, std::int64_t time_ms) const {
  std::int64_t latest = 0;
  for (const StoredSnapshot& snapshot : shards.at(shard).snapshots) {
    if (!snapshot.is_intact) continue;
    const std::uint64_t last = reach(shard, snapshot.index);
    std::int64_t until_ms = snapshot.until_ms;
    for (const backup::Watermark& watermark : shards.at(shard).watermarks) {
      // The watermark with the highest index counts, even if a leader's empty entry has left its time behind.
      const bool is_superseded = snapshot.until_ms != 0 && watermark.index < snapshot.index;
      if (watermark.index <= last && !is_superseded) until_ms = std::max(until_ms, watermark.time_ms);
    }
    until_ms = std::min(until_ms, time_ms) / 1'000 * 1'000;
    if (until_ms >= snapshot.from_ms) latest = std::max(latest, until_ms);
  }
  return latest;
}

std::int64_t Contents::restorable(std::int64_t time_ms) const {
  if (newest_backup_ms() == 0) return 0;
  for (std::int64_t before = 0; std::exchange(before, time_ms) != time_ms;) {
    for (const auto& [shard, stored] : shards) time_ms = restorable(shard, time_ms);
  }
  return time_ms;
}

bool Contents::is_broken(ShardId shard) const {
  const StoredShard& stored = shards.at(shard);
  return stored.snapshots.empty() || !stored.snapshots.back().is_intact ||
         reach(shard, stored.snapshots.back().index) < stored.end;
}

bool Contents::is_broken() const {
  return std::ranges::any_of(shards, [this](const auto& shard) { return is_broken(shard.first); });
}

void Contents::forget_older_backups() {
  const std::int64_t newest_ms = newest_backup_ms();
  for (auto& [id, shard] : shards)
    std::erase_if(shard.snapshots,
                  [&](const StoredSnapshot& one) { return backups.at(one.backup).started_ms < newest_ms; });
}

std::int64_t Contents::newest_backup_ms() const {
  std::int64_t newest_ms = 0;
  for (const auto& [id, stored] : backups) {
    if (stored.is_complete) newest_ms = stored.started_ms;
  }
  return newest_ms;
}

bool Contents::is_absent(std::uint64_t node, std::int64_t late_ms) const {
  if (writers_.contains(node) && writers_.at(node).head.time_ms() >= late_ms) return false;
  return std::ranges::any_of(writers_, [late_ms](const auto& other) {
    const backup::format::StreamHead& head = other.second.head;
    return head.time_ms() >= late_ms && !head.members_since_ms().empty() && head.members_since_ms(0) < late_ms;
  });
}

std::string Contents::expected_point() const {
  std::int64_t late_ms = 0;
  for (const auto& [node, writer] : writers_)
    late_ms = std::max(late_ms, writer.head.time_ms() - 4 * interval_ms - 1'000);
  std::string text = absl::StrCat(restorable());
  for (std::uint64_t node = 1; node <= cluster_.processes.size(); ++node) {
    if (is_absent(node, late_ms))
      text += absent_node(node, writers_.contains(node) ? writers_.at(node).head.time_ms() : 0);
  }
  for (const auto& [node, writer] : writers_) {
    const std::string& error = writer.head.watermarks().file_error();
    if (!error.empty() && writer.head.time_ms() >= late_ms) text += file_error(node, error);
  }
  for (const auto& [id, shard] : shards) {
    backup::IndexRange waiting;
    for (const StoredRange& range : shard.early_ranges) {
      if (range.last > std::max(shard.end, waiting.last)) waiting = {shard.end + 1, range.last};
    }
    if (is_broken(id)) {
      text += broken_shard(id);
    } else if (const std::int64_t time_ms = restorable(id, INT64_MAX); time_ms == 0 || time_ms < late_ms) {
      text += late_shard(id, time_ms, waiting);
    }
  }
  return text;
}

std::string describe(const backup::RecoveryPoint& point, const MemoryDestination& destination) {
  using enum backup::Holdback::Reason;
  std::string text = absl::StrCat(point.time_ms.value_or(0));
  for (const backup::Holdback& one : point.holdbacks) {
    if (one.reason == AbsentNode) {
      text += absent_node(one.node, one.time_ms);
    } else if (one.reason == UnreadableAttachment) {
      text += file_error(one.node, one.detail);
    } else if (!text.ends_with(broken_shard(one.shard))) {
      text += one.reason == NotArchived ? late_shard(one.shard, one.time_ms, one.entries) : broken_shard(one.shard);
    }
    if (one.reason != MissingObject && one.reason != DamagedObject) continue;
    const std::optional<backup::Fault> fault = destination.fault_at(one.detail);
    if (!fault || fault->is_missing != (one.reason == MissingObject)) text += " but misjudges " + one.detail;
  }
  return text;
}

}  // namespace chasqui::sim::spec::archive
