// Where a request goes: the shard of what it concerns, and the node that leads that shard.
//
// Leaders are hints: a wrong one is answered by `not leader, try N`, never by a wrong result. Of two hints for one
// shard the one of the higher term stays.
#pragma once

#include <vector>

#include "core/base/check.h"
#include "core/base/ids.h"

namespace chasqui::router {

struct Route {
  ShardId shard;
  NodeId leader;      // 0: nobody known leads it just now
  bool here = false;  // this node does
};

class Router {
 public:
  Router(NodeId self, ShardCount shards)
      : self_(self), count_(shards), leaders_(raft_groups_most(shards)), is_there_(raft_groups_most(shards)) {}

  [[nodiscard]] ShardCount shards() const { return count_; }

  [[nodiscard]] Route of_user(UserId user) const { return of(shard_of(user, count_)); }
  [[nodiscard]] Route of_conversation(const ConversationId& c) const { return of(shard_of(c, count_)); }
  [[nodiscard]] Route of_handle(std::string_view handle) const { return of(shard_of_handle(handle, count_)); }
  [[nodiscard]] Route of(ShardId shard) const {
    CHASQUI_ASSERT(shard.value() < leaders_.size(), "shards are 0..S-1, and S is that of the map");
    const NodeId leader = is_there_[shard.value()] ? leaders_[shard.value()].node : NodeId();
    return {shard, leader, leader == self_};
  }

  // `node` 0: the leader of that term is gone.
  void leads(ShardId shard, NodeId node, RaftTerm term) {
    CHASQUI_ASSERT(shard.value() < leaders_.size(), "shards are 0..S-1, and S is that of the map");
    Leader& leader = leaders_[shard.value()];
    if (term < leader.term) return;
    if (is_there_[shard.value()]) --known_;
    if (node) ++known_;
    is_there_[shard.value()] = static_cast<bool>(node);
    if (node || term > leader.term) leader = {node, term};
  }
  // Says nothing about terms: it may lead on, but cannot be asked.
  void lost(NodeId node) {
    for (std::size_t shard = 0; shard < leaders_.size(); ++shard) {
      if (leaders_[shard].node != node || !is_there_[shard]) continue;
      is_there_[shard] = false;
      --known_;
    }
  }
  // Who led in term(), though it may be gone or lost; 0: not known.
  [[nodiscard]] NodeId last_leader(ShardId shard) const {
    CHASQUI_ASSERT(shard.value() < leaders_.size(), "shards are 0..S-1, and S is that of the map");
    return leaders_[shard.value()].node;
  }
  [[nodiscard]] RaftTerm term(ShardId shard) const {
    CHASQUI_ASSERT(shard.value() < leaders_.size(), "shards are 0..S-1, and S is that of the map");
    return leaders_[shard.value()].term;
  }
  // Nobody is served by the shard of the map: it does not count.
  [[nodiscard]] bool all_led() const {
    return known_ - (is_there_.size() > count_.value && is_there_.back() ? 1 : 0) == count_.value;
  }
  void check_invariants() const {
    std::size_t known = 0;
    for (std::size_t shard = 0; shard < leaders_.size(); ++shard) {
      if (!is_there_[shard]) continue;
      ++known;
      CHASQUI_ASSERT(leaders_[shard].node && leaders_[shard].term, "who leads does so in a term");
    }
    CHASQUI_ASSERT(known == known_, "shards with a leader are counted");
  }

 private:
  struct Leader {
    NodeId node;
    RaftTerm term;
  };
  NodeId self_;
  ShardCount count_;
  std::vector<Leader> leaders_;  // by shard
  std::vector<bool> is_there_;   // by shard: that leader can be asked
  std::size_t known_ = 0;        // shards with a leader
};

}  // namespace chasqui::router
