// The expected push queues of a shard (records.proto, PushQueue). The tests have too few conversations to fill one.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "proto/records.pb.h"
#include "sim/model/model.h"

namespace chasqui::model {

class PushQueues {
 public:
  // Call this after the model has applied a Notify. `before` is the previous index entry.
  void add(const sim::Model& model, UserId user, const ConversationId& id, const sim::Model::IndexEntry& before,
           LogTime now, std::uint32_t level);
  void finish(const sim::Model& model, const log::FinishPush& command, LogTime now);
  // Call this after every command. A queue ends with its subscription, and a new endpoint ends its backoff.
  void follow_subscriptions(const sim::Model& model);

  [[nodiscard]] std::map<std::string, std::string> rows(ShardId shard) const;

 private:
  using Item = records::PushQueue::Item;
  struct Queue {
    std::vector<Item> items;
    records::PushQueue backoff;  // without items
    std::string endpoint_and_keys;
  };

  std::map<std::pair<UserId, DeviceId>, Queue> queues_;
};

}  // namespace chasqui::model
