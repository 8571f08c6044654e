// Tells a deleted account from one that never existed.
//
// A deletion leaves a tombstone from feature level 9 on. An older one is known by the user's index, which remains.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/keys.h"
#include "core/node/service.h"
#include "core/shard/records.h"

namespace chasqui {

// What to read about a user who has no account.
[[nodiscard]] inline std::vector<RangeRead> account_traces(ShardId shard, UserId user) {
  RangeRead own_rows = RangeRead::row(keys::account(shard, user));
  own_rows.begin.pop_back();  // all keys of a user begin like that of the account
  own_rows.end = keys::prefix_end(own_rows.begin);
  return {RangeRead::row(shard::deleted_key(shard, user)), own_rows};
}

[[nodiscard]] inline bool has_traces(const ReadDone& traces) {
  return std::ranges::any_of(traces.results, [](const RangeResult& result) { return !result.rows.empty(); });
}

// A restore can lose an account while devices still have its ID, and someone else can then take its username. Direct
// messages, additions to groups and blocks all refuse such an ID. A cluster that was never restored accepts unused IDs,
// as released versions do.
[[nodiscard]] inline bool may_have_lost_accounts(const Shard& shard) {
  return shard.machine.history_epoch() > HistoryEpoch(1);
}

[[nodiscard]] inline bool is_lost_account(const Shard& asking, const peer::GateAnswer& answer) {
  return answer.status() == log::ACCOUNT_UNKNOWN && may_have_lost_accounts(asking);
}

}  // namespace chasqui
