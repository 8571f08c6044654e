#include "core/node/cluster/liveness.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/node.h"
#include "core/node/shards.h"

namespace chasqui {

Duration Liveness::timeout() const {
  return {clock_interval.ns + limit_ms(config_.limits.election_timeout_ms).ns};
}

void Liveness::clock_received(Now now, NodeId from, const peer::Clock& clock) {
  if (config_.level < levels::quiescence) return;
  live_until_.set(from, now.mono + timeout());
  for (const std::uint32_t id : clock.resigned()) {
    Shard* shard = shards_.find(ShardId(id));
    if (shard == nullptr || shard->replica.leads()) continue;
    shard->replica.suspect(now, from);
    shards_.touch(shard->id);
  }
}

void Liveness::screen(NodeId from, peer::RaftMessage& message) const {
  if (live_until_.contains(from)) return;
  if (message.has_append()) message.mutable_append()->clear_quiesce();
  if (message.has_append_result()) message.mutable_append_result()->clear_quiesced();
}

void Liveness::resumed(Now now) {
  live_until_.set_all(now.mono + timeout());
}

void Liveness::expire(Now now) {
  while (const auto node = live_until_.pop_due(now.mono)) {
    for (Shard* shard : shards_.held()) {
      shard->replica.suspect(now, *node);
      shards_.touch(shard->id);
    }
  }
}

void Liveness::observe_role(Now now, Shard& shard) {
  const bool is_elected = shard.replica.leads();
  if (std::exchange(shard.is_elected, is_elected) == is_elected || config_.level < levels::quiescence) return;
  if (is_elected) {
    resigned_at_.erase(shard.id);
    return;
  }
  resigned_at_[shard.id] = now.mono;
  has_news_ = true;
}

// A neighbour that misses every repetition suspects this node, which has the same effect.
void Liveness::add_resignations(Now now, peer::Clock& clock) {
  const Duration repeated_for{3 * timeout().ns};
  std::erase_if(resigned_at_, [&](const auto& entry) { return entry.second + repeated_for <= now.mono; });
  for (const auto& [id, time] : resigned_at_) {
    // A replica that has been elected again may announce itself in this step, and the Clock frame would follow that.
    const Shard* shard = shards_.find(id);
    if (shard == nullptr || shard->replica.leader() != shard->replica.self())
      clock.add_resigned(static_cast<std::uint32_t>(id.value()));
  }
}

void Liveness::check_invariants(MonoTime now) const {
  live_until_.check_invariants();
  CHASQUI_ASSERT(config_.level >= levels::quiescence || (live_until_.empty() && resigned_at_.empty()),
                 "a version without quiescence tracks no neighbour");
  CHASQUI_ASSERT(live_until_.next() > now, "a neighbour is suspected in the step in which its Clock frame is overdue");
  CHASQUI_ASSERT(live_until_.empty() || live_until_.last() <= now + timeout(), "a Clock frame counts for one timeout");
  for (const Shard* shard : shards_.held()) check_invariants(*shard);
}

void Liveness::check_invariants(const Shard& shard) const {
  const replica::Replica& replica = shard.replica;
  CHASQUI_ASSERT(shard.is_elected == replica.leads(), "each change of role is observed in its step");
  CHASQUI_ASSERT(!shard.is_elected || !resigned_at_.contains(shard.id), "a leader does not report its resignation");
  if (!replica.is_quiesced() || replica.leader() == replica.self()) return;
  CHASQUI_ASSERT(live_until_.contains(node_of(replica.leader())), "a quiesced follower's leader is live");
}

}  // namespace chasqui
