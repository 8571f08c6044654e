#include "core/node/integrity/repair.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/node/cluster/leadership.h"
#include "core/node/cluster/node_stores.h"
#include "core/node/shards.h"
#include "core/shard/scrub_verdict.h"

namespace chasqui {
namespace {

constexpr Duration repair_step_every = milliseconds(200);
constexpr Duration repair_pause_max = seconds(600);
constexpr Duration repair_request_valid_for = seconds(5);

}  // namespace

Repair::Repair(const NodeConfig& config, const meta::Placement& placement, const NodeStores& stores,
               const Shards& shards, Leadership& leadership, Verifications& verifications, Admit admit)
    : config_(config),
      placement_(placement),
      stores_(stores),
      shards_(shards),
      leadership_(leadership),
      verifications_(verifications),
      admit_(std::move(admit)),
      is_rebuilding_(!config.rebuilt_store.empty()) {
  if (is_rebuilding_) jobs_[config.node] = {Stage::Finish, config.rebuilt_store};
}

void Repair::store_is_damaged(MonoTime now) {
  if (config_.level < levels::checksums || std::exchange(is_damaged_, true)) return;
  leadership_.store_is_damaged();
  cancel(config_.node);
  // A store that is damaged while it is still being rebuilt points to a failing disk, which needs an operator.
  if (!config_.repairs || is_rebuilding_ || placement_.domains() < meta::replicas_wanted) return;
  jobs_[config_.node] = {.stage = Stage::Retire, .retry_at = now + seconds(1)};  // the leaderships go first
}

void Repair::requested(Now now, const NodeStore& replacement) {
  const NodeId node = replacement.node;
  if (!config_.repairs || node == config_.node || !placement_.is_member(node)) return;
  if (jobs_.contains(node) && jobs_.at(node).store != replacement.store) cancel(node);
  jobs_.try_emplace(node, Job{Stage::Admit, replacement.store}).first->second.requested_at = now.mono;
}

void Repair::peer_returned(Now now) {
  for (auto& [node, job] : jobs_) {
    job.pause = Job().pause;
    job.retry_at = earlier(job.retry_at, now.mono + job.pause);
  }
}

void Repair::cancel(NodeId node) {
  if (const auto job = jobs_.extract(node)) verifications_.end(job.mapped().ticket);
}

void Repair::move(Now now, Outputs& out) {
  if (next_deadline() > now.mono) return;
  due_ = now.mono + repair_step_every;
  std::vector<NodeId> over;
  for (auto& [node, job] : jobs_) {
    if (advance(now, node, job, out)) over.push_back(node);
  }
  for (const NodeId node : over) cancel(node);
}

bool Repair::advance(Now now, NodeId node, Job& job, Outputs& out) {
  // An operator may have put the old store back.
  const bool is_withdrawn = now.mono - job.requested_at > repair_request_valid_for || leadership_.is_reachable(node);
  if (job.stage == Stage::Admit && (is_withdrawn || is_in_map(node, job.store))) return true;
  if (job.ticket == 0) {
    const bool is_ready = job.stage != Stage::Finish || (is_in_map(node, job.store) && do_all_replicas_vote());
    if (is_ready && job.retry_at <= now.mono)
      job.ticket = verifications_.begin(now, shards_of(node), {}, job.stage != Stage::Finish);
    return false;
  }

  const std::optional<ShardId> unsafe = find_unsafe_shard(node, job);
  if (!unsafe && verifications_.is_running(job.ticket)) return false;
  std::uint64_t gaps = 0;
  for (const auto& [shard, response] : verifications_.results(job.ticket).shards) gaps += response.scrub().gaps();
  verifications_.end(std::exchange(job.ticket, 0));
  job.retry_at = now.mono + job.pause;
  job.pause = std::min(Duration{job.pause.ns * 5 / 4}, repair_pause_max);
  if (unsafe) {
    if (job.stage != Stage::Finish) out.push_back(Note{NoteKind::RepairBlocked, *unsafe, {}, node.value(), 0});
    return false;
  }

  CHASQUI_ASSERT(job.stage != Stage::Retire || is_damaged_, "only a damaged store is retired");
  switch (job.stage) {
    case Stage::Retire: out.push_back(Note{NoteKind::StoreRetired, {}, {}, 0, 0}); break;
    case Stage::Admit:
      out.push_back(Note{NoteKind::RepairStarted, {}, {}, node.value(), 0});
      admit_(now, {node, job.store}, out);
      return false;  // it is over when the map shows the store
    case Stage::Finish:
      is_rebuilding_ = false;
      out.push_back(Note{NoteKind::RepairFinished, {}, {}, gaps, 0});
      break;
  }
  return true;
}

std::optional<ShardId> Repair::find_unsafe_shard(NodeId node, const Job& job) const {
  for (const auto& [shard, response] : verifications_.results(job.ticket).shards) {
    const log::ScrubResult& scrub = response.scrub();
    const bool is_rebuilt = std::ranges::count(scrub.verified(), node.value()) > 0;
    const std::int64_t others = response.available_size() - std::ranges::count(response.available(), node.value());
    const bool is_safe = job.stage == Stage::Finish ? is_rebuilt && shard::is_majority_of(scrub, scrub.verified_size())
                                                    : shard::is_majority_of(scrub, others);
    if (!is_safe) return shard;
  }
  return std::nullopt;
}

bool Repair::is_in_map(NodeId node, const std::string& store) const {
  return std::ranges::any_of(stores_.map().stores(), [&](const state::ReplacedStore& known) {
    return known.node() == node.value() && known.store() == store;
  });
}

std::vector<ShardId> Repair::shards_of(NodeId node) const {
  std::vector<ShardId> shards = placement_.raft_groups();
  std::erase_if(shards, [&](ShardId shard) { return !placement_.holds(node, shard); });
  return shards;
}

bool Repair::do_all_replicas_vote() const {
  return std::ranges::all_of(shards_of(config_.node), [this](ShardId id) {
    const Shard* shard = shards_.find(id);
    return shard != nullptr && !shard->has_stopped && shard->replica.is_voter(stores_.replica_of(id, config_.node));
  });
}

std::size_t Repair::tickets() const {
  return static_cast<std::size_t>(std::ranges::count_if(jobs_, [](const auto& job) { return job.second.ticket != 0; }));
}

void Repair::check_invariants() const {
  for (const auto& [node, job] : jobs_) {
    CHASQUI_ASSERT((job.stage == Stage::Admit) == (node != config_.node), "a new store is admitted by the other nodes");
    CHASQUI_ASSERT(job.stage == Stage::Finish || config_.repairs, "no repair begins while repairs are turned off");
    CHASQUI_ASSERT(job.stage != Stage::Retire || (is_damaged_ && !is_rebuilding_),
                   "a store is retired only if it is damaged, and not while its predecessor is quarantined");
    CHASQUI_ASSERT(job.ticket == 0 || verifications_.contains(job.ticket), "a job's verification has not been ended");
    CHASQUI_ASSERT(job.pause >= Job().pause && job.pause <= repair_pause_max, "retries back off within their bounds");
  }
  const bool is_finishing = jobs_.contains(config_.node) && jobs_.at(config_.node).stage == Stage::Finish;
  CHASQUI_ASSERT(is_finishing == (is_rebuilding_ && !is_damaged_), "a rebuild continues unless its store is damaged");
}

}  // namespace chasqui
