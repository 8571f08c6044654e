// Fetches the rows of commands from the disk on other threads, so that a cache miss does not stall the core node.
//
// There are two places to wait. A leader delays a command before proposing it, until its predicted rows are cached,
// which lets the shard's other conversations pass. Any replica delays a committed entry before applying it, and with it
// the shard's later entries. A leader does that only for entries that need a dry run (core/shard/read_set.h). The
// shard's reads wait meanwhile (fresh_reads.h).
//
// A prefetch only warms the store's cache: apply still reads each row itself and can therefore never see a stale copy.
// If too much is waiting, or the rows do not stay in the cache, commands proceed without their rows.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>
#include "core/io.h"
#include "core/node/outcome.h"
#include "core/replica/replica.h"
#include "proto/log.pb.h"

namespace chasqui {

struct Shard;
class Proposals;
class Rows;
class Shards;

class Prefetcher {
 public:
  using Continuation = std::function<void(Now, log::Command&, Outputs&)>;

  // All arguments must outlive this object.
  Prefetcher(const Limits& limits, Rows& rows, Proposals& proposals)
      : limits_(limits), rows_(rows), proposals_(proposals) {}

  // Calls `then` exactly once: immediately if the command's rows are cached, and otherwise after they have been
  // fetched or the leadership has ended. The order is preserved among the sends and marks of one user in one
  // conversation, among one user's commands about devices, among one user's uploads, among the shard's Notify
  // commands, and among all its other commands.
  template <class Then>
  void when_cached(Now now, Shard& shard, log::Command command, Then then, Outputs& out) {
    std::vector<std::string> missing;
    if (is_ready(shard, command, missing)) return then(now, command, out);
    delay(now, shard, {std::move(command), std::move(then)}, std::move(missing), out);
  }
  // Queues a background command for proposal once its rows are cached. If they had to be fetched, it waits for the next
  // tick instead of costing a sync of its own. `proposer` is also called if the command is rejected.
  void propose(Now now, Shard& shard, log::Command command, Proposer proposer, Outputs& out);
  // The shard is no longer led here. Continues all its commands.
  void leadership_ended(Now now, ShardId shard, Outputs& out);

  // Returns true if the replica must not apply `entry` yet. Proposals::take_committed() then returns it again later.
  [[nodiscard]] bool delays(Shard& shard, const replica::Committed& entry, Outputs& out);

  [[nodiscard]] std::uint64_t memory_bytes() const { return waiting_bytes_; }
  [[nodiscard]] std::uint64_t reads() const { return reads_; }
  void check_invariants(const Shards& shards) const;

 private:
  struct Waiting {
    log::Command command;
    Continuation then;
    int rounds = 0;  // of fetches for this command
  };
  enum class Subject : std::uint8_t { Conversation, Index, Files, Devices, Shard };
  // Commands with the same key keep their order.
  struct QueueKey {
    ShardId shard;
    Subject subject = Subject::Conversation;
    std::string conversation = {};
    std::uint64_t user = 0;
    auto operator<=>(const QueueKey&) const = default;
  };
  using Queue = std::deque<Waiting>;  // the rows of the first command are being fetched

  [[nodiscard]] static QueueKey queue_of(ShardId shard, const log::Command& command);
  [[nodiscard]] bool is_ready(Shard& shard, const log::Command& command, std::vector<std::string>& missing) const;
  void delay(Now now, Shard& shard, Waiting waiting, std::vector<std::string> missing, Outputs& out);
  [[nodiscard]] bool fetch_first(Shard& shard, const QueueKey& key, std::vector<std::string> missing, Outputs& out);
  void advance(Now now, Shard& shard, const QueueKey& key, Outputs& out);
  void continue_first(Now now, const QueueKey& key, Outputs& out);
  [[nodiscard]] bool fetch(std::vector<std::string> keys, std::function<void(Now, Outputs&)> done, Outputs& out);

  const Limits& limits_;
  Rows& rows_;
  Proposals& proposals_;
  std::map<QueueKey, std::shared_ptr<Queue>> queues_;  // none is empty; a fetch holds a weak pointer to its queue
  std::uint64_t waiting_bytes_ = 0;                    // at most shard_waiting_bytes_max between steps
  std::uint64_t reads_ = 0;                            // in flight
};

}  // namespace chasqui
