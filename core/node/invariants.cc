// Has the parts of a node check themselves between two steps. Dev, simulator and fuzz builds look after each step at
// the shards that it concerned, and now and then at everything: what does not hold has a cause in the last few steps.
// Production looks now and then at what takes constant time.
#include "core/base/check.h"
#include "core/node/impl.h"

namespace chasqui {

void Node::Impl::check_counts() const {
  CHASQUI_ASSERT(!shards_.any_touched(), "a step leaves nothing undone that it could do");
  CHASQUI_ASSERT(timers_.size() <= shards_.held().size(), "a shard has one timer");
  CHASQUI_ASSERT(is_alone() == (beat_due_ == MonoTime::never()), "a node beats if it has peers");
  gateway_.check_counts();
  feature_level_.check_invariants();
  gates_.check_invariants();
  partial_texts_.check_invariants();
}

void Node::Impl::check_led(const Shard& shard) const {
  CHASQUI_ASSERT(shard.replica.leads() && !shard.has_stopped, "who acts as a leader is one");
  CHASQUI_ASSERT(router_.term(shard.id) == shard.replica.term(), "the router knows a leader here by its term");
  CHASQUI_ASSERT(router_.of(shard.id).here, "whoever asks for a shard that is led here is served here");
  proposals_.check_invariants(shard);
  fresh_reads_.check_invariants(shard);
  sends_.check_invariants(shard);
  membership_.check_invariants(shard);
  FeedExchange::check_invariants(shard);
  Receipts::check_invariants(shard);
  Ephemeral::check_invariants(shard);
  Expiry::check_invariants(shard);
}

void Node::Impl::check_invariants(std::span<const ShardId> concerned) const {
  check_counts();
  peers_.check_invariants(config_.node);
  clock_.check_invariants(now_);
  repair_.check_invariants();
  for (const ShardId id : concerned) {
    const Shard& shard = shards_.at(id);
    const bool is_timed = shard.timer == MonoTime::never() || timers_.contains({shard.timer, id});
    CHASQUI_ASSERT(is_timed, "a shard that is due some time has its turn then");
    shard.replica.check_invariants();
    liveness_.check_invariants(shard);
    if (shard.led()) check_led(shard);
  }
  constexpr std::uint64_t steps_between = 64;
  if (steps_ % steps_between != 0) return;
  for (const Shard* shard : shards_.held()) {
    CHASQUI_ASSERT(shard->led() || !router_.of(shard->id).here, "nobody is served by who does not lead");
  }
  for (const auto& [due, id] : timers_) CHASQUI_ASSERT(shards_.at(id).timer == due, "a timer that moves leaves none");
  gateway_.check_invariants();
  router_.check_invariants();
  replay_.check_invariants(shards_);
  neighbours_.check_invariants();
  tunnels_.check_invariants();
  holdings_.check_invariants();
  map_changes_.check_invariants();
  leadership_.check_invariants();
  health_.check_invariants();
  stores_.check_invariants();
  state_transfer_.check_invariants();
  archive_.check_invariants();
  state_check_.check_invariants();
  sessions_.check_invariants();
  losses_.check_invariants();
  refresher_.check_invariants();
  guest_sessions_.check_invariants();
  guest_quotas_.check_invariants();
  feed_.check_invariants();
  files_.check_invariants();
  proposals_.check_invariants();
  rows_.check_invariants();
  asks_.check_invariants();
  prefetcher_.check_invariants(shards_);
  liveness_.check_invariants(now_);
  backlog_reads_.check_invariants();
  log_trim_.check_invariants();
  tasks_.check_invariants();
  jobs_.check_invariants();
  polls_.check_invariants();
  scrub_.check_invariants();
  verifications_.check_invariants();
  CHASQUI_ASSERT(verifications_.size() == repair_.tickets() + (operator_ticket_ != 0 ? 1U : 0U),
                 "each verification belongs to a repair or to the operator");
}

}  // namespace chasqui
