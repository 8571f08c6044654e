// What shards owe each other: batches of the feed to the leaders of other shards, here or at another node, and their
// acknowledgements, each by the batch's own id. What a shard that is silent is owed is parked.
#pragma once

#include <vector>

#include "absl/container/btree_set.h"
#include "core/fanout/feed.h"
#include "core/fanout/notify.h"
#include "core/io.h"
#include "core/router/router.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class EventPolls;
class PeerOutbox;
class Service;
class Sessions;
class Shards;

class FeedExchange {
 public:
  FeedExchange(const NodeConfig& config, Shards& shards, const router::Router& router, Sessions& sessions,
               EventPolls& polls, PeerOutbox& peers, Service& node)
      : config_(config),
        shards_(shards),
        router_(router),
        sessions_(sessions),
        polls_(polls),
        peers_(peers),
        node_(node) {}

  // Of a shard that is led here, in each of its turns: first what goes into its log, then what must be read for it.
  // `at_once`: an entry leaves anyway.
  void propose_due(Shard& shard, Now now, bool at_once, Outputs& out);
  void propose_cursor(Shard& shard, Now now, bool at_once);
  void read_due(Shard& shard, Now now, Outputs& out);
  void look(const Shard& shard, Now now);  // whether it has something to send

  void move(Now now, Outputs& out);  // what is to be sent now, of all shards
  void leader_known(ShardId shard) { led_anew_.insert(shard); }
  void resend_to_new_leaders(Now now);

  // From other nodes.
  void take(Now now, NodeId from, peer::Notifies& notifies, Outputs& out);
  void take(Now now, NodeId from, const peer::NotifyBatch& batch, Outputs& out);
  void take(Now now, const peer::NotifyAck& ack);

  void check_invariants() const;
  static void check_invariants(const Shard& shard);  // one that is led here

 private:
  void take(Shard& destination, const peer::NotifyBatch& batch, NodeId from, Now now, Outputs& out);
  void acknowledge(const fanout::BatchName& name, Now now);
  void propose_parking(Shard& shard, Now now);
  void read_rows(Shard& shard, Outputs& out);
  void read_members(Shard& shard, std::vector<fanout::Feed::StoredRow> rows, bool more, Outputs& out);
  void read_parked(Shard& shard, Now now, Outputs& out);

  const NodeConfig& config_;
  Shards& shards_;
  const router::Router& router_;
  Sessions& sessions_;
  EventPolls& polls_;
  PeerOutbox& peers_;
  Service& node_;
  absl::btree_set<ShardId> feeding_;   // whose feed has batches to send in this step
  absl::btree_set<ShardId> led_anew_;  // by a leader who became known in this step
};

}  // namespace chasqui
