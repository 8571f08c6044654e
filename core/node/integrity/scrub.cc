#include "core/node/integrity/scrub.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/node.h"
#include "core/node/cluster/feature_level.h"
#include "core/node/cluster/leadership.h"
#include "core/node/peer_outbox.h"
#include "core/node/replication/proposals.h"
#include "core/node/replication/rows.h"
#include "core/node/replication/state_transfer.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/scrub_verdict.h"

namespace chasqui {
namespace {

constexpr Duration scrub_query_every = seconds(1);
constexpr Duration scrub_stalled_after = seconds(15);  // without progress, a voter counts as unverified
constexpr Duration scrub_pause_min = seconds(10);
constexpr std::size_t requested_scrubs_max = 4;  // that one node leads at a time; background scrubs run one by one

// The time since a scrub last verified all voters. A date in the future was written by a wrong clock.
Duration verified_ago(const Shard& shard, Now now) {
  const state::Shard& numbers = shard.machine.numbers();
  const std::int64_t scrubbed_ms = numbers.checksums_generation() == 0 ? 0 : numbers.scrubbed_ms();
  return limit_ms(static_cast<std::uint64_t>(std::abs(entry_time(shard, now).ms - scrubbed_ms)));
}

}  // namespace

Scrub::Scrub(const NodeConfig& config, const Leadership& leadership, const FeatureLevel& levels, Shards& shards,
             Rows& rows, StateTransfer& streams, PeerOutbox& peers, Service& node, Damaged damaged)
    : config_(config),
      leadership_(leadership),
      levels_(levels),
      shards_(shards),
      rows_(rows),
      streams_(streams),
      peers_(peers),
      node_(node),
      damaged_(std::move(damaged)),
      scans_(config.limits, rows.store()) {}

Scrub::State& Scrub::state_of(Now now, ShardId shard) {
  const auto [state, is_new] = states_.try_emplace(shard);
  if (is_new) {
    state->second.ended_at = now.mono;
    state->second.pause = scrub_pause_min;
  }
  return state->second;
}

// ---------------------------------------------------------------------------------------------------- at each replica

bool Scrub::applied(Shard& shard, const shard::Applied& applied, Now now, Outputs& out) {
  bool has_begun = false;
  for (const shard::Consequence& consequence : applied.consequences) {
    const auto* scrub = std::get_if<shard::ScrubApplied>(&consequence);
    if (scrub == nullptr || config_.level < levels::checksums) continue;
    reschedule(now);
    if (scrub->command.has_result()) {
      ended(shard, scrub->command.result(), now, out);
    } else if (shard.replica.is_voter(shard.replica.self())) {
      State& state = state_of(now, shard.id);
      state.voters.clear();
      state.is_requested = state.is_urgent = false;
      state.query_at = now.mono + scrub_query_every;
      rows_.write(shard);
      scans_.begin(shard.id, shard.machine.applied_index(), scrub->command.is_urgent(), streams_.next_stream(), out);
      has_begun = true;
    }
  }
  return has_begun;
}

void Scrub::ended(Shard& shard, const log::ScrubResult& result, Now now, Outputs& out) {
  // A verdict that is replayed from the log may be about an earlier store of this node.
  const ShardScans::Scan* own = scans_.find(shard.id);
  const bool took_part = own != nullptr && own->result && own->index.value() == result.index();
  const bool is_damaged = took_part && shard::is_damaged_by(result, config_.node, *own->result);
  scans_.forget(shard.id, out);
  State& state = state_of(now, shard.id);
  state.voters.clear();
  state.last = result;
  state.last.clear_deleted_groups();
  state.last.clear_postdated_blobs();
  state.ended_at = now.mono;
  if (!took_part) return;

  const bool is_complete = result.damaged().empty() && result.unverified().empty();
  const Duration longer = std::min(Duration{2 * state.pause.ns}, limit_ms(config_.limits.scrub_interval_ms / 8));
  state.pause = is_complete ? scrub_pause_min : std::max(longer, scrub_pause_min);
  out.push_back(Note{NoteKind::ScrubFinished,
                     shard.id,
                     {},
                     static_cast<std::uint64_t>(result.verified_size()),
                     static_cast<std::uint64_t>(result.unverified_size())});
  if (result.gaps() > 0) out.push_back(Note{NoteKind::SharedGap, shard.id, {}, result.gaps(), 0});
  if (is_damaged) damaged_(shard, shard::is_majority_of(result, result.verified_size()), out);
}

void Scrub::forget(ShardId shard, Outputs& out) {
  scans_.forget(shard, out);
  states_.erase(shard);
}

bool Scrub::rows_read(Now now, const StreamRowsRead& read, Outputs& out) {
  if (!scans_.is_reading(read.stream)) return false;
  const std::optional<ShardId> id = scans_.rows_read(read, out);
  if (!id) return true;
  reschedule(now);
  Shard& shard = shards_.at(*id);
  const NodeId leader = node_of(shard.replica.leader());
  if (leadership_.is_reachable(leader)) send_progress(leader, shard, scans_.find(*id)->index);
  return true;
}

peer::ScrubFrame& Scrub::new_frame(NodeId to, ShardId shard, RaftIndex index) {
  peer::ScrubFrame& frame = *peers_.to(to).others.emplace_back().mutable_scrub();
  frame.set_shard(static_cast<std::uint32_t>(shard.value()));
  frame.set_index(index.value());
  return frame;
}

void Scrub::send_progress(NodeId to, const Shard& shard, RaftIndex index) {
  peer::ScrubFrame& frame = new_frame(to, shard.id, index);
  const ShardScans::Scan* own = scans_.find(shard.id);
  if (own != nullptr && own->index == index) {
    frame.set_bytes_scanned(own->bytes);
    if (own->result) *frame.mutable_scan() = *own->result;
  } else if (shard.has_stopped && shard.is_damaged) {
    frame.mutable_scan()->set_is_unreadable(true);
  } else if (shard.has_stopped || shard.machine.applied_index() >= index) {
    frame.set_missed(true);
  }
}

void Scrub::frame(Now now, NodeId from, const peer::ScrubFrame& frame) {
  const Shard* shard = shards_.find(ShardId(frame.shard()));
  if (shard == nullptr) return;
  if (frame.query()) return send_progress(from, *shard, RaftIndex(frame.index()));
  const ShardScans::Scan* own = scans_.find(shard->id);
  if (own == nullptr || own->index.value() != frame.index()) return;
  const auto [known, is_new] = state_of(now, shard->id).voters.try_emplace(from);
  Voter& voter = known->second;
  if (is_new || frame.bytes_scanned() > voter.bytes) voter.progress_at = now.mono;
  voter.bytes = frame.bytes_scanned();
  voter.has_missed = voter.has_missed || frame.missed();
  if (frame.has_scan()) voter.scan = frame.scan();
  reschedule(now);
}

void Scrub::move(Now now, Outputs& out) {
  scans_.read_due(now, out);
  if (due_ <= now.mono) schedule(now);
}

// ------------------------------------------------------------------------------------------------------ at the leader

void Scrub::schedule(Now now) {
  due_ = MonoTime::never();
  if (config_.level < levels::checksums) return;
  std::size_t running = 0;
  std::vector<Shard*> idle;
  for (Shard* shard : shards_.held()) {
    if (!shard->led()) continue;
    const ShardScans::Scan* own = scans_.find(shard->id);
    const bool is_proposed = state_of(now, shard->id).is_proposed;
    if (own != nullptr && own->result && !is_proposed) collect(now, *shard, *own);
    if (own != nullptr || is_proposed) {
      ++running;
    } else {
      idle.push_back(shard);
    }
  }
  // The shard that has waited longest goes first, so that none starves if a full pass takes longer than the interval.
  std::ranges::sort(idle, {},
                    [this](const Shard* shard) { return std::pair(states_.at(shard->id).ended_at, shard->id); });
  for (Shard* shard : idle) {
    const State& state = states_.at(shard->id);
    const MonoTime due = state.is_requested ? now.mono : background_due(now, *shard, state);
    if (due > now.mono) {
      due_ = earlier(due_, due);
    } else if (running < (state.is_requested ? requested_scrubs_max : 1)) {
      ++running;
      log::Scrub start;
      start.set_is_urgent(state.is_urgent);
      propose(now, *shard, std::move(start));
    }
  }
  if (running > 0) due_ = earlier(due_, now.mono + scrub_query_every);
}

MonoTime Scrub::background_due(Now now, const Shard& shard, const State& state) const {
  const Duration interval = limit_ms(config_.limits.scrub_interval_ms);
  // Below level 8 the state has no room for the date of the last scrub, so uptime counts.
  const bool is_dated = shard.machine.level() >= levels::checksums;
  const MonoTime due =
      is_dated ? now.mono + Duration{interval.ns - verified_ago(shard, now).ns} : state.ended_at + interval;
  return std::max(due, state.ended_at + state.pause);
}

void Scrub::collect(Now now, Shard& shard, const ShardScans::Scan& own) {
  CHASQUI_ASSERT(shard.led() && own.result, "the leader collects the scans after its own has ended");
  State& state = states_.at(shard.id);
  const bool queries = state.query_at <= now.mono;
  if (queries) state.query_at = now.mono + scrub_query_every;
  shard::VoterScans scans;
  bool is_waiting = false;
  for (const ReplicaId replica : shard.replica.voters()) {
    const NodeId node = node_of(replica);
    const Voter& voter = state.voters.try_emplace(node, Voter{now.mono, 0, false, {}}).first->second;
    scans[node] = node == config_.node ? own.result : voter.scan;
    const bool may_report = leadership_.is_reachable(node) && !levels_.runs_below(node, levels::checksums) &&
                            !voter.has_missed && now.mono - voter.progress_at < scrub_stalled_after;
    if (scans[node] || !may_report) continue;
    is_waiting = true;
    if (queries) new_frame(node, shard.id, own.index).set_query(true);
  }
  if (is_waiting) return;
  log::Scrub verdict;
  log::ScrubResult& result = *verdict.mutable_result() = shard::scrub_verdict(scans);
  result.set_index(own.index.value());
  // An absent voter may be the only one that has all rows, so the first checksums wait for it. A copy or a repair,
  // which makes the scrub urgent, cannot wait.
  if (result.generation() == 0 && !result.unverified().empty() && !own.is_urgent) result.clear_correction();
  for (const log::DueBlob& blob : own.verifier.postdated_blobs()) *result.add_postdated_blobs() = blob;
  for (const std::string& group : own.verifier.deleted_groups()) result.add_deleted_groups(group);
  propose(now, shard, std::move(verdict));
}

// If the command is refused or lost, schedule() proposes it again.
void Scrub::propose(Now now, Shard& shard, log::Scrub scrub) {
  CHASQUI_ASSERT(!states_.at(shard.id).is_proposed, "a shard has one scrub command in flight at a time");
  log::Command command;
  *command.mutable_scrub() = std::move(scrub);
  const auto done = [this, id = shard.id](Now then, Fate&, Outputs&) { state_of(then, id).is_proposed = false; };
  states_.at(shard.id).is_proposed = !node_.enqueue(shard, command, done, now, MonoTime::never(), false);
}

// The receiver cannot reach the index of a running scrub without a copy, so the verdict must not wait for its scan.
void Scrub::copy_rejected(Now now, ShardId shard, NodeId receiver) {
  if (shards_.led(shard) == nullptr) return;
  if (scans_.find(shard) != nullptr) state_of(now, shard).voters[receiver].has_missed = true;
  request(now, shard, true);
}

void Scrub::request(Now now, ShardId shard, bool is_urgent) {
  State& state = state_of(now, shard);
  state.is_requested = true;
  state.is_urgent = state.is_urgent || is_urgent;
  reschedule(now);
}

void Scrub::serve(Now now, Shard& shard, const peer::VerifyRequest& request, peer::VerifyResponse& response) {
  const std::uint64_t next = shard.machine.applied_index().next().value();
  response.set_from(request.from() == 0 ? next : std::min(request.from(), next));
  const log::ScrubResult& last = state_of(now, shard.id).last;
  if (last.index() < response.from()) {
    const ShardScans::Scan* own = scans_.find(shard.id);
    if (own == nullptr || own->index.value() < response.from()) this->request(now, shard.id, request.is_urgent());
    return;
  }
  *response.mutable_scrub() = last;
  for (const ReplicaId voter : shard.replica.voters()) {
    const NodeId node = node_of(voter);
    const bool responds = node == config_.node || (leadership_.is_reachable(node) && shard.replica.answers(voter));
    if (responds && !leadership_.is_unfit(node) && std::ranges::count(last.verified(), node.value()) > 0) {
      response.add_available(node.value());
    }
  }
}

void Scrub::report(Now now, NodeWatch& watch) const {
  watch.scrubbed_bytes = scans_.bytes_scanned();
  for (const auto& [id, state] : states_) {
    if (state.last.gaps() > 0) ++watch.shards_with_gaps;
    const Shard* shard = shards_.led(id);
    if (shard == nullptr || shard->machine.level() < levels::checksums) continue;
    if (verified_ago(*shard, now).ns / 2 > limit_ms(config_.limits.scrub_interval_ms).ns) ++watch.shards_unverified;
  }
}

void Scrub::check_invariants() const {
  scans_.check_invariants();
  for (const auto& [id, scan] : scans_.all()) {
    const Shard* shard = shards_.find(id);
    CHASQUI_ASSERT(shard != nullptr && states_.contains(id), "a scan is forgotten with its replica");
    CHASQUI_ASSERT(scan.index <= shard->machine.applied_index(), "a scan reads a state that the replica has reached");
  }
  for (const auto& [id, state] : states_) {
    CHASQUI_ASSERT(state.voters.empty() || scans_.find(id) != nullptr, "the voters' reports end with their scrub");
    CHASQUI_ASSERT(!state.is_proposed || shards_.led(id) != nullptr, "a lost leadership ends its proposal");
    CHASQUI_ASSERT(!state.is_urgent || state.is_requested, "only a requested scrub is urgent");
    CHASQUI_ASSERT(state.pause >= scrub_pause_min, "background scrubs of a shard pause in between");
  }
  const bool must_schedule = config_.level >= levels::checksums && shards_.count_led() > 0;
  CHASQUI_ASSERT(!must_schedule || due_ != MonoTime::never(), "a leader always has its next scrub scheduled");
}

}  // namespace chasqui
