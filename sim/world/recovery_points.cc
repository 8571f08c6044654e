#include "sim/world/recovery_points.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/shard/apply.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr Time between_restores = 20 * second;
constexpr std::size_t earlier_points_checked = 5;

bool has_hidden_damage(const testing::MemoryDestination& destination) {
  return std::ranges::any_of(destination.objects, [](const auto& object) { return object.second.is_damaged; });
}

std::string describe_snapshots(const backup::ShardInventory& archive, WallTime now) {
  std::string text;
  for (const backup::ShardSnapshot& one : archive.snapshots) {
    absl::StrAppend(&text, " [backup ", one.backup, " of ", one.started_ms - wall_at_start_ms, " ms, log time ",
                    one.log_time_ms - wall_at_start_ms, ", complete until ",
                    backup::complete_until(archive, one, now) - wall_at_start_ms, one.fault ? ", faulty]" : "]");
  }
  return text;
}

}  // namespace

void RecoveryPoints::observe_clock(const VirtualNode& node) {
  if (!world_.archives.is_on()) return;
  const std::int64_t shown_s = node.now(now()).wall.ms / 1'000;
  if (first_shown_.empty() || shown_s > first_shown_.rbegin()->first) first_shown_[shown_s] = now();
}

backup::Inventory RecoveryPoints::survey() const {
  return world_.archives.destination().survey({.is_exhaustive = true, .oldest_backup = 1});
}

void RecoveryPoints::sample() {
  if (!world_.archives.is_on() || now() < next_sample_) return;
  next_sample_ = now() + second;
  for (const auto& [process, report] : world_.archives.reports()) {
    if (report->point.time_ms) reported_.emplace(*report->point.time_ms, now());
  }
  if (now() < next_restore_) return;
  next_restore_ = now() + static_cast<Time>(below(noise(Concern::Archives, 6, static_cast<std::uint64_t>(now())),
                                                  2 * between_restores));
  // No listing shows damage. A verification would find it, and record it for the nodes too.
  if (has_hidden_damage(world_.archives.destination())) return;
  const backup::Inventory inventory = survey();
  if (const auto time_ms = backup::recovery_point(inventory, true_time()).time_ms)
    restore(inventory, *time_ms, "a command");
}

// Once all has healed, the nodes close every hole by themselves, and the recovery point follows their clocks.
std::string RecoveryPoints::unsettled() const {
  std::int64_t slowest_ms = INT64_MAX;
  for (const auto& node : world_.nodes) {
    if (node->up()) slowest_ms = std::min(slowest_ms, node->now(now()).wall.ms);
  }
  const std::int64_t lag_ms_max = 3'000 + backup::intervals_until_late * world_.archives.interval() / millisecond;
  for (const auto& [process, report] : world_.archives.reports()) {
    const VirtualNode& node = *world_.nodes.of_process(process).front();
    if (node.node->replica_positions(node.now(now())).empty()) continue;
    const std::vector<backup::Holdback> holdbacks = report->holdbacks(node.now(now()).mono);
    const auto lasting = std::ranges::find_if(holdbacks, [](const backup::Holdback& one) {
      return one.needs_snapshot() || one.reason == backup::Holdback::Reason::Destination ||
             one.reason == backup::Holdback::Reason::UnreadableAttachment;
    });
    // Without a leader that takes part, a shard's point advances only with its entries.
    const bool is_late = plan_.knobs.unarchived == 0 && report->point.time_ms.value_or(0) < slowest_ms - lag_ms_max;
    if (lasting == holdbacks.end() && !is_late) continue;
    if (lasting == holdbacks.end()) return absl::StrCat("the recovery point of process ", process, " is late");
    return absl::StrCat("the recovery point of process ", process, " is held back by reason ",
                        static_cast<int>(lasting->reason), " in shard ", lasting->shard.value(), " ", lasting->detail);
  }
  return world_.verifications.unsettled();
}

void RecoveryPoints::check_text(const std::vector<ReplicaPosition>& replicas) const {
  backup::Inventory inventory = survey();
  if (world_.archives.last_loss() >= 0 || inventory.layout != backup::Layout::Bundles) return;
  for (const ReplicaPosition& replica : replicas) {
    if (!replica.confirmation || replica.shard.value() >= inventory.shards.size()) continue;
    backup::ShardInventory& archive = inventory.shards[replica.shard.value()];
    const ReplicaImage* log = world_.nodes[replica.node.value() - 1]->log.durable(replica.shard);
    if (archive.snapshots.empty() || log == nullptr) continue;
    // The leader can only supply the entries that its log has.
    const std::uint64_t reach = archive.reach(archive.base());
    if (log->first_index.value() > reach + 1) continue;
    archive.include_early_extents();
    const std::uint64_t restored = reach + world_.archives.destination().entries_after(archive, reach).size();
    RecoveryChecked checked{
        .subject = absl::StrCat("the restore of shard ", replica.shard.value(), " during an outage of the bucket")};
    if (restored < replica.confirmation->index.value())
      checked.problem = absl::StrCat("it ends at entry ", restored, " of ", replica.confirmation->index.value());
    see(std::move(checked));
  }
}

void RecoveryPoints::check_at_the_end() {
  if (!world_.archives.is_on() || course_.judge().has_violations()) return;
  testing::MemoryDestination& destination = world_.archives.destination();
  // Damage that the nodes have not replaced by now is in objects that their recovery point does not need.
  std::erase_if(destination.objects, [](const auto& object) { return object.second.is_damaged; });
  const backup::Inventory inventory = survey();
  std::set<std::int64_t> points;
  for (const auto& [process, report] : world_.archives.reports()) {
    if (report->point.time_ms && report->archive_error.ok()) points.insert(*report->point.time_ms);
  }
  for (const std::int64_t time_ms : points) restore(inventory, time_ms, "a node");
  if (world_.archives.last_loss() >= 0 || inventory.backups.empty()) return;

  // Pruning gives up the times before the oldest backup that it keeps.
  const std::int64_t oldest_ms = inventory.backups.front().id == 1 ? 0 : inventory.backups.front().started_ms;
  std::vector<std::int64_t> earlier;
  for (const auto& [time_ms, reported_at] : reported_) {
    if (time_ms >= oldest_ms) earlier.push_back(time_ms);
  }
  for (std::size_t i = 0; i < earlier_points_checked && !earlier.empty(); ++i)
    restore(inventory, earlier[below(noise(Concern::Archives, 7, i), earlier.size())], "a node, earlier,");
  check_for_gaps(inventory);
}

// A replica may install a snapshot before the archive has reached it only if chat would otherwise wait.
void RecoveryPoints::check_for_gaps(const backup::Inventory& inventory) const {
  const bool has_lost_logs = std::ranges::any_of(
      plan_.items, [](const Item& item) { return item.kind == ItemKind::Wipe || item.kind == ItemKind::FullDisk; });
  const auto marks = world_.rare_branches.reached();  // empty in a build without coverage points
  const bool is_excused = world_.archives.has_had_fault() || plan_.knobs.unarchived != 0 || has_lost_logs ||
                          marks.empty() || marks.contains("snapshot_passes_archive");
  if (is_excused) return;
  for (std::size_t number = 0; number < inventory.shards.size(); ++number) {
    const backup::ShardInventory& shard = inventory.shards[number];
    if (shard.snapshots.empty()) continue;
    const auto holes = shard.missing_in(shard.snapshots.front().watermark.index, shard.archive_end());
    RecoveryChecked checked{.subject = absl::StrCat("the archive of shard ", number)};
    if (!holes.empty())
      checked.problem = absl::StrCat("it lacks the entries ", holes.front().first, " to ", holes.front().last);
    see(std::move(checked));
  }
}

void RecoveryPoints::restore(const backup::Inventory& inventory, std::int64_t time_ms, const char* reported_by) const {
  SimStore store;
  RecoveryChecked checked{.subject = absl::StrCat("the restore to ", time_ms - wall_at_start_ms, " ms, which ",
                                                  reported_by, " reported as the recovery point")};
  checked.shards = {plan_.shards};
  checked.restored = &store;
  // Whatever the clocks did, nothing was accepted at this time by any of them before one had shown it.
  const auto shown = first_shown_.lower_bound(time_ms / 1'000);
  checked.accepted_before = shown == first_shown_.end() ? now() : shown->second;
  if (inventory.shards.size() < plan_.shards) checked.problem = "the destination has no backup";
  for (const ShardId shard : inventory.shard_ids()) {
    backup::ShardInventory archive = inventory.shards[shard.value()];
    archive.include_early_extents();
    if (checked.problem.empty()) checked.problem = restore_shard(archive, shard, time_ms, store);
  }
  see(std::move(checked));
}

// Returns what keeps the shard from being restored.
std::string RecoveryPoints::restore_shard(const backup::ShardInventory& archive, ShardId shard, std::int64_t time_ms,
                                          SimStore& store) const {
  const testing::MemoryDestination& destination = world_.archives.destination();
  const backup::ShardSnapshot* snapshot = backup::choose_snapshot(archive, time_ms, UINT64_MAX, true_time());
  while (snapshot != nullptr && !snapshot->is_empty &&
         !destination.get(destination.chunk_of(snapshot->backup, shard)).ok())
    snapshot = backup::choose_snapshot(archive, time_ms, snapshot->backup, true_time());
  backup::format::Chunk chunk;
  if (snapshot == nullptr ||
      (!snapshot->is_empty &&
       !chunk.ParseFromString(destination.objects.at(destination.chunk_of(snapshot->backup, shard)).content)))
    return absl::StrCat("shard ", shard.value(), " has no snapshot among", describe_snapshots(archive, true_time()));
  std::vector<Row> rows;
  for (int i = 0; i < chunk.keys_size(); ++i) rows.push_back({chunk.keys(i), chunk.values(i)});
  store.ingest(keys::shard_begin(shard), keys::shard_end(shard), rows);

  const auto entries = destination.entries_after(archive, snapshot->watermark.index);
  backup::RestoreCut cut(archive, time_ms);
  RaftIndex index(snapshot->watermark.index);
  for (const auto& entry : entries) cut.add(index = index.next(), entry);
  const RaftIndex last = std::min(cut.last(), backup::replay_limit(archive, *snapshot, time_ms, true_time()));
  shard::Machine machine(shard, {plan_.shards}, store);
  for (const auto& entry : entries) {
    if (machine.applied_index() >= last) break;
    (void)machine.apply(machine.applied_index().next(), RaftTerm(entry.term()), entry.has_command(), entry.command());
  }
  WriteBatch batch;
  machine.write_out(batch, 0);
  store.write(batch);

  for (const Row& row : store.read({keys::blob_begin(shard), keys::blob_end(shard), UINT64_MAX, UINT64_MAX}).rows) {
    if (const auto fault = destination.read(backup::ReadFile{backup::FileRef::of(row).value()}).fault)
      return "the destination lacks the attachment " + fault->path;
  }
  return {};
}

}  // namespace chasqui::sim
