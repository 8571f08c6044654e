// Repairs receipts and presence, which are pushed only once. Whenever a push from some shard may not have reached a
// session, its gateway sends that shard the session's Marks and Watch requests, and pushes the result. The privacy
// rules are therefore those of these requests, and clients see only the frames that they already know.
//
// A pair of a session and a shard becomes stale when:
//  - the shard gets a leader, or its leader becomes reachable again,
//  - the session has been registered again with its user's shard (core/node/accounts/sessions.h),
//  - a loss notice names it (loss_notices.h), or
//  - the session was too slow to take the push.
//
// Each pair is queued once, so the queue is bounded by the sessions' conversations and watched users.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "absl/container/btree_set.h"
#include "core/gateway/gateway.h"
#include "core/node/outcome.h"
#include "core/router/router.h"

namespace chasqui {

class Receipts;
class ShardAsks;

class Refresher {
 public:
  // Pairs in flight. The limit for one shard protects its new leader, which all nodes turn to together.
  static constexpr std::size_t shard_in_flight_max = 4;
  static constexpr std::size_t in_flight_max = 256;
  static constexpr Duration period = milliseconds(50);
  static constexpr std::size_t pairs_per_period_max = 250;

  // All references must outlive this object.
  Refresher(NodeId self, const router::Router& router, gateway::Gateway& gateway, ShardAsks& asks,
            const Receipts& receipts);

  void leader_known(Now now, ShardId shard);
  // Collects the gateway's stale pairs. Call it at the end of each step.
  void collect(Now now);
  void run(Now now, Outputs& out);

  [[nodiscard]] MonoTime next_deadline() const { return earlier(scan_due_, start_due_); }
  [[nodiscard]] std::size_t memory_bytes() const { return (queued_ * 24) + (queues_.size() * 200); }
  void check_invariants() const;

 private:
  struct Queue {
    absl::btree_set<std::pair<bool, SessionId>> waiting;  // false sorts first: the session's user has written
    std::map<SessionId, std::size_t> in_flight;           // the number of unanswered requests
    MonoTime not_before;
  };

  void scan(Now now);
  void start_due(Now now, Outputs& out);
  void start(Now now, ShardId shard, Queue& queue, Outputs& out);
  void finish(Now now, ShardId shard, SessionId session, Outcome& outcome, Outputs& out);

  const router::Router& router_;
  gateway::Gateway& gateway_;
  ShardAsks& asks_;
  const Receipts& receipts_;
  const Duration delay_;  // lets the triggers of one fault share a refresh, and differs between nodes

  absl::btree_set<ShardId> to_scan_;   // shards whose sessions the next scan looks for
  absl::btree_set<ShardId> scanning_;  // those of the current scan
  SessionId scan_from_;
  MonoTime scan_due_ = MonoTime::never();

  std::map<ShardId, Queue> queues_;
  std::set<std::pair<MonoTime, ShardId>> turns_;  // when a queue is looked at next
  MonoTime start_due_ = MonoTime::never();
  std::size_t queued_ = 0;
  std::size_t in_flight_ = 0;
  std::size_t budget_ = 0;  // pairs that may still start before period_end_
  MonoTime period_end_;
};

}  // namespace chasqui
