#include "core/node/replication/state_transfer.h"

#include <algorithm>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/node/replication/archive_gate.h"
#include "core/node/replication/proposals.h"
#include "core/node/replication/rows.h"
#include "core/node/shards.h"
#include "core/replica/ingested_row.h"

namespace chasqui {
namespace {

constexpr Duration follower_released_for = seconds(5);  // enough for an election, and for another if votes are split

}  // namespace

StateTransfer::StateTransfer(const Limits& limits, const Pressure& pressure, Store& store, Random& random,
                             Shards& shards, Rows& rows, Proposals& proposals, ArchiveGate& archive, Arrived arrived)
    : limits_(limits),
      pressure_(pressure),
      store_(store),
      random_(random),
      shards_(shards),
      rows_(rows),
      proposals_(proposals),
      archive_(archive),
      arrived_(std::move(arrived)),
      source_(limits),
      sink_(limits, [this](Now now, NodeId source, const peer::SnapshotChunk& chunk) {
        progress_.add(now.mono, source, chunk);
        return verify(chunk);
      }) {}

// A copy is installed only if its rows prove that it is complete. The replica can vote, and the replica that it
// replaces is erased, only after the installation.
bool StateTransfer::verify(const peer::SnapshotChunk& chunk) {
  const ShardId id(chunk.shard());
  if (chunk.part() == 0) verifiers_.erase(id);
  shard::StateVerifier& verifier = verifiers_[id];
  for (const auto& row : chunk.rows()) verifier.add(row.key(), row.value());
  return !chunk.last() || shard::is_complete_copy(verifiers_.extract(id).mapped().finish());
}

void StateTransfer::frame(Now now, NodeId from, peer::PeerFrame& frame, Outputs& out) {
  if (frame.has_snapshot_pull()) {
    const peer::SnapshotPull& pull = frame.snapshot_pull();
    Shard* shard = shards_.find(ShardId(pull.shard()));
    // While the puller hears this leader, it votes for no replica that could serve it.
    if (shard != nullptr && shard->is_damaged && shard->replica.leader() == shard->replica.self())
      shard->released_followers[from] = now.mono + follower_released_for;
    if (shard == nullptr || shard->is_damaged || shard->replica.installing())
      return replica::SnapshotSource::send_elsewhere(from, pull, out);
    rows_.write(*shard);
    const bool must_wait =
        pull.part() == 0 && !pull.done() && archive_.delays(now, *shard, from, RaftIndex(pull.index()), out);
    // A source that has applied nothing responds with BUSY, and the puller tries again.
    source_.pull(now, from, pull, must_wait ? RaftIndex() : shard->machine.applied_index(), last_stream_, out);
  } else if (frame.has_snapshot_chunk()) {
    sink_.chunk(now, from, *frame.mutable_snapshot_chunk(), random_, last_stream_, out);
  } else if (frame.has_snapshot_refusal()) {
    sink_.refused(now, from, frame.snapshot_refusal(), random_, last_stream_, out);
  }
}

// While a replica installs it neither votes nor stands. One that would only wait for its turn, or for room on its disk,
// does better without.
bool StateTransfer::may_begin(const Shard& shard) const {
  if (shard.replica.installing()) return true;
  return sink_.size() < limits_.streams_in_max && pressure_.disk != Pressure::Disk::NoWrites;
}

void StateTransfer::begin(Now now, Shard& shard, const replica::Install& install, Outputs& out) {
  rows_.write(shard);  // nothing that is written later may end up in the state that comes
  source_.lose(shard.id, out);
  sink_.install(now, shard.id, node_of(install.from), install.snapshot, random_, last_stream_, out);
}

void StateTransfer::move(Now now, Outputs& out) {
  if (source_.next_deadline() <= now.mono) source_.tick(now, out);
  if (sink_.empty()) return;
  if (pressure_.disk == Pressure::Disk::NoWrites) sink_.give_up_pulling(out);
  if (sink_.next_deadline() <= now.mono) sink_.tick(now, random_, last_stream_, out);
  for (const ShardId id : sink_.staged()) {
    if (shards_.at(id).replica.can_ingest()) sink_.ingest(id, out);
  }
  for (const ShardId id : sink_.given_up()) {
    Shard& shard = shards_.at(id);
    if (!shard.replica.can_ingest()) continue;
    sink_.drop(id);
    verifiers_.erase(id);
    replica::Outputs outputs;
    shard.replica.give_up_install(now, shard.machine.applied_index(), origin_of(id), outputs);
    proposals_.take(shard, outputs, out);
    shards_.touch(id);
  }
}

void StateTransfer::ingested(Now now, StreamIngested& in, Outputs& out) {
  const auto done = sink_.ingested(in, out);
  if (!done) return;
  Shard& shard = shards_.at(done->shard);
  CHASQUI_ASSERT(!rows_.is_ahead(shard.id), "nothing is applied while a state is on its way");
  // An earlier copy may have been ahead of this one. Its flushes say nothing about the entries that are applied again.
  if (done->ingested.applied < shard.machine.applied_index()) {
    shard.flushed = std::min(shard.flushed, done->ingested.applied);
    shard.doubts_next_flush = true;
  }
  shard.machine.reload();
  CHASQUI_ASSERT(shard.machine.applied_index() == done->ingested.applied, "what was ingested is what is read");
  replica::Outputs outputs;
  shard.replica.ingested(now, done->ingested.applied, outputs);
  proposals_.take(shard, outputs, out);
  arrived_(shard, out);
  shards_.touch(shard.id);
}

std::optional<Ingested> StateTransfer::origin_of(ShardId shard) const {
  const auto bytes = store_.get(keys::ingested(shard));
  if (!bytes) return std::nullopt;
  auto ingested = replica::parse_ingested(*bytes);
  CHASQUI_ASSERT(ingested.has_value(), "a row of the store is one that this node wrote");
  return ingested;
}

std::vector<ShardCopy> StateTransfer::copies(Now now) const {
  std::vector<ShardCopy> copies;
  if (sink_.empty()) return copies;
  for (const Shard* shard : shards_.held()) {
    if (sink_.brings(shard->id)) copies.push_back(progress_.of(now.mono, shard->id));
  }
  return copies;
}

void StateTransfer::forget_finished_copies(Now now) {
  progress_.forget_if([&](ShardId id) {
    const Shard* shard = shards_.find(id);
    return shard == nullptr || !shard->is_behind(now);
  });
}

void StateTransfer::check_invariants() const {
  source_.check_invariants();
  sink_.check_invariants();
  if (sink_.empty()) return;
  for (const Shard* shard : shards_.held()) {
    if (!sink_.brings(shard->id)) continue;
    CHASQUI_ASSERT(shard->replica.installing(), "a state comes for a replica that waits for it");
    CHASQUI_ASSERT(!shard->led(), "which leads nothing");
    CHASQUI_ASSERT(!rows_.is_ahead(shard->id), "and changes nothing meanwhile");
  }
}

}  // namespace chasqui
