#include "core/node/replication/prefetcher.h"
#include <algorithm>
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node/replication/proposals.h"
#include "core/node/replication/rows.h"
#include "core/node/shards.h"
#include "core/node_sizes.h"
#include "core/shard/read_set.h"

namespace chasqui {

namespace {

// One round finds the rows that a command names, and the next finds the rows that these name. The third is for rows
// that left the cache in between. The limit guarantees progress with a cache that is too small.
constexpr int prefetch_rounds_max = 3;
// A dry run finds one row per round, so an entry gets further rounds as long as each of them loads a row.
constexpr int entry_rounds_max = 64;
constexpr std::size_t prefetch_keys_per_read = 8;  // separate reads run in parallel

std::uint64_t waiting_bytes_of(const log::Command& command) {
  constexpr std::uint64_t overhead_bytes = 512;
  return command.ByteSizeLong() + overhead_bytes;
}

// A leader has fetched the rows of all other commands before proposing them.
bool next_entry_needs_dry_run(const Leading& leading) {
  return !leading.in_flight.empty() && leading.in_flight.front().needs_dry_run;
}

}  // namespace

bool Prefetcher::fetch(std::vector<std::string> keys, std::function<void(Now, Outputs&)> done, Outputs& out) {
  std::ranges::sort(keys);  // neighbouring rows share a disk block
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  const std::size_t reads = (keys.size() + prefetch_keys_per_read - 1) / prefetch_keys_per_read;
  CHASQUI_ASSERT(reads > 0, "only missing rows are fetched");
  if (rows_.reads() + reads > prefetch_reads_max(limits_.reads_outstanding_max)) return false;
  reads_ += reads;
  const auto finished = [this, left = std::make_shared<std::size_t>(reads), done = std::move(done)](Now now, ReadDone&,
                                                                                                    Outputs& more) {
    CHASQUI_ASSERT(reads_ > 0 && *left > 0, "each read ends once");
    --reads_;
    if (--*left == 0) done(now, more);
  };
  std::vector<RangeRead> rows;
  for (std::string& key : keys) {
    rows.push_back(RangeRead::row(std::move(key)));
    if (rows.size() == prefetch_keys_per_read) rows_.prefetch(std::exchange(rows, {}), finished, out);
  }
  if (!rows.empty()) rows_.prefetch(std::move(rows), finished, out);
  return true;
}

bool Prefetcher::delays(Shard& shard, const replica::Committed& entry, Outputs& out) {
  if (entry.type != EntryType::Command || entry.payload == nullptr) return false;
  if (shard.led() && !next_entry_needs_dry_run(*shard.leading)) return false;
  const int rounds = std::exchange(shard.prefetch_rounds, 0);
  CHASQUI_ASSERT(rounds <= entry_rounds_max, "an entry is applied after its last round of fetches");
  if (rounds == entry_rounds_max || !Proposals::may_hold(shard)) return false;
  std::vector<std::string> missing;
  const bool has_loaded_row = shard.machine.find_uncached_in_entry(*entry.payload, missing);
  if (rounds >= prefetch_rounds_max && !has_loaded_row) return false;
  const auto release = [this, id = shard.id](Now, Outputs&) { proposals_.release(id); };
  if (missing.empty() || !fetch(std::move(missing), release, out)) return false;
  CHASQUI_MARK("entry_waits_for_rows");
  shard.prefetch_rounds = rounds + 1;
  proposals_.hold(shard.id, entry);
  return true;
}

Prefetcher::QueueKey Prefetcher::queue_of(ShardId shard, const log::Command& command) {
  if (command.has_send()) return {shard, Subject::Conversation, command.send().conversation(), command.send().sender()};
  if (command.has_mark()) return {shard, Subject::Conversation, command.mark().conversation(), command.mark().user()};
  if (command.has_notify()) return {shard, Subject::Index};
  if (command.has_store_blob()) return {shard, Subject::Files, {}, command.store_blob().user()};
  if (const UserId user = shard::named_device(command).user) return {shard, Subject::Devices, {}, user.value()};
  return {shard, Subject::Shard};
}

bool Prefetcher::is_ready(Shard& shard, const log::Command& command, std::vector<std::string>& missing) const {
  if (!shard.led()) return true;
  if (!queues_.empty() && queues_.contains(queue_of(shard.id, command))) return false;
  shard.machine.find_uncached(command, missing);
  return missing.empty();
}

void Prefetcher::delay(Now now, Shard& shard, Waiting waiting, std::vector<std::string> missing, Outputs& out) {
  CHASQUI_MARK("command_waits_for_rows");
  const QueueKey key = queue_of(shard.id, waiting.command);
  const auto [queue, is_new] = queues_.try_emplace(key);
  if (is_new) queue->second = std::make_shared<Queue>();
  waiting_bytes_ += waiting_bytes_of(waiting.command);
  queue->second->push_back(std::move(waiting));
  const bool has_room = waiting_bytes_ <= limits_.shard_waiting_bytes_max;
  if (has_room && (!is_new || fetch_first(shard, key, std::move(missing), out))) return;
  while (queues_.contains(key)) continue_first(now, key, out);
}

bool Prefetcher::fetch_first(Shard& shard, const QueueKey& key, std::vector<std::string> missing, Outputs& out) {
  const std::shared_ptr<Queue>& queue = queues_.at(key);
  if (missing.empty() || ++queue->front().rounds > prefetch_rounds_max) return false;
  const auto fetched = [this, &shard, key, same = std::weak_ptr(queue)](Now now, Outputs& more) {
    if (!same.expired()) advance(now, shard, key, more);
  };
  return fetch(std::move(missing), fetched, out);
}

void Prefetcher::advance(Now now, Shard& shard, const QueueKey& key, Outputs& out) {
  while (queues_.contains(key)) {
    std::vector<std::string> missing;
    shard.machine.find_uncached(queues_.at(key)->front().command, missing);
    if (fetch_first(shard, key, std::move(missing), out)) return;
    continue_first(now, key, out);
  }
}

void Prefetcher::continue_first(Now now, const QueueKey& key, Outputs& out) {
  Queue& queue = *queues_.at(key);
  Waiting first = std::move(queue.front());
  queue.pop_front();
  if (queue.empty()) queues_.erase(key);
  CHASQUI_ASSERT(waiting_bytes_ >= waiting_bytes_of(first.command), "a waiting command is counted");
  waiting_bytes_ -= waiting_bytes_of(first.command);
  first.then(now, first.command, out);
}

void Prefetcher::propose(Now now, Shard& shard, log::Command command, Proposer proposer, Outputs& out) {
  auto enqueue = [this, &shard, asked_at = now.mono, proposer = std::move(proposer)](Now then, log::Command& ready,
                                                                                     Outputs& more) mutable {
    const bool has_missed_tick = shard.led() && then.mono > asked_at;
    const MonoTime due = has_missed_tick ? shard.leading->tick.next(then) : then.mono;
    proposals_.enqueue_or_tell(shard, ready, std::move(proposer), then, due, more);
  };
  when_cached(now, shard, std::move(command), std::move(enqueue), out);
}

void Prefetcher::leadership_ended(Now now, ShardId shard, Outputs& out) {
  for (;;) {
    const auto next = queues_.lower_bound({shard});
    if (next == queues_.end() || next->first.shard != shard) return;
    CHASQUI_MARK("leadership_ends_amid_prefetch");
    continue_first(now, QueueKey(next->first), out);
  }
}

void Prefetcher::check_invariants(const Shards& shards) const {
  std::uint64_t bytes = 0;
  for (const auto& [key, queue] : queues_) {
    CHASQUI_ASSERT(shards.led(key.shard) != nullptr, "commands wait for their rows only at the leader");
    CHASQUI_ASSERT(!queue->empty(), "a queue ends with its last command");
    CHASQUI_ASSERT(queue->front().rounds >= 1 && queue->front().rounds <= prefetch_rounds_max,
                   "the first command's rows are being fetched, for a limited number of rounds");
    for (const Waiting& waiting : *queue) {
      CHASQUI_ASSERT(queue_of(key.shard, waiting.command) == key, "a command waits behind those that it must not pass");
      bytes += waiting_bytes_of(waiting.command);
    }
  }
  CHASQUI_ASSERT(bytes == waiting_bytes_, "the count of bytes equals the commands that wait");
  CHASQUI_ASSERT(bytes <= limits_.shard_waiting_bytes_max, "beyond the limit, commands proceed without their rows");
  CHASQUI_ASSERT(reads_ <= rows_.reads(), "a prefetch counts among the node's reads");
  CHASQUI_ASSERT(queues_.size() + proposals_.shards_held() <= reads_, "whatever waits for rows has a read in flight");
}

}  // namespace chasqui
