#include "core/node/replication/fresh_reads.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node/replication/proposals.h"
#include "core/node/service.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

constexpr Duration unfresh_retry = milliseconds(20);

bool lease_holds(Now now, const Shard& shard) {
  if (CHASQUI_CANARY("stale_leader")) return true;
  return shard.replica.reads_fresh(now) && !CHASQUI_MAYBE("lease_unsure");
}

// Counts the waiting reads for which everything that was committed at their arrival has been applied.
std::size_t count_caught_up(const Shard& shard) {
  const std::deque<Unfresh>& reads = shard.leading->unfresh;
  const auto behind = std::ranges::upper_bound(reads, shard.machine.applied_index(), {}, &Unfresh::read_index);
  return static_cast<std::size_t>(behind - reads.begin());
}

}  // namespace

bool FreshReads::is_fresh(Now now, const Shard& shard) {
  if (!shard.led()) return false;
  if (shard.leading->is_fresh) return true;
  return shard.machine.applied_index() >= shard.replica.commit_index() && lease_holds(now, shard);
}

void FreshReads::wait(Now now, Shard& shard, const Asker& asker, std::function<void(Now, Outputs&)> again,
                      Outputs& out) {
  if (!shard.led()) return node_.respond(now, asker, moved_from(node_.router(), shard.id), out);
  if (shard.leading->unfresh.size() >= node_.limits().shard_waiting_commands_max) {
    return node_.refuse(now, asker, client::UNAVAILABLE, too_many_reads, out, 500);
  }
  CHASQUI_ASSERT(!shard.leading->is_fresh, "a read that has waited does not wait again");
  CHASQUI_MARK("read_unfresh");
  shard.leading->unfresh.push_back({asker, shard.replica.commit_index(), std::move(again)});
  shards_.touch(shard.id);
}

// A waiting read needs two things. The entries that were committed at its arrival must be applied. And this node must
// still lead, which is proven by the lease or by an applied barrier that was proposed after the read arrived. An
// earlier barrier proves nothing, because its acknowledgements may predate an election that this leader has not heard
// of.
void FreshReads::serve(Now now, Shard& shard, Outputs& out) {
  Leading& leading = *shard.leading;
  if (leading.unfresh.empty()) return;
  const bool by_barrier = leading.barrier && shard.machine.applied_index() >= leading.barrier;
  const bool by_lease = lease_holds(now, shard);
  if (!by_barrier && !by_lease) {
    if (shard.replica.is_quiesced()) wake(now, shard, out);
    const bool is_due = std::max(leading.barrier_after, leading.successor_due) <= now.mono;
    if (!leading.barrier && is_due && shard.replica.can_propose()) {
      CHASQUI_MARK("read_by_barrier");
      replica::Outputs outputs;
      const absl::StatusOr<RaftIndex> barrier = shard.replica.barrier(now, outputs);
      if (barrier.ok()) {
        leading.barrier = *barrier;
        leading.barrier_covers = leading.unfresh.size();
      }
      proposals_.take(shard, outputs, out);
    }
    leading.unfresh_due = now.mono + unfresh_retry;
    return;
  }
  std::size_t ready = count_caught_up(shard);
  if (!by_lease) ready = std::min(ready, CHASQUI_CANARY("one_read_per_barrier") ? 1 : leading.barrier_covers);
  if (ready == 0) {
    leading.unfresh_due = now.mono + unfresh_retry;
    return;
  }
  const auto later = leading.unfresh.begin() + static_cast<std::ptrdiff_t>(ready);
  const std::vector<Unfresh> waiting(std::make_move_iterator(leading.unfresh.begin()), std::make_move_iterator(later));
  leading.unfresh.erase(leading.unfresh.begin(), later);
  leading.barrier = RaftIndex();
  leading.unfresh_due = now.mono;
  leading.is_fresh = true;
  for (const Unfresh& read : waiting) read.again(now, out);
  leading.is_fresh = false;
}

// A round of heartbeats restores the lease without the disk writes of a barrier.
void FreshReads::wake(Now now, Shard& shard, Outputs& out) {
  CHASQUI_MARK("read_wakes_shard");
  shard.leading->barrier_after = now.mono + limit_ms(node_.limits().heartbeat_ms);
  shard.replica.wake(now);
  replica::Outputs outputs;
  shard.replica.tick(now, outputs);
  proposals_.take(shard, outputs, out);
}

void FreshReads::check_invariants(const Shard& shard) const {
  const Leading& leading = *shard.leading;
  CHASQUI_ASSERT(leading.unfresh.size() <= node_.limits().shard_waiting_commands_max, "one more read is refused");
  CHASQUI_ASSERT(!leading.is_fresh, "reads are fresh by a barrier only while they are served");
  CHASQUI_ASSERT(std::ranges::is_sorted(leading.unfresh, {}, &Unfresh::read_index), "the commit index never falls");
  if (!leading.barrier) return;
  CHASQUI_ASSERT(leading.barrier_covers > 0, "a barrier is proposed for the sake of a read");
  CHASQUI_ASSERT(leading.barrier_covers <= leading.unfresh.size(), "the reads that it covers still wait");
  CHASQUI_ASSERT(leading.barrier <= shard.replica.last_index(), "it is in the log");
}

}  // namespace chasqui
