#include "core/node/cluster/membership.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/cluster/leadership.h"
#include "core/node/cluster/neighbours.h"
#include "core/node/cluster/node_stores.h"
#include "core/node/messaging/files.h"
#include "core/node/replication/proposals.h"
#include "core/node/replication/state_transfer.h"
#include "core/node/service.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

constexpr Duration settle_said_again = seconds(1);

}  // namespace

void Membership::introduce() {
  if (stores_.version() == 0) return;
  for (Shard* shard : shards_.held()) {
    if (placement_.domains() > 1) shard->replica.expect_others();
    shard->home_leader = placement_.replicas_of(shard->id).front();
    for (const ReplicaId voter : shard->replica.voters()) {
      if (!stores_.stands(shard->id, voter)) shard->replica.link(voter, false);
    }
    for (const NodeId node : placement_.nodes_of(shard->id)) {
      if (node == config_.node) continue;
      shard->replica.know(stores_.replica_of(shard->id, node));
      shard->replica.link(stores_.replica_of(shard->id, node), leadership_.is_reachable(node));
    }
    shards_.touch(shard->id);  // a link may have woken it
  }
}

bool Membership::move(Now now, Outputs& out) {
  if (stores_.version() == 0) return false;
  bool is_moving = false;
  for (Shard* shard : shards_.held()) {
    const ReplicaId self = stores_.replica_of(shard->id, config_.node);
    if (!self) continue;  // it is about to be erased
    replica::Outputs outputs;
    if (shard->replica.self() != self) {
      // Its store was empty when the map named it, and what it began with is what all began with. Or the shard has left
      // and come back while this node was away: a log that was right is right under any name.
      if (!shard->replica.become(now, self, shard->machine.applied_index(), state_transfer_.origin_of(shard->id),
                                 outputs))
        continue;
      proposals_.forget_committed(shard->id);  // it is handed out again
      CHASQUI_MARK("replica_of_new_store");
    } else if (shard->led() && shard->leading->settled_version != stores_.version()) {
      is_moving = is_moving || placement_.unsettled_since(shard->id) != 0;
      if (!shard->leading->handing_to) lead(now, *shard, outputs, out);
    } else {
      continue;
    }
    proposals_.take(*shard, outputs, out);
    shards_.touch(shard->id);
  }
  return is_moving;
}

void Membership::lead(Now now, Shard& shard, replica::Outputs& outputs, Outputs& out) {
  // Its last leader had a newer map: by this one the group would be led back, to a replica that may be erased.
  const auto is_unheard_of = [this](ReplicaId server) { return since_of(server) > stores_.version(); };
  if (std::ranges::any_of(shard.replica.servers(), is_unheard_of)) return;
  std::vector<ReplicaId> voters;
  for (const NodeId node : placement_.replicas_of(shard.id)) voters.push_back(stores_.replica_of(shard.id, node));
  // Else a file that a majority had could be on one disk alone.
  const auto has_files = [&](ReplicaId replica) {
    return shards_.is_of_map(shard.id) || files_.are_all_at(now, shard, replica);
  };
  const auto may_vote = [&](ReplicaId replica) { return has_files(replica) && is_known_to(now, voters, replica); };
  if (shard.replica.approach(now, voters, may_vote, outputs)) CHASQUI_MARK("group_changes");
  const std::uint64_t moves_since = placement_.unsettled_since(shard.id);
  // After the founding, a first replica without a log counts as lost (holdings.cc).
  const auto has_log = [&](ReplicaId voter) {
    return voter == shard.replica.self() || shard.replica.can_transfer(voter);
  };
  const bool is_founding = placement_.is_founding(shard.id);
  if (is_founding && shards_.is_unfounded(shard)) return;
  // A move must end even then, because a voter that is gone is replaced only by the next move.
  const bool stays_founding = is_founding && !std::ranges::all_of(voters, has_log);
  if (stays_founding && placement_.moves_since(shard.id) == 0) return;
  const bool is_there = shard.replica.is_at(voters) || CHASQUI_CANARY("settled_early");
  if (moves_since == 0 && is_there) shard.leading->settled_version = stores_.version();
  if (moves_since == 0 || !is_there || now.mono < shard.leading->settle_due) return;
  CHASQUI_MARK("move_is_over");
  shard.leading->settle_due = now.mono + settle_said_again;
  peer::MapWish wish;
  wish.mutable_settle()->set_shard(static_cast<std::uint32_t>(shard.id.value()));
  wish.mutable_settle()->set_changed(moves_since);
  wish.mutable_settle()->set_stays_founding(stays_founding);
  if (stays_founding) CHASQUI_MARK("founding_shard_moved");
  node_.ask_shard(now, placement_.shard_of_map(), shard.leading->settle_due,
                  {std::move(wish), [](Now, Outcome&, Outputs&) {}}, out);
}

// Who was away while a process joined refuses its links, so the two would be no majority. One that is gone is not
// waited for: it is replaced only when this move is over.
bool Membership::is_known_to(Now now, const std::vector<ReplicaId>& voters, ReplicaId replica) const {
  const std::uint64_t named_since = stores_.named_since(replica);
  return std::ranges::all_of(voters, [&](ReplicaId voter) {
    const NodeId node = node_of(voter);
    if (voter == replica || node == config_.node || stores_.version_said(node) >= named_since) return true;
    return neighbours_.is_gone(now, node);
  });
}

void Membership::check_invariants(const Shard& shard) const {
  CHASQUI_ASSERT(node_of(shard.replica.self()) == config_.node, "a replica keeps the number of its node");
  CHASQUI_ASSERT(shard.leading->settled_version != stores_.version() || placement_.unsettled_since(shard.id) == 0,
                 "a leader goes on until the map shows that its move is over");
  CHASQUI_ASSERT(!shard.leading->files_at.contains(config_.node), "a leader asks others for their files");
}

}  // namespace chasqui
