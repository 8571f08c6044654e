// What a diagnostic has learned about rows and shards anywhere in the cluster.
//
// A lookup of something that has not been fetched returns nothing and records the wish. The caller fetches all wishes
// (runtime/operations/message_trace.h) and runs the diagnostic again, until it has no more.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/keys.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct ClusterView {
  enum class Source : std::uint8_t {
    Leader,
    LocalReplica,  // The leader has not responded, so the rows may be out of date.
    None           // The leader has not responded, and this process has no replica.
  };
  struct Shard {
    Source source = Source::Leader;
    NodeId leader;                // as far as this process knows
    std::vector<NodeId> holders;  // according to the cluster map
    std::map<std::string, std::optional<std::string>> rows;
    std::map<UserId, std::optional<peer::ApiRows::LeaderState>> leader_states;
  };
  struct Wishes {
    std::set<std::string> keys;
    std::set<UserId> leader_states;
  };

  template <class Message>
  [[nodiscard]] std::optional<Message> row(const std::string& key) {
    const ShardId shard = keys::shard_of(key).value_or(ShardId());
    const auto [found, is_new] = shards[shard].rows.try_emplace(key);
    if (is_new) wishes[shard].keys.insert(key);
    const std::optional<std::string>& value = found->second;
    Message message;
    return value && message.ParseFromString(*value) ? std::optional(std::move(message)) : std::nullopt;
  }

  // Returns nothing if the leader has not responded, or runs a version that cannot report its state.
  [[nodiscard]] std::optional<peer::ApiRows::LeaderState> leader_state(ShardId shard, UserId user = {}) {
    const auto [found, is_new] = shards[shard].leader_states.try_emplace(user);
    if (is_new) wishes[shard].leader_states.insert(user);
    // A leader that cannot serve reads may have been deposed.
    return shards[shard].source == Source::Leader ? found->second : std::nullopt;
  }

  ShardCount first_cell_shards;
  NodeId own;  // the first core node of this process
  std::map<ShardId, Shard> shards = {};
  std::map<ShardId, Wishes> wishes = {};
};

}  // namespace chasqui
