// How the nodes of a large cluster learn who leads what (docs/decisions/0027-few-links.md).
//
// A new leader tells its neighbours, and each tells its own what was news to it. Frames of news are numbered, and each
// clock bears the last number: who has lost one, or has a new link, is told all that its neighbour knows.
//
// Whoever needs a shard and has no leader to ask, asks the replicas, and says which of them it misses: so they learn
// that one of them stands behind a cut.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "absl/container/btree_set.h"
#include "core/base/now.h"
#include "core/meta/placement.h"
#include "core/router/router.h"
#include "proto/peer.pb.h"

namespace chasqui {

class Leadership;
class Neighbours;
class PeerOutbox;

class LeaderNews {
 public:
  LeaderNews(NodeId self, const meta::Placement& placement, const Neighbours& neighbours, const Leadership& leadership,
             const router::Router& router, PeerOutbox& peers)
      : self_(self),
        placement_(placement),
        neighbours_(neighbours),
        leadership_(leadership),
        router_(router),
        peers_(peers) {}

  // What the router has just heard is passed on.
  void add(ShardId shard);
  [[nodiscard]] MonoTime next_deadline() const { return unsent_.empty() ? MonoTime::never() : next_at_; }
  void send_due(Now now);
  [[nodiscard]] std::uint64_t number() const { return number_; }  // of the last frame

  // From neighbours.
  void linked(NodeId node);
  void took(NodeId from, const peer::LeaderNews& news);
  void clock_says(NodeId from, std::uint64_t number);

  // To who asks, or has sent something to a shard that is not led here.
  void tell(NodeId to, const std::vector<ShardId>& shards);
  void tell_all(NodeId to);

  // Each second. `is_needed`: something here waits for that shard.
  void seek(Now now, const std::function<bool(ShardId)>& is_needed);

 private:
  using Questions = std::map<NodeId, peer::LeadersSought>;
  void put(ShardId shard, peer::LeaderNews& news) const;
  void ask_replicas(Now now, ShardId shard, Questions& questions) const;
  [[nodiscard]] bool hears_news(NodeId node) const;

  NodeId self_;
  const meta::Placement& placement_;
  const Neighbours& neighbours_;
  const Leadership& leadership_;
  const router::Router& router_;
  PeerOutbox& peers_;
  absl::btree_set<ShardId> unsent_;
  MonoTime next_at_;  // not before
  std::uint64_t number_ = 0;
  std::map<NodeId, std::uint64_t> heard_;  // of each neighbour: all up to that number
  std::map<ShardId, MonoTime> sought_;     // while a replica is missed; when they are asked again
};

}  // namespace chasqui
