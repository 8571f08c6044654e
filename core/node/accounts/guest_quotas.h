// The quotas of confined applications. The leader of the bot's shard counts them in memory, so they hold for the whole
// cluster, and a new leader begins with full buckets.
#pragma once

#include <optional>

#include "core/gateway/request_rates.h"
#include "core/node/outcome.h"

namespace chasqui {

class GuestQuotas {
 public:
  explicit GuestQuotas(const Limits& limits) : limits_(limits) {}

  [[nodiscard]] Outcome charge(MonoTime now, UserId application, const peer::ApiQuery::Quota& use, Outputs& out);
  void check_invariants() const;

 private:
  std::optional<gateway::RateRefusal> take(MonoTime now, UserId application, const peer::ApiQuery::Quota& use);

  const Limits& limits_;
  gateway::BucketTable<UserId> sign_ups_{limits_.rate_entries_max};
  gateway::BucketTable<UserId> uploads_{limits_.rate_entries_max};
  gateway::BucketTable<UserId> guest_uploads_{limits_.rate_entries_max};
};

}  // namespace chasqui
