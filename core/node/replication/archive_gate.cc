#include "core/node/replication/archive_gate.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/cluster/leadership.h"
#include "core/node/replication/proposals.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

bool has_majority_without(const Shard& shard, NodeId node) {
  const std::vector<ReplicaId> voters = shard.replica.voters();
  const auto is_available = [&](ReplicaId voter) {
    return voter == shard.replica.self() || (node_of(voter) != node && shard.replica.answers(voter));
  };
  return 2 * std::ranges::count_if(voters, is_available) > std::ssize(voters);
}

}  // namespace

ArchiveGate::ArchiveGate(const NodeConfig& config, const meta::Placement& placement, const ClockGuard& clock,
                         Leadership& leadership, Shards& shards, Proposals& proposals)
    : config_(config),
      placement_(placement),
      clock_(clock),
      leadership_(leadership),
      shards_(shards),
      proposals_(proposals) {
  progress_.is_working = config.is_archived;
  progress_.data = config.data;
  leadership_.set_data_in_doubt(config.data != DataState::Trusted);
}

// Otherwise a shard that changes its leader just before each round would never be confirmed.
void ArchiveGate::leads(const Shard& shard, Outputs& out) const {
  if (progress_.is_working && !shards_.is_of_map(shard.id)) out.emplace_back(ArchiveWanted{shard.id});
}

// One round of heartbeats confirms a leader, without a write to the log.
void ArchiveGate::request_confirmations(Now now, Outputs& out) {
  for (Shard* shard : shards_.held()) {
    if (!shard->led()) continue;
    shard->leading->confirmation.reset();
    shard->leading->confirmation_wanted = now;
    shards_.touch(shard->id);
    shard->replica.wake(now);
    replica::Outputs outputs;
    shard->replica.tick(now, outputs);
    proposals_.take(*shard, outputs, out);
  }
}

// A leader responds only to what it has applied, and no newer leader existed at the time of the request.
void ArchiveGate::confirm(Now now, Shard& shard) const {
  Leading& leading = *shard.leading;
  if (!leading.confirmation_wanted || !leadership_.may_propose(shard)) return;
  if (!shard.replica.was_leader_at(leading.confirmation_wanted->mono)) return;
  const WallTime time = std::min(std::exchange(leading.confirmation_wanted, std::nullopt)->wall, now.wall);
  const bool is_clock_behind = time.ms + clock_off_ms_max < clock_.record(now).trusted_ms;
  leading.confirmation = Confirmation{shard.machine.applied_index(), time, is_clock_behind};
}

std::vector<ReplicaPosition> ArchiveGate::positions(Now now) const {
  std::vector<ReplicaPosition> positions;
  for (const Shard* shard : shards_.held()) {
    if (shards_.is_of_map(shard->id) || !shard->machine.applied_index() || shard->has_stopped) continue;
    if (shards_.is_unfounded(*shard)) continue;  // it would name the wrong history
    ReplicaPosition& position = positions.emplace_back();
    position.node = config_.node;
    position.shard = shard->id;
    position.applied = shard->machine.applied_index();
    position.committed = std::max(shard->replica.commit_index(), position.applied);
    position.applied_bytes = shard->applied_bytes;
    position.log_time = shard->machine.log_time();
    position.epoch = HistoryEpoch(shard->machine.numbers().history_epoch());
    position.level = shard->machine.level();
    position.leads = shard->led();
    position.hears_leader = shard->replica.hears_leader(now) && !shard->replica.installing();
    if (shard->led()) position.confirmation = shard->leading->confirmation;
  }
  return positions;
}

bool ArchiveGate::is_archived(ShardId shard, RaftIndex index) const {
  return shard.value() < progress_.archived.size() && index <= progress_.archived[shard.value()];
}

void ArchiveGate::set_progress(Now now, ArchiveProgress progress) {
  for (const Shard* shard : shards_.held()) {
    if (shard->led() && !may_propose(*shard)) shards_.touch(shard->id);
  }
  const bool has_new_state = progress.data != progress_.data;
  progress_ = std::move(progress);
  leadership_.set_data_in_doubt(progress_.data != DataState::Trusted);
  if (has_new_state) leadership_.tell_clock(now);  // or its peers take a ready node for unfit until the next heartbeat
  std::erase_if(waits_, [this](const auto& wait) { return is_archived(wait.first, wait.second.index); });
}

// The second condition covers a new leader until the next round has compared its log.
bool ArchiveGate::may_propose(const Shard& shard) const {
  if (progress_.data != DataState::Trusted) return false;
  return !progress_.is_binding || !is_archived(shard.id, shard.replica.last_index().next());
}

bool ArchiveGate::delays(Now now, const Shard& shard, NodeId puller, RaftIndex index, Outputs& out) {
  if (!progress_.is_working || shards_.is_of_map(shard.id) || is_archived(shard.id, index)) return false;
  // The archive begins only after a cell's founding, which waits for this replica. The other replicas keep their logs.
  if (const state::Cell* cell = placement_.cells().find(shard.id); cell != nullptr && cell->is_founding()) return false;
  out.emplace_back(ArchiveWanted{shard.id});
  const Wait& wait = waits_.try_emplace(shard.id, Wait{index, now.mono + wait_max}).first->second;
  if (wait.until <= now.mono || (shard.led() && !has_majority_without(shard, puller))) {
    CHASQUI_MARK("snapshot_passes_archive");
    return false;
  }
  CHASQUI_MARK("snapshot_waits_for_archive");
  return true;
}

void ArchiveGate::check_invariants() const {
  for (const auto& [shard, wait] : waits_) {
    CHASQUI_ASSERT(!shards_.is_of_map(shard), "the shard of the cluster map is not archived");
    CHASQUI_ASSERT(!is_archived(shard, wait.index), "a wait ends when the archive has caught up");
  }
  for (const Shard* shard : shards_.held()) {
    if (!shard->led() || !shard->leading->confirmation) continue;
    CHASQUI_ASSERT(!shard->leading->confirmation_wanted, "a confirmation is newer than the last request");
    CHASQUI_ASSERT(shard->leading->confirmation->index <= shard->machine.applied_index(), "it names an applied entry");
  }
}

}  // namespace chasqui
