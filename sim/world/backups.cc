#include "sim/world/backups.h"

#include <algorithm>
#include <utility>

#include "core/restore/recovery.h"
#include "core/restore/restore.h"
#include "core/shard/state_verifier.h"
#include "core/testing/restoring_nodes.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

restore::State restorable(SimStore& store, const wire::Cells& cells) {
  return {store, [&store](const RangeRead& range) { return store.read(range); }, cells.first_count(), cells};
}

// Fills `restored`, or returns a violation of the protocol.
std::string restore_in_parallel(const testing::restoring::Backup& backup, std::uint64_t choice, SimStore& restored) {
  constexpr std::uint64_t faults = 4;
  testing::restoring::RestoringNodes nodes(backup, 1 + choice / 8 % 4, choice, faults);
  if (std::string violation = nodes.run(); !violation.empty()) return violation;
  WriteBatch batch;
  for (const auto& [key, value] : nodes.restored()) batch.put(key, value);
  restored.write(batch);
  return "";
}

}  // namespace

std::vector<Row> verified_rows(const SimStore& store, ShardId shard) {
  std::vector<Row> rows;
  shard::StateVerifier verifier;
  const std::string local = keys::ingested(shard);
  const auto end = store.all().lower_bound(keys::shard_end(shard));
  for (auto row = store.all().lower_bound(keys::shard_begin(shard)); row != end; ++row) {
    if (row->first == local) continue;
    verifier.add(row->first, row->second);
    rows.push_back({row->first, row->second});
  }
  if (!shard::is_complete_copy(verifier.finish())) rows.clear();
  return rows;
}

bool Backups::is_backed_up(const VirtualNode& node) const {
  constexpr std::uint32_t shards_max = 256;  // larger runs measure scale
  return plan_.shards <= shards_max && node.up() && (plan_.is_cluster() || node.index == 0);
}

void Backups::sample(const VirtualNode& node) {
  if (now() < next_sample_ || healed() || !is_backed_up(node)) return;
  next_sample_ = now() + second / 2;
  for (const ShardId shard : world_.operators.cells().founded().shards()) {
    const ReplicaImage* log = node.log.durable(shard);
    if (log == nullptr || !node.store.get(keys::numbers(shard))) continue;
    Capture& capture = captures_[shard];
    ++capture.candidates;  // reservoir sampling
    if (noise(Concern::Backups, shard.value(), capture.candidates) % capture.candidates != 0) continue;
    if (std::vector<Row> rows = verified_rows(node.store, shard); !rows.empty())
      capture = {capture.candidates, std::move(rows), *log};
  }
}

void Backups::load_latest(SimStore& latest) const {
  for (const auto& node : world_.nodes) {
    if (!is_backed_up(*node)) continue;
    for (const auto& [shard, applied] : node->applied()) {
      if (!captures_.contains(shard) || applied < model().applied({0, shard}) || latest.get(keys::numbers(shard)))
        continue;
      latest.ingest(keys::shard_begin(shard), keys::shard_end(shard), verified_rows(node->store, shard));
    }
  }
}

void Backups::restore() const {
  if (captures_.empty() || course_.judge().has_violations()) return;
  const wire::Cells cells = world_.operators.cells().founded();
  const std::uint64_t choice = noise(Concern::Backups, 0, 0);
  const bool recovers = choice % 2 == 0;
  const bool skips_deletions = choice % 8 == 1;
  std::map<ShardId, RaftIndex> contained;  // without the tails of the logs, which may not be committed
  const auto note_position = [&](const SimStore& store, ShardId shard) {
    state::Shard numbers;
    if (numbers.ParseFromString(store.get(keys::numbers(shard)).value_or("")))
      contained[shard] = std::max(contained[shard], RaftIndex(numbers.applied_index()));
  };
  SimStore captured;
  for (const auto& [shard, capture] : captures_) {
    captured.ingest(keys::shard_begin(shard), keys::shard_end(shard), capture.rows);
    note_position(captured, shard);
    if (recovers && !capture.rows.empty()) restore::apply_log_tail(restorable(captured, cells), capture.log);
  }
  SimStore latest;
  if (!recovers) load_latest(latest);
  for (const auto& [shard, capture] : captures_) note_position(latest, shard);
  testing::restoring::Backup backup{cells};
  backup.captured.set_rows({captured.all().begin(), captured.all().end()});
  backup.latest.set_rows({latest.all().begin(), latest.all().end()});
  backup.plan.skips_deletions = skips_deletions;
  backup.plan.audit_entry = restore::restore_entry("backup.restore", {wall_at_start_ms + now() / millisecond}, "");
  SimStore restored;
  const std::vector<ShardId> shards = cells.shards();
  BackupRestored fact{{plan_.shards}, &captured,       &latest,
                      &restored,      skips_deletions, {shards.begin() + plan_.shards, shards.end()}};
  fact.protocol_violation = restore_in_parallel(backup, choice, restored);
  see(fact);
  if (!fact.protocol_violation.empty()) return;
  const auto has_rows = [](const auto& capture) { return !capture.second.rows.empty(); };
  if (std::cmp_equal(std::ranges::count_if(captures_, has_rows), shards.size()))
    world_.continuation.run_on(restored, contained);
}

}  // namespace chasqui::sim
