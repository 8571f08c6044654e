// The part of ProcessNodes that quarantines damaged stores, and serves the admin commands `verify` and `confirm-clock`.
#include <boost/json.hpp>

#include "core/base/text.h"
#include "runtime/base/logging.h"
#include "runtime/process/process.h"
#include "runtime/process/process_nodes.h"
#include "storage/quarantine.h"
#include "storage/suspect.h"

namespace chasqui {
namespace {

boost::json::object problem_json(const VerificationStatus::Problem& problem) {
  using enum VerificationStatus::Problem::Kind;
  const std::uint64_t shard = problem.shard.value();
  const std::uint64_t process = process_of(problem.node).value();
  const std::uint64_t store = problem.node.value() / node_step + 1;
  switch (problem.kind) {
    case DamagedReplica: return {{"kind", "damaged_replica"}, {"shard", shard}, {"process", process}};
    case UnverifiedReplica: return {{"kind", "unverified_replica"}, {"shard", shard}, {"process", process}};
    case SharedGap: return {{"kind", "shared_gap"}, {"shard", shard}, {"count", problem.count}};
    case UnavailableShard: return {{"kind", "unavailable_shard"}, {"shard", shard}};
    case DamagedStore: return {{"kind", "damaged_store"}, {"process", process}, {"store", store}};
    case BadFiles: return {{"kind", "bad_files"}, {"process", process}, {"store", store}, {"count", problem.count}};
    case UncheckedDisk: break;
  }
  return {{"kind", "unchecked_disk"}, {"process", process}, {"store", store}};
}

}  // namespace

std::size_t ProcessNodes::processes() const {
  state::ClusterMap map;
  const bool is_mapped = map.ParseFromString(memory_->map()) && !map.processes().empty();
  const auto is_member = [](const state::Process& process) { return process.standing() != state::Process::REMOVED; };
  return is_mapped ? static_cast<std::size_t>(std::ranges::count_if(map.processes(), is_member)) : peers() + 1;
}

void ProcessNodes::update_may_repair() {
  may_repair_ = config_.auto_repair && processes() >= meta::replicas_wanted;
}

bool ProcessNodes::quarantine_store(std::size_t place, const absl::Status& failure) {
  const std::string directory = store_directory(place);
  if (!absl::IsDataLoss(failure) || !may_repair_ || !storage::can_quarantine(directory)) return false;
  if (const absl::Status status = storage::quarantine(directory); !status.ok()) {
    logging::log(logging::Level::Error, "the damaged store cannot be quarantined",
                 {{"reason", std_view(status.message())}});
    return false;
  }
  const std::string quarantined = storage::quarantine_path(directory);
  logging::log(logging::Level::Error, "the damaged store was quarantined",
               {{"directory", quarantined},
                {"reason", storage::suspect_reason(quarantined).value_or("")},
                {"action",
                 "This node is rebuilt once the other replicas are a verified majority; until then nothing is erased. "
                 "If it does not become ready, start all other nodes and see docs/operating/durability.md."}});
  return true;
}

// RocksDB cannot be closed safely after a failure, so the quarantine happens in a fresh process image.
void ProcessNodes::store_failed(std::size_t place, const absl::Status& failure) {
  if (absl::IsDataLoss(failure) && may_repair_ && storage::can_quarantine(store_directory(place))) {
    logging::log_fatal("the store is damaged: restarting to rebuild it", failure);
    restart_process();
  }
  failed_(failure);
}

std::string ProcessNodes::verify(bool begins) {
  constexpr std::size_t problems_listed_max = 500;
  if (begins) reactors_[0]->step_now(VerifyCall{});
  const VerificationStatus status = reactors_[0]->verification();
  if (status.shards == 0) return R"({"error":"no verification is running: the server has restarted, so see its log"})";
  boost::json::array problems;
  for (const VerificationStatus::Problem& problem : status.problems) {
    if (problems.size() < problems_listed_max) problems.push_back(problem_json(problem));
  }
  return boost::json::serialize(
      boost::json::object{{"done", status.shards_done == status.shards && status.disks_done == status.disks},
                          {"shards", status.shards},
                          {"shards_done", status.shards_done},
                          {"disks", status.disks},
                          {"disks_done", status.disks_done},
                          {"problem_count", status.problems.size()},
                          {"problems", std::move(problems)}});
}

void ProcessNodes::confirm_clock(std::function<void(std::string)> done) {
  at_each(
      [](Reactor& reactor) { reactor.step_now(ConfirmClockCall{}); },
      [this, done = std::move(done)] {
        if (!reactors_[0]->watch().permit.is_clock_confirmed) {
          return done(
              R"({"error":"this node's clock differs from its peers' by more than 10 s: correct the wrong clock"})");
        }
        done(boost::json::serialize(boost::json::object{{"done", true}, {"time_ms", now().wall.ms}}));
      });
}

}  // namespace chasqui
