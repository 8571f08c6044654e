// Messages at the leader of their conversation's shard: checked, counted, and proposed in the order in which they came.
//
// What a user has said of others is known to the leader of the user's shard (gates.h). So that one is asked before
// somebody writes to another for the first time, and before people are added to a group; and the sender's own, whether
// he does so too often. What waits for an answer, and what follows it, is proposed in its order; without an answer in
// time it is refused, and certainly not stored (docs/decisions/0013-gates.md). The recipient's shard is also asked
// while the conversation flags the recipient as suspended or deleted (core/shard/leavers.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/gateway/bucket.h"
#include "core/io.h"
#include "core/node/messaging/counted_sends.h"
#include "core/node/shard.h"
#include "core/router/router.h"

namespace chasqui {

class Service;
class Shards;

class Sends {
 public:
  Sends(Shards& shards, const router::Router& router, Service& node, std::size_t rate_entries_max)
      : shards_(shards), router_(router), node_(node), sends_(rate_entries_max), everyone_(rate_entries_max) {}

  void send(Now now, Shard& shard, const RequestPtr& request, Outputs& out);
  // It is led here no more: whoever waits is sent elsewhere.
  void follows(ShardId shard, Leading& former, Now now, Outputs& out);
  void check_invariants(const Shard& shard) const;  // one that is led here

 private:
  // The number that this device is to take next there: a lower one is a retry.
  [[nodiscard]] static OutboxSeq next_number(Shard& shard, const ConversationId& conversation, UserId user,
                                             DeviceId device);
  // How much may be said in one conversation (limits.md), and of a large group less, since each of its messages goes to
  // all of its members. False: it has had too many, and that was answered. Counted in memory: a new leader begins with
  // full buckets.
  bool takes_turn(Now now, Shard& shard, const ConversationId& conversation, const ShardRequest& request, Outputs& out);
  // @everyone writes a row for each member. Over its rate, the mention is removed and the message proceeds.
  void limit_everyone(Now now, Shard& shard, const ConversationId& conversation, log::Send& send);
  // Makes the log refuse a send that no retry would help, such as one that can never fit a rate limit. A refusal
  // outside the log would leave a gap in its device's numbers.
  static void reject_with_reason(const std::string& fault, log::Send& send, Sent& sent);
  bool propose(Now now, Shard& shard, const log::Command& command, Sent sent, MonoTime deadline, Outputs& out);
  Proposer sender_of(Shard& shard, Sent sent);

  // first_messages.cc
  [[nodiscard]] bool needs_gates(Shard& shard, const log::Send& send) const;
  // Whether this direct message may open its recipient's gate although its sender has written before.
  [[nodiscard]] bool awaits_trust(const Shard& shard, const log::Send& send,
                                  const state::DirectMember* recipient) const;
  void send_gated(Now now, Shard& shard, log::Command command, Sent sent, MonoTime deadline, Outputs& out);
  static Gated::Send take_first(Leading& leading, Gated& gated);
  void next_gated(Now now, Shard& shard, const Gated::Key& key, Outputs& out);
  void propose_first(Now now, Shard& shard, const Gated::Key& key, const log::KnownGate& known, Outputs& out);
  static void first_applied(Shard& shard, const Gated::Key& key);
  void ask_gates(Now now, Shard& shard, const Gated::Key& key, Outputs& out);
  void charge(Now now, Shard& shard, const Gated::Key& key, peer::GateQuery query, Outputs& out);
  void ask_users(Now now, Shard& shard, const Gated::Key& key, const std::vector<UserId>& users, Outputs& out);
  void ask_shard(Now now, Shard& shard, const Gated::Key& key, ShardId of, peer::GateQuery query, Outputs& out);
  void gates_answered(Now now, Shard& shard, const Gated::Key& key, std::uint64_t round,
                      const std::vector<UserId>& users, Outcome& what, Outputs& out);
  void direct_answered(Now now, Shard& shard, const Gated::Key& key, Outputs& out);
  void group_answered(Now now, Shard& shard, const Gated::Key& key, Outputs& out);
  void reject_first(Now now, Shard& shard, const Gated::Key& key, const std::string& fault, Outputs& out);
  void fail_gated(Now now, Shard& shard, const Gated::Key& key, const Outcome& what, Outputs& out);

  Shards& shards_;
  const router::Router& router_;
  Service& node_;
  gateway::BucketTable<ConversationId> sends_;     // into conversations of shards led here
  gateway::BucketTable<ConversationId> everyone_;  // one token for each mentioned member
  CountedSends counted_;
  std::uint64_t last_gate_round_ = 0;
};

}  // namespace chasqui
