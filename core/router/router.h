// Where a request goes: the shard of what it concerns, and the node that leads that shard.
//
// Leaders are hints: a wrong one is answered by `not leader, try N`, never by a wrong result. Of two hints for one
// shard the one of the higher term stays. A hint is accepted for any shard, because the node's cluster map may lack the
// newest cells.
#pragma once

#include <algorithm>
#include <cstdint>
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
      : self_(self), count_(shards), leaders_(shards.value), flags_(shards.value, expected | required) {
    expected_missing_ = required_missing_ = shards.value;
  }

  // `all` are the shards that should have a leader. Of these, the node needs `needed` to be ready.
  void expect(const std::vector<ShardId>& all, const std::vector<ShardId>& needed) {
    for (std::uint8_t& flags : flags_) flags &= has_leader;
    for (const ShardId shard : all) grow_to(shard) |= expected;
    for (const ShardId shard : needed) grow_to(shard) |= required;
    expected_missing_ = count_missing(expected);
    required_missing_ = count_missing(required);
  }

  [[nodiscard]] ShardCount shards() const { return count_; }

  [[nodiscard]] Route of_user(UserId user) const { return of(shard_of(user, count_)); }
  [[nodiscard]] Route of_conversation(const ConversationId& c) const { return of(shard_of(c, count_)); }
  [[nodiscard]] Route of_handle(std::string_view handle) const { return of(shard_of_handle(handle, count_)); }
  [[nodiscard]] Route of(ShardId shard) const {
    const bool is_led = shard.value() < flags_.size() && (flags_[shard.value()] & has_leader) != 0;
    const NodeId leader = is_led ? leaders_[shard.value()].node : NodeId();
    return {shard, leader, leader == self_};
  }

  // `node` 0: the leader of that term is gone.
  void leads(ShardId shard, NodeId node, RaftTerm term) {
    std::uint8_t& flags = grow_to(shard);
    Leader& leader = leaders_[shard.value()];
    if (term < leader.term) return;
    set_led(flags, static_cast<bool>(node));
    if (node || term > leader.term) leader = {node, term};
  }
  // Says nothing about terms: it may lead on, but cannot be asked.
  void lost(NodeId node) {
    for (std::size_t shard = 0; shard < leaders_.size(); ++shard) {
      if (leaders_[shard].node == node) set_led(flags_[shard], false);
    }
  }
  // Who led in term(), though it may be gone or lost; 0: not known.
  [[nodiscard]] NodeId last_leader(ShardId shard) const {
    return shard.value() < leaders_.size() ? leaders_[shard.value()].node : NodeId();
  }
  [[nodiscard]] RaftTerm term(ShardId shard) const {
    return shard.value() < leaders_.size() ? leaders_[shard.value()].term : RaftTerm();
  }
  [[nodiscard]] std::size_t shard_end() const { return leaders_.size(); }  // no later shard has a known leader
  [[nodiscard]] bool all_led() const { return required_missing_ == 0; }    // of the needed shards
  [[nodiscard]] std::size_t without_leader() const { return expected_missing_; }
  void check_invariants() const {
    for (std::size_t shard = 0; shard < leaders_.size(); ++shard) {
      if ((flags_[shard] & has_leader) == 0) continue;
      CHASQUI_ASSERT(leaders_[shard].node && leaders_[shard].term, "who leads does so in a term");
    }
    CHASQUI_ASSERT(count_missing(expected) == expected_missing_ && count_missing(required) == required_missing_,
                   "shards without a leader are counted");
  }

 private:
  struct Leader {
    NodeId node;
    RaftTerm term;
  };
  static constexpr std::uint8_t has_leader = 1;  // and it can be asked
  static constexpr std::uint8_t expected = 2;
  static constexpr std::uint8_t required = 4;

  std::uint8_t& grow_to(ShardId shard) {
    CHASQUI_ASSERT(shard.value() < shard_ids_max, "a shard's number has 16 bits");
    if (shard.value() >= flags_.size()) {
      leaders_.resize(shard.value() + 1);
      flags_.resize(shard.value() + 1);
    }
    return flags_[shard.value()];
  }
  void set_led(std::uint8_t& flags, bool is_led) {
    if (((flags & has_leader) != 0) == is_led) return;
    flags ^= has_leader;
    if ((flags & expected) != 0) is_led ? --expected_missing_ : ++expected_missing_;
    if ((flags & required) != 0) is_led ? --required_missing_ : ++required_missing_;
  }
  [[nodiscard]] std::size_t count_missing(std::uint8_t flag) const {
    const auto is_missing = [flag](std::uint8_t flags) { return (flags & (flag | has_leader)) == flag; };
    return static_cast<std::size_t>(std::ranges::count_if(flags_, is_missing));
  }

  NodeId self_;
  ShardCount count_;
  std::vector<Leader> leaders_;      // by shard
  std::vector<std::uint8_t> flags_;  // by shard
  std::size_t expected_missing_ = 0;
  std::size_t required_missing_ = 0;
};

}  // namespace chasqui::router
