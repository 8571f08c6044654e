// What users say of others, at the leader of their shard: who asks hears it, and so does the shard of the conversation
// (docs/decisions/0013-gates.md). What waits there for such answers: sends.h.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

#include "core/base/trust.h"
#include "core/gateway/bucket.h"
#include "core/gateway/request_rates.h"
#include "core/io.h"
#include "core/node/outcome.h"
#include "core/router/router.h"
#include "proto/log.pb.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct Shard;
class Service;

class Gates {
 public:
  Gates(const router::Router& router, Service& node, std::size_t rate_entries_max)
      : router_(router),
        node_(node),
        first_messages_(rate_entries_max),
        adds_(rate_entries_max),
        trusted_adds_(rate_entries_max) {}

  // Also counts how often that user writes to strangers, and adds people: he is refused above his rate.
  void serve(Now now, Shard& shard, const Asker& asker, const peer::GateQuery& query, Outputs& out);
  // Is that what a user has said of another, told by who may tell it?
  [[nodiscard]] bool is_stance(const log::Command& command, ShardId shard, NodeId from) const;

  [[nodiscard]] std::size_t rate_entries_most() const {
    return std::max({first_messages_.size(), adds_.size(), trusted_adds_.size()});
  }
  void check_invariants() const {
    first_messages_.check_invariants();
    adds_.check_invariants();
    trusted_adds_.check_invariants();
  }

 private:
  // Serves a query that names no other users. It reads the account, so a change of role takes effect immediately.
  void charge(Now now, const Shard& shard, const Asker& asker, const peer::GateQuery& query, Outputs& out);
  std::optional<gateway::RateRefusal> take_tokens(MonoTime now, const peer::GateQuery& query, AccountKind kind);

  const router::Router& router_;
  Service& node_;
  gateway::BucketTable<UserId> first_messages_;  // to strangers, by users of shards led here
  gateway::BucketTable<UserId> adds_;            // people added to groups, likewise
  gateway::BucketTable<UserId> trusted_adds_;    // the same, by users who are not strangers to them
};

}  // namespace chasqui
