#include "sim/invariants/i74_catch_up.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {

CatchUp::CatchUp(const Limits& limits, const ClusterShape& shape)
    : Invariant(74, "repair costs what was missed"),
      retention_(static_cast<Time>(limits.log_retention_ms) * millisecond),
      has_budget_(limits.log_retention_disk_percent > 0),
      may_need_copies_(!shape.is_cluster() || shape.replicas.front().size() == 1) {}

void CatchUp::see(Time at, const Fact& fact) {
  if (const auto* installs = fact.get_if<ReplicaInstalls>()) return check_install(at, *installs);
  if (const auto* placed = fact.get_if<ShardPlaced>()) with_new_replicas_.insert(placed->shard);
  if (const auto* lost = fact.get_if<ReplicaLost>()) with_new_replicas_.insert(lost->shard);
  if (const auto* given_up = fact.get_if<RetentionLimited>()) {
    may_need_copies_ = true;
    may_lose_log_ = may_lose_log_ || given_up->affects_copies;
  }
  const auto* surveyed = fact.get_if<ConditionsChanged>();
  if (surveyed != nullptr && surveyed->conditions->has_old_program) may_need_copies_ = true;  // It retains no log.
  if (fact.is<DiskFilled>()) may_need_copies_ = may_lose_log_ = true;
  if (fact.is<BackupRestored>() || fact.is<RunContinued>() || fact.is<NodeRefused>()) may_need_copies_ = true;
  if (const auto* hindered = fact.get_if<NodeHindered>())
    hindered_until_[hindered->node] = std::max(hindered_until_[hindered->node], at + hindered->length);
  const auto* changed = fact.get_if<LeadChanged>();
  if (changed != nullptr) led_since_[changed->shard] = at;
  const auto is_disturbed = [&](const Replica& replica) {
    return changed == nullptr || replica.second == changed->shard;
  };
  if (changed != nullptr || fact.is<NodeCrashed>() || fact.is<NodeHindered>() || fact.is<PathChanged>() ||
      fact.is<ShardSilenced>() || fact.is<ReplicaMade>() || fact.is<ReplicaStopped>() || fact.is<ServerFaultBegan>()) {
    std::erase_if(copying_, is_disturbed);
    std::erase_if(copied_, [&](const auto& copy) { return is_disturbed(copy.first); });
  }
}

void CatchUp::check_install(Time at, const ReplicaInstalls& fact) {
  const Replica replica{fact.node, fact.shard};
  if (!fact.on) {
    if (copying_.erase(replica) > 0 && fact.parts > 0) copied_[replica] = at;
    return;
  }
  // Otherwise, a former leader may have offered it. A node that was paused takes such an offer only when it resumes.
  if (at >= std::max(led_since_[fact.shard], hindered_until_[fact.node]) + second) copying_.insert(replica);
  // A new leader may offer a copy before its leadership becomes a fact.
  if (std::exchange(sources_[replica], fact.source) != fact.source) copied_.erase(replica);
  if (!has_budget_) return;
  const bool may_need_copy = may_need_copies_ || at >= retention_ || with_new_replicas_.contains(fact.shard);
  check(may_need_copy, at, [&] {
    return absl::StrCat("node ", fact.node, " copies shard ", fact.shard.value(),
                        ", although it was only absent briefly");
  });
  // Without retention for absent replicas, one that has caught up may fall behind again.
  const auto previous = copied_.extract(replica);
  const bool is_repeated = previous && at - previous.mapped() < 4 * second;
  check(!is_repeated || may_lose_log_, at, [&] {
    return absl::StrCat("node ", fact.node, " copies shard ", fact.shard.value(),
                        " again, because the log did not last for the first copy");
  });
}

}  // namespace chasqui::sim
