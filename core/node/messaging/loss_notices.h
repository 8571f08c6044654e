// Detects receipts and presence updates that are lost between two nodes, and notifies their recipients' gateways, which
// then read the current state (refresher.h).
//
// A batch has a number. Its receiver confirms all numbers once a second, in one frame. For an unconfirmed batch, the
// sender does not repeat the content, which may be outdated or private by then. It sends a notice to the leader of each
// recipient's shard until that is confirmed too, and the leader passes it on in its numbered Tells.
//
// All of this is soft state. If the sender fails, its shards get new leaders, which causes the same refresh.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/inlined_vector.h"
#include "core/base/background_tick.h"
#include "core/gateway/gateway.h"
#include "core/router/router.h"
#include "proto/peer.pb.h"

namespace chasqui {

class PeerOutbox;
class Sessions;
class Shards;

class LossNotices {
 public:
  static constexpr std::size_t unconfirmed_max = 262'144;  // recipients; beyond that, the oldest batch counts as lost
  static constexpr std::size_t confirmations_max = 4'096;  // for one peer; they then leave immediately
  // Beyond either of these, one notice for all users of a shard replaces its individual notices.
  static constexpr std::size_t shard_notices_max = 1'024;
  static constexpr std::size_t notices_max = 65'536;

  // All references must outlive this object. `first_number` is random, so that a confirmation for an earlier run of
  // this node matches no batch.
  LossNotices(NodeId self, Shards& shards, const router::Router& router, gateway::Gateway& gateway, Sessions& sessions,
              PeerOutbox& peers, const BackgroundTick& tick, std::uint64_t first_number)
      : self_(self),
        shards_(shards),
        router_(router),
        gateway_(gateway),
        sessions_(sessions),
        peers_(peers),
        tick_(tick),
        last_number_(first_number) {}

  // --- At the sender. `source` is the shard whose state is pushed to `user`.

  // Returns the route for a receipt. If it has no leader, the receipt is recorded as lost.
  [[nodiscard]] router::Route route(Now now, UserId user, ShardId source);
  // Adds a recipient to the batch `number`, or to a new one if that is 0. Returns the number that the batch must carry,
  // which is 0 if `to` is too old to confirm it.
  [[nodiscard]] std::uint64_t track(Now now, NodeId to, std::uint64_t number, UserId user, ShardId source);
  void lost(Now now, UserId user, ShardId source);
  void leader_known(Now now, ShardId shard);
  void peer_runs(NodeId node, std::uint32_t level);

  // --- At the receiver.

  // Handles the notices and confirmations of `batch`. Returns false if a notice is for a shard that is not led here.
  [[nodiscard]] bool take(Now now, NodeId from, const peer::ReceiptBatch& batch);
  void confirm(Now now, NodeId from, std::uint64_t number);

  void run(Now now);
  [[nodiscard]] MonoTime next_deadline() const { return earlier(due_, broadcast_due_); }
  [[nodiscard]] std::size_t memory_bytes() const { return (unconfirmed_count_ + notice_count_) * 80; }
  void check_invariants() const;

 private:
  struct Notice {
    UserId user;  // 0: all users of `shard`, and all sources
    ShardId shard;
    friend auto operator<=>(const Notice&, const Notice&) = default;
  };
  struct Batch {
    NodeId to;
    MonoTime sent_at;
    absl::InlinedVector<Notice, 2> recipients;
  };

  [[nodiscard]] ShardId home_of(const Notice& notice) const;
  void wake(Now now, Duration period);
  void give_up_oldest(Now now);
  void send_notices(Now now, const router::Route& route, const std::set<Notice>& notices);
  void send_confirmations(NodeId to, const std::vector<std::uint64_t>& numbers);
  bool pass_on(Now now, const Notice& notice);
  void broadcast(Now now);

  NodeId self_;
  Shards& shards_;
  const router::Router& router_;
  gateway::Gateway& gateway_;
  Sessions& sessions_;
  PeerOutbox& peers_;
  const BackgroundTick& tick_;

  std::uint64_t last_number_;
  absl::btree_map<std::uint64_t, Batch> unconfirmed_;  // by number, and therefore by age
  std::size_t unconfirmed_count_ = 0;                  // their recipients
  std::map<ShardId, std::set<Notice>> notices_;        // unsent, by the recipients' shard
  std::size_t notice_count_ = 0;
  absl::btree_map<ShardId, RaftTerm> addressed_;  // the term in which this node began to send to each shard's leader
  std::set<NodeId> older_peers_;
  std::map<NodeId, std::vector<std::uint64_t>> to_confirm_;
  MonoTime due_ = MonoTime::never();

  std::set<ShardId> to_broadcast_;  // shards led here with a notice for all users, which many nodes may have sent
  MonoTime broadcast_due_ = MonoTime::never();
};

}  // namespace chasqui
