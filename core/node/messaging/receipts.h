// Delivered and read: how they come into the log, and how members are told how far the others are.
//
// A direct conversation's marks go to both members as they move, but to the other one only as far as their gates let
// them (core/shard/gates.h); a group's go, once a second, to those members who sent what they have passed
// (core/fanout/receipts.h): one frame for each node that leads some of them. What a reader may be told is decided in
// core/shard/receipts.h and, where the reader's sessions are, in core/gateway/private_reads.h. A receipt is pushed
// once. If it may have been lost, the recipient's gateway reads the watermarks again (refresher.h).
#pragma once

#include <set>
#include <vector>

#include "core/fanout/marks.h"
#include "core/fanout/receipts.h"
#include "core/gateway/gateway.h"
#include "core/io.h"
#include "core/node/messaging/pending_acks.h"
#include "core/node/outcome.h"
#include "core/router/router.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class LossNotices;
class PeerOutbox;
class Service;
class Sessions;
class ShardAsks;
class Shards;

class Receipts {
 public:
  Receipts(const NodeConfig& config, Shards& shards, const router::Router& router, gateway::Gateway& gateway,
           ShardAsks& asks, Sessions& sessions, LossNotices& losses, PeerOutbox& peers, Service& node)
      : config_(config),
        shards_(shards),
        router_(router),
        gateway_(gateway),
        asks_(asks),
        sessions_(sessions),
        losses_(losses),
        peers_(peers),
        node_(node) {}

  // Where a session asks for the marks of several conversations.
  void ask_marks(Now now, const gateway::Request& request, Outputs& out);
  // Where it says how far it is in one: that goes to the leader of the conversation's shard, if one is known.
  void ack(Now now, gateway::Request& request, ShardId shard);
  void repeat_acks(Now now);
  [[nodiscard]] MonoTime next_deadline() const { return pending_acks_.next_deadline(); }
  [[nodiscard]] std::size_t memory_bytes() const { return pending_acks_.memory_bytes(); }

  // At the leader of the conversation's shard.
  void ack(Now now, Shard& shard, const ShardRequest& request, std::uint64_t request_id);
  void propose_due(Shard& shard, Now now, bool at_once, Outputs& out);  // what members have said they have
  void marks_moved(Now now, Shard& shard, const shard::MarksMoved& moved, Outputs& out);
  void event_stored(Now now, Shard& shard, const ConversationId& conversation, std::size_t audience);
  void passive_changed(Now now, Shard& shard, const ConversationId& conversation, Outputs& out);
  void tell_due(Now now, Shard& shard, Outputs& out);  // of groups
  // Returns whether a pending read could still push watermarks that are older than those of `page`.
  [[nodiscard]] bool may_push_older(const client::MarksPage& page) const;

  // From other nodes: for users who are led here, and for sessions that are here.
  void take(Now now, NodeId from, const peer::ReceiptBatch& batch, Outputs& out);
  void take(Now now, const peer::AckedFrame& acked, Outputs& out);

  static void check_invariants(const Shard& shard);  // one that is led here

 private:
  void forward_ack(Now now, gateway::Request& request, ShardId shard);
  void deliver_acked(Now now, SessionId session, std::uint64_t request_id, const client::Acked& marks, Outputs& out);
  // Returns false if the shard of a recipient is not led here.
  bool take(Now now, const peer::ReceiptItem& item, Outputs& out);
  void tell_unqueued(Now now, Shard& shard, const fanout::GroupReceipts::Due& due, Outputs& out);
  void tell_acked(Now now, UserId user, const fanout::AckOrigin& ack, client::ServerFrame& frame, Outputs& out);
  void tell(Now now, ShardId source, UserId to, const client::Receipt& receipt, Outputs& out);
  void tell_here(Now now, Shard& shard, UserId to, const client::Receipt& receipt, Outputs& out);
  bool try_tell(Now now, const Shard& shard, const fanout::GroupReceipts::Due& due, Outputs& out);
  void tell_senders(Now now, const fanout::GroupReceipts::Due& due, const ReadDone& done, Outputs& out);
  void tell_group(Now now, ShardId source, const std::vector<UserId>& users, const client::GroupReceipts& receipts,
                  Outputs& out);
  void tell_group_here(Now now, Shard& shard, const std::vector<UserId>& users, const client::GroupReceipts& receipts,
                       Outputs& out);

  const NodeConfig& config_;
  Shards& shards_;
  const router::Router& router_;
  gateway::Gateway& gateway_;
  ShardAsks& asks_;
  Sessions& sessions_;
  LossNotices& losses_;
  PeerOutbox& peers_;
  Service& node_;
  client::ServerFrame acked_frame_;  // reuses its memory
  PendingAcks pending_acks_;
  std::set<ConversationId> groups_being_read_;  // at most reads_outstanding_max
};

}  // namespace chasqui
