#include "core/node/messaging/refresher.h"

#include <algorithm>
#include <vector>

#include "core/base/check.h"
#include "core/node/asks.h"
#include "core/node/messaging/receipts.h"

namespace chasqui {
namespace {

constexpr Duration refresh_scan_delay = milliseconds(250);  // The leader changes of one failure share a scan.
constexpr std::size_t refresh_scan_sessions_max = 512;      // in one step
constexpr Duration refresh_timeout = seconds(3);

}  // namespace

Refresher::Refresher(NodeId self, const router::Router& router, gateway::Gateway& gateway, ShardAsks& asks,
                     const Receipts& receipts)
    : router_(router),
      gateway_(gateway),
      asks_(asks),
      receipts_(receipts),
      delay_(limit_ms(750 + ((self.value() * 2'654'435'761U >> 16) % 750))) {}

void Refresher::leader_known(Now now, ShardId shard) {
  if (gateway_.by_shard().empty()) return;
  to_scan_.insert(shard);
  scan_due_ = earlier(scan_due_, now.mono + refresh_scan_delay);
}

void Refresher::scan(Now now) {
  if (scanning_.empty()) scanning_.swap(to_scan_);
  const auto next = gateway_.mark_sources_stale(now, scanning_, scan_from_, refresh_scan_sessions_max);
  scan_from_ = next.value_or(SessionId());
  if (next) {
    scan_due_ = now.mono + milliseconds(2);
    return;
  }
  scanning_.clear();
  scan_due_ = to_scan_.empty() ? MonoTime::never() : now.mono + refresh_scan_delay;
}

void Refresher::collect(Now now) {
  for (const gateway::Gateway::Stale& stale : gateway_.take_stale()) {
    Queue& queue = queues_[stale.source];
    if (queue.waiting.empty()) {
      queue.not_before = now.mono + delay_;
      turns_.emplace(queue.not_before, stale.source);
    }
    if (queue.waiting.emplace(!stale.has_written, stale.session).second) ++queued_;
  }
  start_due_ = turns_.empty() || in_flight_ == in_flight_max ? MonoTime::never() : turns_.begin()->first;
  if (budget_ == 0) start_due_ = std::max(start_due_, period_end_);
}

void Refresher::run(Now now, Outputs& out) {
  if (scan_due_ <= now.mono) scan(now);
  if (!turns_.empty()) start_due(now, out);
}

void Refresher::start_due(Now now, Outputs& out) {
  if (period_end_ <= now.mono) {
    period_end_ = now.mono + period;
    budget_ = pairs_per_period_max;
  }
  while (!turns_.empty() && turns_.begin()->first <= now.mono && budget_ > 0 && in_flight_ < in_flight_max) {
    const ShardId shard = turns_.begin()->second;
    turns_.erase(turns_.begin());
    const auto found = queues_.find(shard);
    if (found == queues_.end()) continue;
    Queue& queue = found->second;
    // The scan for the next leader finds these sessions again.
    if (!router_.of(shard).leader) queued_ -= std::exchange(queue.waiting, {}).size();
    if (queue.waiting.empty()) {
      if (queue.in_flight.empty()) queues_.erase(found);
    } else if (now.mono < queue.not_before) {
      turns_.emplace(queue.not_before, shard);
    } else if (queue.in_flight.size() < shard_in_flight_max) {
      start(now, shard, queue, out);
    }
  }
}

// Starts one pair. Two refreshes of a pair never overlap, because the older result could arrive last.
void Refresher::start(Now now, ShardId shard, Queue& queue, Outputs& out) {
  const auto is_free = [&queue](const auto& pair) { return !queue.in_flight.contains(pair.second); };
  const auto next = std::find_if(queue.waiting.begin(), queue.waiting.end(), is_free);
  if (next == queue.waiting.end()) return;
  const SessionId session = next->second;
  queue.waiting.erase(next);
  --queued_;
  --budget_;
  turns_.emplace(now.mono, shard);
  std::vector<gateway::Request> requests = gateway_.begin_refresh(now, session, shard);
  if (requests.empty()) return;
  queue.in_flight[session] = requests.size();
  ++in_flight_;
  const auto then = [this, shard, session](Now later, Outcome& outcome, Outputs& more) {
    finish(later, shard, session, outcome, more);
  };
  for (gateway::Request& request : requests) {
    auto part = part_of(request);
    part->deadline = now.mono + refresh_timeout;
    part->frame.Swap(&request.frame);
    asks_.ask_on_behalf(now, shard, std::move(part), then, out);
  }
}

void Refresher::finish(Now now, ShardId shard, SessionId session, Outcome& outcome, Outputs& out) {
  Queue& queue = queues_.at(shard);
  if (--queue.in_flight.at(session) == 0) {
    queue.in_flight.erase(session);
    --in_flight_;
    turns_.emplace(now.mono, shard);
  }
  if (auto* response = std::get_if<client::ServerFrame>(&outcome)) {
    if (receipts_.may_push_older(response->marks())) return gateway_.mark_session_stale(session, shard);
    if (response->has_presences()) asks_.told({session}, response->presences());
    return gateway_.end_refresh(now, session, shard, *response, out);
  }
  const auto* refusal = std::get_if<gateway::Refusal>(&outcome);
  if (refusal == nullptr || (refusal->code != client::UNAVAILABLE && refusal->code != client::ABORTED)) return;
  queue.not_before = now.mono + delay_;
  gateway_.mark_session_stale(session, shard);
}

void Refresher::check_invariants() const {
  std::set<ShardId> with_turn;
  for (const auto& [due, shard] : turns_) with_turn.insert(shard);
  std::size_t queued = 0;
  std::size_t in_flight = 0;
  for (const auto& [shard, queue] : queues_) {
    CHASQUI_ASSERT(queue.in_flight.size() <= shard_in_flight_max, "a leader gets few refreshes from each node");
    CHASQUI_ASSERT(!queue.in_flight.empty() || with_turn.contains(shard), "a queue awaits a response or its turn");
    queued += queue.waiting.size();
    in_flight += queue.in_flight.size();
  }
  CHASQUI_ASSERT(queued == queued_ && in_flight == in_flight_ && in_flight <= in_flight_max, "all pairs are counted");
  CHASQUI_ASSERT((to_scan_.empty() && scanning_.empty()) == (scan_due_ == MonoTime::never()), "a scan has a deadline");
}

}  // namespace chasqui
