// Serves the polls of bots at the leaders of their shards, and keeps those that find no event until one arrives.
//
// A bot's queue is its pending records together with the index updates that are not yet committed. A poll thus learns
// of an event as early as a session does. It is registered before the queue is read, so no event slips between the two.
//
// A waiting poll has no timer and gets no response when its time is up: its caller has a deadline of its own. At most
// polls_bot_max of one bot wait, including those that have expired or whose client has disconnected.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/node/service.h"

namespace chasqui {

class EventPolls {
 public:
  explicit EventPolls(Service& node) : node_(node) {}

  // Responds with a peer.ApiRows that has at most poll_conversations_max backlogs. `more` says that others may exist.
  void serve(Now now, Shard& shard, const Asker& asker, UserId bot, const peer::ApiQuery::Poll& query, Outputs& out);
  // Call this before you propose a poll's confirmation. The events must be in a pending record by then, or the index
  // update that is still on its way would queue them again.
  void before_confirming(Now now, Shard& shard, const log::FinishWork& confirmation);

  // The shard has accepted these index updates.
  void announce(Now now, Shard& shard, const peer::NotifyBatch& batch, Outputs& out);
  // The user's tokens, webhook or pending records have changed.
  void review(Now now, Shard& shard, UserId user, Outputs& out);
  void follows(Now now, ShardId shard, Outputs& out);

  [[nodiscard]] std::uint64_t memory_bytes() const { return polls_.size() * 200; }
  void check_invariants() const;

 private:
  using Key = std::pair<UserId, std::uint64_t>;  // the number orders a bot's polls by age
  using Heads = std::vector<std::pair<ConversationId, std::uint64_t>>;
  struct Poll {
    Asker asker;
    peer::ApiQuery::Poll query;
    MonoTime expires;
    bool is_waiting = false;   // otherwise, the queue is being read
    bool is_outdated = false;  // that read may miss a change
  };

  void read_queue(Now now, Shard& shard, const Key& key, const Poll& poll, Outputs& out);
  void take_queue(Now now, Shard& shard, const Key& key, const Heads& uncommitted, const ReadDone& done, Outputs& out);
  void wait(Now now, const Key& key, Poll poll, Outputs& out);
  // Removes the bot's waiting polls, and returns those that have not expired. The others will read the queue again.
  [[nodiscard]] std::vector<std::pair<Key, Poll>> wake(Now now, UserId bot);
  void announce(Now now, Shard& shard, UserId bot, const peer::NotifyItem& item, Outputs& out);

  Service& node_;
  std::map<Key, Poll> polls_;  // only of the shards that are led here
  std::uint64_t last_number_ = 0;
};

}  // namespace chasqui
