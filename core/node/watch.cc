#include "core/node_watch.h"

#include <algorithm>

#include "core/node/impl.h"
#include "core/wire/frames.h"

namespace chasqui {

NodeWatch Node::watch(Now now) const {
  return impl_->watch(now);
}
ShardStanding Node::standing(ShardId shard) const {
  return impl_->standing(shard);
}
std::map<CellId, CellWork> Node::cell_work() const {
  return impl_->cell_work();
}

NodePerformance Node::performance() const {
  return impl_->performance();
}
VerificationStatus Node::verification() const {
  return impl_->verification();
}
std::vector<ReplicaPosition> Node::replica_positions(Now now) const {
  return impl_->replica_positions(now);
}
std::vector<NodeId> Node::nodes_of(UserId user) const {
  return impl_->nodes_of(user);
}

void Node::write_rows() {
  impl_->write_all_rows();
}

bool Node::is_forming() const {
  return impl_->is_forming();
}
bool Node::is_peer(NodeId node) const {
  return impl_->is_peer(node);
}

NodeId Node::best_node_for(std::string_view first_message) const {
  return impl_->best_node_for(first_message);
}

NodeId Node::Impl::best_node_for(std::string_view first_message) const {
  const auto message = wire::parse_client_message(first_message);
  if (!message.ok() || message->frames().empty()) return {};
  const UserId user(message->frames(0).hello().user());
  return is_valid(user) ? router_.of_user(user).leader : NodeId();
}

bool Node::Impl::is_forming() const {
  const bool is_founder = config_.is_new_store && stores_.newest_version() == 0;
  if (!is_founder || config_.confirms_upgrades || feature_level_.oldest_program() < levels::blobs) return false;
  for (const Shard* shard : shards_.held()) {
    if (shard->machine.level() < levels::blobs) return true;
  }
  return false;
}

NodeWatch Node::Impl::watch(Now now) const {
  NodeWatch watch{asks_.accepted(), gateway_.delivered()};
  watch.shards_without_leader = router_.without_leader();
  for (const Shard* shard : shards_.held()) {
    if (!shards_.is_of_map(shard->id) && shard->is_behind(now)) ++watch.replicas_behind;
  }
  if (!started_) return watch;
  scrub_.report(now, watch);
  watch.retained_log_bytes = log_keeper_.retained_bytes();
  watch.tunnels = tunnels_.count_open();
  watch.copies = state_transfer_.copies(now);
  watch.is_store_damaged = repair_.is_damaged();
  watch.is_rebuilding = repair_.is_rebuilding();
  watch.clock = clock_.record(now);
  const bool is_current = replay_.is_over() && watch.replicas_behind == 0 && repair_.do_all_replicas_vote();
  watch.permit = {clock_.erasure_time(now), clock_.is_confirmed(),
                  is_current && !watch.is_store_damaged && !watch.is_rebuilding};
  return watch;
}

NodePerformance Node::Impl::performance() const {
  NodePerformance performance;
  performance.stages = proposals_.stages();
  performance.stages.of(MessageStage::Delivery) = gateway_.delivery_stage();
  health_.report(performance);
  return performance;
}

ShardStanding Node::Impl::standing(ShardId id) const {
  ShardStanding standing{router_.of(id).leader, {}};
  const Shard* shard = shards_.find(id);
  if (shard == nullptr) return standing;
  standing.level = shard->machine.level();
  for (const ReplicaId replica : shard->replica.voters()) {
    if (!stores_.stands(id, replica)) continue;  // lost with its store
    const NodeId node = node_of(replica);
    const bool is_here = node == config_.node;
    standing.replicas.push_back(
        {node, is_here || shard->replica.can_transfer(replica), is_here || shard->replica.keeps_up(replica)});
  }
  return standing;
}

std::map<CellId, CellWork> Node::Impl::cell_work() const {
  std::map<CellId, CellWork> cells;
  for (const Shard* shard : shards_.held()) {
    CellWork& work = cells[cell_of(shard->id, config_.shards)];
    work.messages += shard->events_as_leader;
    if (shard->led()) work.sessions += shard->leading->registry.size();
  }
  return cells;
}

std::vector<NodeId> Node::Impl::nodes_of(UserId user) const {
  const Shard* shard = shards_.led(router_.of_user(user).shard);
  if (shard == nullptr) return {};
  const auto nodes = shard->leading->registry.nodes_of(user);
  return {nodes.begin(), nodes.end()};
}

}  // namespace chasqui
