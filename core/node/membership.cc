#include "core/node/membership.h"

#include <vector>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/files.h"
#include "core/node/leadership.h"
#include "core/node/node_stores.h"
#include "core/node/proposals.h"
#include "core/node/shards.h"

namespace chasqui {

void Membership::introduce() {
  if (stores_.version() == 0) return;
  for (Shard* shard : shards_.held()) {
    if (shard->led()) shard->leading->with_all_files.clear();  // of a store that is lost they are gone again
    for (const ReplicaId voter : shard->replica.voters()) {
      if (!stores_.stands(voter)) shard->replica.link(voter, false);
    }
    for (const NodeId node : placement_.replicas_of(shard->id)) {
      if (node == config_.node) continue;
      shard->replica.know(stores_.replica_of(node));
      shard->replica.link(stores_.replica_of(node), leadership_.is_reachable(node));
    }
  }
}

void Membership::move(Now now, Outputs& out) {
  if (stores_.version() == 0) return;
  const ReplicaId self = stores_.replica_of(config_.node);
  for (Shard* shard : shards_.held()) {
    replica::Outputs outputs;
    if (shard->replica.self() != self) {
      // Its store was empty when the map named it, and what it began with is what all began with.
      if (!shard->replica.become(now, self, shard->machine.applied_index(), outputs)) continue;
      proposals_.forget_committed(shard->id);  // it is handed out again
      CHASQUI_MARK("replica_of_new_store");
    } else if (shard->led() && !shard->leading->handing_to) {
      std::vector<ReplicaId> voters;
      for (const NodeId node : placement_.replicas_of(shard->id)) {
        voters.push_back(stores_.replica_of(node));
      }
      // Else a file that a majority had could be on one disk alone.
      const auto has_files = [&](ReplicaId replica) { return files_.are_all_at(now, *shard, node_of(replica)); };
      if (shard->replica.approach(now, voters, has_files, outputs)) CHASQUI_MARK("group_changes");
    }
    proposals_.take(*shard, outputs, out);
    shards_.touch(shard->id);
  }
}

void Membership::check_invariants(const Shard& shard) const {
  CHASQUI_ASSERT(node_of(shard.replica.self()) == config_.node, "a replica keeps the number of its node");
  CHASQUI_ASSERT(!shard.leading->with_all_files.contains(config_.node), "a leader asks others for their files");
}

}  // namespace chasqui
