// Who leads what: what this node says of it, and what it makes of what it hears.
#include <algorithm>
#include <vector>

#include "core/base/points.h"
#include "core/node/impl.h"

namespace chasqui {

void Node::Impl::announce(ShardId shard) {
  for (const NodeId node : neighbours_.all()) announce(shard, node);
}

void Node::Impl::announce(ShardId shard, NodeId to) {
  peer::Lead& lead = *peers_.to(to).leads.add_shards();
  lead.set_shard(static_cast<std::uint32_t>(shard.value()));
  lead.set_term(router_.term(shard).value());
}

void Node::Impl::take(Now now, NodeId from, const peer::Leads& leads, Outputs& out) {
  for (const peer::Lead& lead : leads.shards()) {
    if (!Shards::may_exist(lead.shard())) continue;
    const ShardId shard(lead.shard());
    if (RaftTerm(lead.term()) < router_.term(shard)) continue;
    if (Shard* ours = shards_.led(shard)) {
      CHASQUI_MARK("deposed_by_announcement");
      ours->announced = {from, RaftTerm(lead.term())};
      continue;
    }
    const bool is_known = router_.of(shard).leader == from && router_.term(shard) == RaftTerm(lead.term());
    if (is_known && !CHASQUI_CANARY("leader_said_again")) continue;  // said each few seconds, in case it was lost
    router_.leads(shard, from, RaftTerm(lead.term()));
    leader_known(now, shard, out);
  }
}

// Only a later term is news: that a leader which was lost can be asked again, it must say itself.
void Node::Impl::take(Now now, NodeId from, const peer::LeaderNews& news, Outputs& out) {
  if (news.terms_size() != news.shards_size() || news.nodes_size() != news.shards_size()) return;
  news_.took(from, news);
  for (int i = 0; i < news.shards_size(); ++i) {
    const ShardId shard(news.shards(i));
    const RaftTerm term(news.terms(i));
    const NodeId leader(news.nodes(i));
    if (!Shards::may_exist(shard.value()) || term <= router_.term(shard) || !placement_.is_member(leader)) continue;
    if (leader == config_.node) continue;  // in an earlier life
    if (Shard* ours = shards_.led(shard)) {
      if (term > ours->announced.term) ours->announced = {leader, term};
      continue;
    }
    router_.leads(shard, leader, term);
    leader_known(now, shard, out);
  }
}

void Node::Impl::take(Now now, NodeId from, const peer::LeadersSought& sought) {
  if (sought.all()) return news_.tell_all(from);
  std::vector<ShardId> elsewhere;
  for (const std::uint32_t id : sought.shards()) {
    if (shards_.led(ShardId(id)) != nullptr) {
      announce(ShardId(id), from);
    } else if (Shards::may_exist(id)) {
      elsewhere.emplace_back(id);
    }
  }
  news_.tell(from, elsewhere);
  for (const std::uint64_t node : sought.missed()) leadership_.is_missed_by(now, NodeId(node), from);
}

// These have no answer that could say so, and their sender may be cut off from the news.
void Node::Impl::correct(NodeId from, const peer::PeerFrame& frame) {
  std::vector<ShardId> elsewhere;
  const auto is_for = [&](std::uint32_t id) {
    if (shards_.may_have_data(id) && shards_.led(ShardId(id)) == nullptr) elsewhere.emplace_back(id);
  };
  if (frame.has_registration()) is_for(frame.registration().shard());
  if (frame.has_notify()) is_for(frame.notify().to_shard());
  for (const peer::RenewedShard& renewed : frame.renewal().shards()) is_for(renewed.shard());
  for (const peer::NotifyBatch& batch : frame.notifies().batches()) is_for(batch.to_shard());
  if (!frame.receipts().losses().empty()) {  // The notices of a batch are all for one shard.
    const peer::LossNotice& loss = frame.receipts().losses(0);
    is_for(loss.user() == 0 ? loss.shard()
                            : static_cast<std::uint32_t>(router_.of_user(UserId(loss.user())).shard.value()));
  }
  if (!elsewhere.empty()) news_.tell(from, elsewhere);
}

// In this order: a session that is registered by an ask must not be forgotten by a list from before.
void Node::Impl::leader_known(Now now, ShardId shard, Outputs& out) {
  news_.add(shard);
  const NodeId leader = router_.of(shard).leader;
  // It announces what it leads once there is a link or a tunnel.
  if (neighbours_.are_few() && neighbours_.is_missed(leader) && !tunnels_.is_open(leader)) {
    router_.leads(shard, NodeId(), router_.term(shard));
    peers_.knock(leader);
  }
  if (shards_.is_of_map(shard)) return asks_.leader_moved(now, shard, out);
  sessions_.register_all(now, shard, out);
  asks_.leader_moved(now, shard, out);
  feed_.leader_known(shard);
  losses_.leader_known(now, shard);
  refresher_.leader_known(now, shard);
}

bool Node::Impl::waits_for(ShardId shard) const {
  const auto owes = [shard](const Shard* own) { return own->led() && own->leading->feed.owes(shard); };
  return gateway_.by_shard().contains(shard) || asks_.any_waits(shard) || std::ranges::any_of(shards_.held(), owes);
}

}  // namespace chasqui
