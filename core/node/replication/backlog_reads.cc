#include "core/node/replication/backlog_reads.h"

#include <map>
#include <utility>
#include <vector>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/node/replication/proposals.h"
#include "core/node/shards.h"

namespace chasqui {

void BacklogReads::notice(const Shard& shard) {
  if (shard.replica.has_lagging_followers()) lagging_.insert(shard.id);
}

void BacklogReads::move(Now now, Outputs& out) {
  if (lagging_.empty()) return;
  std::map<NodeId, std::uint64_t> in_flight;
  std::vector<std::pair<Shard*, ReplicaId>> due;
  for (auto id = lagging_.begin(); id != lagging_.end();) {
    Shard* shard = shards_.find(*id);
    const std::vector<replica::Backlog> backlogs =
        shard == nullptr ? std::vector<replica::Backlog>() : shard->replica.backlogs(now);
    for (const replica::Backlog& backlog : backlogs) {
      if (backlog.is_in_flight) ++in_flight[node_of(backlog.follower)];
      if (!backlog.is_in_flight) due.emplace_back(shard, backlog.follower);
    }
    id = backlogs.empty() ? lagging_.erase(id) : std::next(id);  // The follower's next response gives it a turn.
  }
  for (const auto& [shard, follower] : due) {
    if (reads_ == reads_max || in_flight[node_of(follower)]++ >= limits_.streams_out_max) continue;
    replica::Outputs outputs;
    if (const std::optional<LogRead> read = shard->replica.read_backlog(now, follower, outputs)) {
      ++reads_;
      out.emplace_back(*read);
    }
    proposals_.take(*shard, outputs, out);
  }
}

void BacklogReads::done(Now now, const LogReadDone& in, Outputs& out) {
  if (reads_ == 0) return;
  --reads_;
  Shard* shard = shards_.find(in.request.shard);
  if (shard == nullptr) return;
  replica::Outputs outputs;
  shard->replica.send_backlog(now, in, outputs);
  proposals_.take(*shard, outputs, out);
}

void BacklogReads::check_invariants() const {
  CHASQUI_ASSERT(reads_ <= reads_max, "further batches wait");
}

}  // namespace chasqui
