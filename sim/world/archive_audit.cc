#include "sim/world/archive_audit.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr backup::Survey::Options whole_history{
    .is_exhaustive = true, .oldest_backup = 1, .ignores_recorded_damage = true};

bool is_head(const std::string& path) {
  return path.starts_with("catalog/head-") || path.starts_with("heads/");
}

bool is_immutable(const std::string& path) {
  return !is_head(path) && path != backup::damage_path && path != "owner";
}

std::vector<backup::Fault> all_faults(const backup::Inventory& inventory) {
  std::vector<backup::Fault> faults = inventory.faults;
  for (const backup::ShardInventory& shard : inventory.shards) {
    for (const backup::ShardSnapshot& snapshot : shard.snapshots) {
      if (snapshot.fault) faults.push_back(*snapshot.fault);
    }
    for (const backup::Extent& extent : shard.extents) {
      // An index still lists the pruned bundles, whose entries are in the oldest snapshot.
      if (extent.fault && !shard.snapshots.empty() && extent.last > shard.snapshots.front().watermark.index)
        faults.push_back(*extent.fault);
    }
  }
  return faults;
}

}  // namespace

void ArchiveAudit::require(bool holds, const std::string& subject, const char* problem) const {
  if (!holds) see(RecoveryChecked{subject, problem});
}

bool ArchiveAudit::has_clock_faults() const {
  return std::ranges::any_of(plan_.items, [](const Item& item) {
    return item.kind == ItemKind::WallJump || item.kind == ItemKind::FrozenClock;
  });
}

std::map<std::uint64_t, std::int64_t> ArchiveAudit::markers(const std::string& state) const {
  const testing::MemoryDestination& destination = world_.archives.destination();
  std::map<std::uint64_t, std::int64_t> found;
  for (const std::string& name : destination.list("catalog/")) {
    backup::format::Marker marker;
    std::uint64_t id = 0;
    if (name.ends_with("." + state) && absl::SimpleAtoi(name.substr(0, name.find('.')), &id) &&
        marker.ParseFromString(destination.objects.at("catalog/" + name).content))
      found[id] = marker.time_ms();
  }
  return found;
}

void ArchiveAudit::started(std::uint32_t process, const backup::Settings& settings) {
  runs_[process] = {settings};
}

// An extent with a time promises that the archive up to it has every entry that was applied by then. Only a single
// node with a steady clock can be held to the millisecond.
void ArchiveAudit::check_dates(const backup::Operation& operation, WallTime clock) {
  if (plan_.is_cluster() || has_clock_faults()) return;
  if (std::holds_alternative<backup::ConfirmReplicas>(operation)) {
    const VirtualNode& node = *world_.nodes.of_process(0).front();
    if (!node.up()) return;
    for (const ReplicaPosition& replica : node.node->replica_positions(node.now(now())))
      applied_ms_[replica.shard.value()].emplace(replica.applied.value(), clock.ms);
  } else if (const auto* bundle = std::get_if<backup::PutBundle>(&operation)) {
    for (const auto& extent : bundle->table.extents()) {
      const auto& applied = applied_ms_[extent.shard()];
      const auto later = applied.upper_bound(extent.last());
      require(later == applied.end() || later->second > extent.time_ms(), bundle->path,
              "it lacks an entry from before its time");
    }
  }
}

// A bucket charges for each request. While the destination works, no bundle is therefore written or read twice.
void ArchiveAudit::check_operation(std::uint32_t process, backup::LaneId lane, const backup::Operation& operation,
                                   WallTime clock) {
  Run& run = runs_.at(process);
  if (const auto* prune = std::get_if<backup::PruneBackups>(&operation)) check_pruning(run, *prune, clock);
  check_dates(operation, clock);
  if (world_.archives.has_had_fault()) return;
  const auto once = [&](const std::string& work) {
    require(run.done.insert(work).second, absl::StrCat("process ", process, ", ", work, ","), "it repeats its work");
  };
  const bool is_final_layout =
      std::ranges::count(plan_.items, ItemKind::Upgrade, &Item::kind) == 0 && !plan_.is_cluster();
  if (const auto* bundle = std::get_if<backup::PutBundle>(&operation)) {
    once("writing " + bundle->path);
    for (const auto& extent : bundle->table.extents()) {
      once(absl::StrCat("archiving entry ", extent.first(), " of shard ", extent.shard(),
                        extent.is_gap() ? " as a gap" : ""));
      run.written[extent.shard()] = std::max(run.written[extent.shard()], extent.last());
    }
  } else if (const auto* snapshot = std::get_if<backup::PutSnapshot>(&operation)) {
    require(plan_.is_cluster() || !world_.archives.destination().objects.contains(
                                      backup::manifest_path(snapshot->backup, snapshot->shard)),
            "a snapshot", "the backup has it already");
  } else if (const auto* put = std::get_if<backup::PutObject>(&operation); put != nullptr && is_immutable(put->path)) {
    if (!put->path.ends_with(".verified") && !put->path.ends_with(".complete")) once("writing " + put->path);
    if (!put->path.ends_with(".started") || plan_.is_cluster() || has_clock_faults()) return;
    const auto earlier = markers("started");
    require(earlier.empty() || std::exchange(run.needs_snapshot, false) ||
                clock.ms - earlier.rbegin()->second >= run.settings.snapshot_interval.ns / millisecond,
            put->path, "the previous backup is intact and recent");
  } else if (const auto* marker = std::get_if<backup::PutHistoryMarker>(&operation)) {
    once(absl::StrCat("writing layout ", static_cast<int>(marker->layout)));
  } else if (const auto* table = std::get_if<backup::GetBundleTable>(&operation)) {
    if (lane == backup::LaneId::Archive && is_final_layout) once("reading " + table->path);
  }
}

// The newest verified backup from before the retention period stays, and no older one.
void ArchiveAudit::check_pruning(const Run& run, const backup::PruneBackups& prune, WallTime clock) const {
  if (world_.archives.last_loss() >= 0 || has_clock_faults()) return;
  const std::int64_t round_ms = world_.archives.interval() / millisecond;
  for (const auto& [id, started_ms] : markers("verified")) {
    const std::int64_t expired_ms = clock.ms - run.settings.keep_ms - started_ms;
    require(id != prune.oldest || expired_ms >= 0, "pruning", "it gives up a part of the retention period");
    require(id <= prune.oldest || expired_ms < 4 * round_ms || plan_.plan_class != PlanClass::Calm, "pruning",
            "it keeps an expired backup");
  }
}

void ArchiveAudit::check_round(std::uint32_t process, const backup::Archiver& archiver, Now clock) {
  Run& run = runs_.at(process);
  const backup::Report& report = archiver.report();
  const std::string subject = absl::StrCat("the round of process ", process);
  const bool shows_error = std::ranges::count(report.holdbacks(clock.mono), backup::Holdback::Reason::Destination,
                                              &backup::Holdback::reason) > 0;
  require(shows_error == !(report.archive_error.ok() && report.snapshot_error.ok()), subject,
          "its status contradicts its errors");
  require(!shows_error || report.failures > 0, subject, "its failure is not counted");
  run.needs_snapshot |=
      !markers("complete").empty() && std::ranges::any_of(report.point.holdbacks, &backup::Holdback::needs_snapshot);
  if (healed()) run.lag = lag_of(run, report, clock.wall);
  if (world_.archives.has_had_fault() || plan_.is_cluster()) return;

  require(report.archive_error.ok(), subject, "the destination works");
  require(report.gaps == 0 || std::ranges::count(plan_.items, ItemKind::FullDisk, &Item::kind) > 0, subject,
          "it reports a gap");

  for (const auto& [shard, index] : run.written)
    require(archiver.progress().archived.at(shard).value() == index, subject,
            "its progress is not what it has written");
  // The log keeps the entries of the last eight rounds in any case.
  if (++run.rounds % 12 != 0 || has_clock_faults()) return;
  const std::map<ShardId, RaftIndex> floors = archiver.log_floors();
  for (const auto& [shard, index] : std::exchange(run.previous, run.written))
    require(floors.at(ShardId(shard)).value() >= index, subject, "the log still keeps archived entries");
}

std::string ArchiveAudit::lag_of(const Run& run, const backup::Report& report, WallTime clock) const {
  const auto complete = markers("complete");
  const auto verified = markers("verified");
  if (verified.empty() || complete.empty()) return "has no verified backup";
  if (std::ranges::none_of(complete, [&](const auto& one) { return one.second == report.newest_backup_ms; }))
    return "reports a backup that does not exist";
  if (has_clock_faults() || plan_.knobs.unarchived != 0) return {};
  const std::int64_t due_ms =
      clock.ms - (run.settings.snapshot_interval.ns + 8 * world_.archives.interval()) / millisecond;
  if (std::min(report.newest_backup_ms, verified.rbegin()->second) < due_ms) return "has no recent verified backup";
  if (!plan_.changes() && !report.point.holdbacks.empty()) return "reports a holdback";
  if (!plan_.is_cluster() && world_.archives.destination().marker != backup::Layout::Bundles)
    return "still writes the first layout";
  return {};
}

std::string ArchiveAudit::unsettled() const {
  for (const auto& [process, report] : world_.archives.reports()) {
    const VirtualNode& node = *world_.nodes.of_process(process).front();
    if (!runs_.at(process).lag.empty() && !node.node->replica_positions(node.now(now())).empty())
      return absl::StrCat("the archiver of process ", process, " ", runs_.at(process).lag);
  }
  return {};
}

// One harmed object costs only its own content, and the survey names it.
void ArchiveAudit::check_survey(const backup::Inventory& intact, const std::string& harmed) const {
  testing::MemoryDestination& destination = world_.archives.destination();
  const bool is_missing = !destination.objects.contains(harmed);
  const std::string subject = absl::StrCat("the survey with the ", is_missing ? "missing " : "damaged ", harmed);
  const backup::Inventory found = destination.survey(whole_history);
  const std::vector<backup::Fault> faults = all_faults(found);
  for (const backup::Fault& fault : faults) {
    require(!destination.get(fault.path).ok(), subject, "it condemns an intact object");
    require(fault.path != harmed || fault.is_missing == is_missing, subject, "it confuses damage and loss");
  }
  if (harmed.starts_with("catalog/") && is_immutable(harmed)) return;  // The backup may then not count at all.
  for (std::size_t number = 0; number < std::min(intact.shards.size(), found.shards.size()); ++number) {
    const backup::ShardInventory& shard = found.shards[number];
    for (const backup::Extent& extent : intact.shards[number].extents) {
      if (!extent.is_readable() || shard.snapshots.empty() || shard.snapshots.front().fault ||
          extent.last <= shard.snapshots.front().watermark.index)
        continue;
      const auto is_same = [&](const backup::Extent& one) {
        return one.path == extent.path && one.first == extent.first && one.last == extent.last && one.is_readable();
      };
      const bool is_listed = std::ranges::any_of(shard.extents, is_same);
      require(is_listed || extent.path == harmed, subject, "it loses the entries of another object");
      require(!is_listed || extent.path != harmed || !is_missing, subject, "it counts on the missing entries");
    }
    for (const backup::ShardSnapshot& snapshot : shard.snapshots) {
      const bool is_harmed = harmed == backup::manifest_path(snapshot.backup, ShardId(number)) ||
                             (is_missing && harmed == destination.chunk_of(snapshot.backup, ShardId(number)));
      require(snapshot.fault.has_value() == is_harmed, subject, "it misjudges a snapshot");
    }
  }
  if (is_missing) world_.recovery_points.check_point(found);
}

void ArchiveAudit::check_surveys() const {
  constexpr std::uint64_t objects_harmed = 8;
  testing::MemoryDestination& destination = world_.archives.destination();
  const backup::Inventory intact = destination.survey(whole_history);
  // A writer may have stopped between its first bundle and its first head.
  for (const backup::Fault& fault : all_faults(intact))
    require(fault.is_missing && is_head(fault.path), "the survey of " + fault.path,
            "it finds a fault although nothing was lost");
  for (const backup::Backup& listed : intact.backups) {
    require(listed.is_complete == markers("complete").contains(listed.id) &&
                listed.is_verified == markers("verified").contains(listed.id),
            "the survey", "it contradicts the markers of a backup");
  }
  // Each kind of object is equally likely, however few there are of it.
  std::map<std::string, std::vector<std::string>> by_kind;
  for (const std::string& path : destination.list("")) {
    std::string kind = path;
    std::erase_if(kind, [](char c) { return c >= '0' && c <= '9'; });
    if (!path.starts_with(backup::all_files_folder)) by_kind[kind].push_back(path);
  }
  Dice dice(plan_.seed, Concern::Archives, 10);
  for (std::uint64_t left = objects_harmed; left > 0; --left) {
    const auto& paths =
        std::next(by_kind.begin(), static_cast<std::ptrdiff_t>(dice.roll(0, by_kind.size() - 1)))->second;
    const std::string& path = paths[dice.roll(0, paths.size() - 1)];
    testing::MemoryDestination::Object object = destination.objects.at(path);
    destination.objects.at(path).is_damaged = true;
    if (left % 2 == 0) destination.objects.erase(path);
    check_survey(intact, path);
    destination.objects[path] = std::move(object);
  }
}

}  // namespace chasqui::sim
