#include "core/node/cluster/holdings.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/cluster/node_stores.h"
#include "core/node/replication/proposals.h"
#include "core/node/replication/state_transfer.h"
#include "core/node/shards.h"
#include "core/replica/image.h"
#include "core/replica/ingested_row.h"

namespace chasqui {
namespace {

constexpr std::size_t erased_at_once = 2;  // each flushes the store twice

}  // namespace

Holdings::Holdings(const NodeConfig& config, const meta::Placement& placement, const NodeStores& stores, Store& store,
                   Random& random, Shards& shards, Proposals& proposals, StateTransfer& state_transfer, Owner owner)
    : config_(config),
      placement_(placement),
      stores_(stores),
      store_(store),
      random_(random),
      shards_(shards),
      proposals_(proposals),
      state_transfer_(state_transfer),
      owner_(std::move(owner)) {}

void Holdings::open(std::vector<ReplicaImage> log) {
  std::map<ShardId, ReplicaImage> images;
  for (ReplicaImage& image : log) {
    const bool is_unlisted = cell_of(image.shard, config_.shards) && !placement_.cells().contains(image.shard);
    (is_unlisted ? unlisted_ : images)[image.shard] = std::move(image);
  }
  for (const ShardId id : placement_.raft_groups()) {
    const auto image = images.find(id);
    open_replica(id, image == images.end() ? ReplicaImage() : std::move(image->second));
  }
}

bool Holdings::open_replica(ShardId id, ReplicaImage image) {
  const bool is_placed = placement_.holds(config_.node, id);
  if (replica::is_empty(image) ? !is_placed || is_of_lost_store(id) : !is_placed && !placement_.is_mapped())
    return false;
  const bool stays = is_placed && !is_being_erased(id) && !is_from_before_rescue(image);
  make(id, stays ? std::move(image) : ReplicaImage());
  if (stays) {
    shards_.hold(id);
  } else {
    erased_[id].step = Step::Waits;
  }
  return stays;
}

// A founder has had a log since before any map named processes, or since its new cell's shard stopped founding. Begun
// again under its name, the replica would vote by entry 1, and lead at once where that names no other.
bool Holdings::is_of_lost_store(ShardId id) const {
  if (!placement_.is_mapped() || placement_.is_founding(id)) return false;
  const std::uint64_t founded = shards_.is_of_map(id) ? 0 : placement_.founded(id);
  return since_of(stores_.replica_of(id, config_.node)) == founded;
}

bool Holdings::is_from_before_rescue(const ReplicaImage& image) const {
  if (!shards_.is_of_map(image.shard) || replica::is_empty(image)) return false;
  return since_of(ReplicaId(replica::last_configuration(image).servers(0).replica())) < placement_.map_founded();
}

bool Holdings::is_from_before_rescue(const Shard& shard) const {
  return shards_.is_of_map(shard.id) && since_of(shard.replica.self()) < placement_.map_founded();
}

bool Holdings::is_being_erased(ShardId id) const {
  const auto origin = state_transfer_.origin_of(id);
  return origin && origin->descriptor.index == replica::erasing_index;
}

replica::Replica Holdings::replica_of(ShardId id, ReplicaImage image, RaftIndex applied) {
  replica::Config config;
  config.shard = id;
  config.self = stores_.replica_of(id, config_.node);
  if (!config.self) config.self = replica_at(config_.node, 0);  // it is not started
  const std::uint64_t founded = placement_.founded(id);
  for (const NodeId node : placement_.first_replicas_of(id)) config.voters.push_back(replica_at(node, founded));
  if (shards_.is_of_map(id)) config.first_term = RaftTerm(founded);
  config.limits = &config_.limits;
  config.may_quiesce = config_.level >= levels::quiescence;
  config.reads_log = true;
  config.seed = random_.seed();
  return {config, std::move(image), applied, state_transfer_.origin_of(id)};
}

Shard& Holdings::make(ShardId id, ReplicaImage image) {
  shard::Machine machine(id, config_.shards, store_, config_.level);
  replica::Replica replica = replica_of(id, std::move(image), machine.applied_index());
  shards_.add(std::make_unique<Shard>(id, std::move(replica), std::move(machine)));
  return shards_.at(id);
}

void Holdings::follow_map(Now now, Outputs& out) {
  if (!placement_.is_mapped()) return;
  const std::span<const ShardId> placed = placement_.shards_at(config_.node);
  for (const ShardId id : placement_.raft_groups()) {
    if (auto unlisted = unlisted_.extract(id); unlisted && open_replica(id, std::move(unlisted.mapped())))
      owner_.made(shards_.at(id), now, out);
    const bool is_placed = std::ranges::binary_search(placed, id);
    if (erased_.contains(id)) continue;
    if (const Shard* shard = shards_.find(id)) {
      if (!is_placed || is_from_before_rescue(*shard)) erased_[id].step = Step::Runs;
      continue;
    }
    if (!is_placed || is_of_lost_store(id)) continue;
    if (!shards_.was_made(id)) make(id, {});
    if (is_being_erased(id)) {
      erased_[id].step = Step::Waits;  // an earlier life of this node ended before the last step
    } else {
      make_anew(now, id, out);
    }
  }
}

void Holdings::make_anew(Now now, ShardId id, Outputs& out) {
  Shard& shard = shards_.at(id);
  CHASQUI_ASSERT(!shard.machine.applied_index() && !shard.led(), "a new replica begins with nothing");
  CHASQUI_MARK("replica_comes_here");
  shard.replica = replica_of(id, {}, RaftIndex());
  shard.has_stopped = shard.is_damaged = false;
  shard.flushed = shard.trimmed = shard.files_asked_at = RaftIndex();
  shard.appends_synced = 0;
  shards_.hold(id);
  out.push_back(Note{NoteKind::ReplicaMade, id, {}, 0, 0});
  owner_.made(shard, now, out);
}

void Holdings::move(Outputs& out) {
  auto under_way = static_cast<std::size_t>(
      std::ranges::count_if(erased_, [](const auto& one) { return one.second.step > Step::Waits; }));
  for (auto& [id, erased] : erased_) {
    const bool has_turn = erased.step == Step::Waits && under_way < erased_at_once;
    if (has_turn) ++under_way;
    advance(shards_.at(id), erased, has_turn, out);
  }
}

void Holdings::advance(Shard& shard, Erased& erased, bool has_turn, Outputs& out) {
  switch (erased.step) {
    case Step::Runs:
      if (shard.replica.installing()) return;  // that ends, one way or the other
      shard.has_stopped = true;                // and that is nothing to note
      proposals_.stop(shard, absl::NotFoundError("the shard has moved to another node"), out);
      erased.step = Step::Stopped;
      return;
    case Step::Stopped:
      if (shard.led() || shard.timer != MonoTime::never()) return;  // it has not had its turn yet
      owner_.goes(shard, out);
      shards_.let_go(shard.id);
      erased.step = Step::Waits;
      return;
    case Step::Waits:
      if (!has_turn) return;
      erased.step = Step::StateGoes;
      return replace_state(shard.id, {{keys::ingested(shard.id), replica::erasing_row()}}, erased, out);
    case Step::LogGoes:
      if (!proposals_.is_synced(erased.append)) return;
      CHASQUI_MARK("log_erased");
      erased.step = Step::RowGoes;
      return replace_state(shard.id, {}, erased, out);
    case Step::StateGoes:
    case Step::RowGoes: return;  // ingested() goes on
  }
}

void Holdings::replace_state(ShardId id, std::vector<Row> rows, Erased& erased, Outputs& out) {
  erased.stream = state_transfer_.next_stream();
  out.push_back(StreamIngest{erased.stream, keys::shard_begin(id), keys::shard_end(id), std::move(rows)});
}

bool Holdings::ingested(Now now, StreamId stream, Outputs& out) {
  const auto found = std::ranges::find_if(erased_, [stream](const auto& one) {
    return one.second.stream == stream && (one.second.step == Step::StateGoes || one.second.step == Step::RowGoes);
  });
  if (found == erased_.end()) return false;
  out.push_back(StreamClose{stream});
  Shard& shard = shards_.at(found->first);
  if (found->second.step == Step::StateGoes) {
    CHASQUI_MARK("state_erased");
    shard.machine.reload();
    replica::Outputs outputs;
    outputs.appends.emplace_back().erase = true;
    proposals_.take(shard, outputs, out);
    found->second = {Step::LogGoes, {}, proposals_.last_append()};
    return true;
  }
  erased_.erase(found);
  shard.replica = replica_of(shard.id, {}, RaftIndex());  // the last one's log is in memory too
  shard.doubts_next_flush = true;
  out.push_back(Note{NoteKind::ReplicaErased, shard.id, {}, 0, 0});
  if (placement_.holds(config_.node, shard.id)) make_anew(now, shard.id, out);
  return true;
}

void Holdings::check_invariants() const {
  for (const ShardId id : placement_.shards_at(config_.node)) {
    CHASQUI_ASSERT(shards_.find(id) != nullptr || erased_.contains(id) || is_of_lost_store(id),
                   "a shard that the map places here has a replica, once its predecessor is erased");
  }
  for (const Shard* shard : shards_.held()) {
    CHASQUI_ASSERT(placement_.holds(config_.node, shard->id) || erased_.contains(shard->id),
                   "a replica that the map has moved away is being erased");
  }
  std::size_t under_way = 0;
  for (const auto& [id, erased] : erased_) {
    const Shard& shard = shards_.at(id);
    CHASQUI_ASSERT(shard.is_held == (erased.step < Step::Waits), "a replica is let go before its data is erased");
    CHASQUI_ASSERT(erased.step != Step::Stopped || shard.has_stopped, "it stops before it is let go");
    CHASQUI_ASSERT(erased.step < Step::Waits || (!shard.led() && shard.timer == MonoTime::never()),
                   "nothing is due for a replica that was let go");
    CHASQUI_ASSERT(erased.step < Step::LogGoes || !shard.machine.applied_index(), "its state is erased before its log");
    under_way += erased.step > Step::Waits ? 1 : 0;
  }
  CHASQUI_ASSERT(under_way <= erased_at_once, "only a few replicas are erased at once");
  for (const auto& [id, image] : unlisted_)
    CHASQUI_ASSERT(!placement_.cells().contains(id), "a log is opened once the map lists its cell");
}

}  // namespace chasqui
