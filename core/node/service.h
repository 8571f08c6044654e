// What a request may do at the leader of its shard: read fresh, propose, ask another shard, answer, refuse.
//
// Requests (core/node/requests/) know this, the shard and nothing else of the node. So do its other parts, with each
// other.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/account_policy.h"
#include "core/node/answers.h"
#include "core/node/integrity/clock_guard.h"
#include "core/node/outcome.h"
#include "core/node/shard.h"
#include "core/router/router.h"
#include "core/wire/cells.h"
#include "proto/records.pb.h"

namespace chasqui {

class Prefetcher;

// A read for a search.
struct SearchRead {
  UserId user;
  std::uint64_t charged_events = 0;  // against the user's `search_events_user_burst`
  std::vector<RangeRead> ranges = {};
  std::shared_ptr<const RowFilter> filter = nullptr;  // see Read::filter
};

class Service {
 public:
  using Continuation = std::function<void(Now, ReadDone&, Outputs&)>;
  using Answer = std::function<Outcome(const shard::Reply&)>;

  // Who asked hears it, wherever they are. Each ask is answered once.
  virtual void respond(Now now, const Asker& asker, Outcome outcome, Outputs& out) = 0;
  void refuse(Now now, const Asker& asker, client::Code code, std::string message, Outputs& out,
              std::uint32_t retry_after_ms = 0);

  // Reads for whoever asks, who is refused if too many are under way.
  void read_for(Now now, const Asker& asker, std::vector<RangeRead> ranges, Continuation then, Outputs& out);
  // Likewise, once it is certain that nobody else leads the shard (R5).
  void read_fresh(Now now, Shard& shard, const Asker& asker, std::vector<RangeRead> ranges, Continuation then,
                  Outputs& out);
  // False: too many reads are under way, and `then` is not kept.
  virtual bool read(std::vector<RangeRead> ranges, Continuation then, Outputs& out) = 0;
  // It waits for room instead, before all other reads. False: too many wait.
  virtual bool read_in_turn(std::vector<RangeRead> ranges, Continuation then, Outputs& out) = 0;

  // Like read_for(), but on a worker of its own. The asker is also refused if the user has searched too much.
  virtual void scan_for(Now now, const Asker& asker, SearchRead scan, Continuation then, Outputs& out) = 0;

  // Whether that is certain now. If not, `again` is called when it is, or the asker is sent elsewhere.
  template <class Again>
  bool fresh(Now now, Shard& shard, const Asker& asker, Again again, Outputs& out) {
    if (is_fresh(now, shard)) return true;
    wait_until_fresh(now, shard, asker, std::move(again), out);
    return false;
  }
  [[nodiscard]] virtual bool is_fresh(Now now, const Shard& shard) const = 0;
  virtual void wait_until_fresh(Now now, Shard& shard, const Asker& asker, std::function<void(Now, Outputs&)> again,
                                Outputs& out) = 0;

  // Calls `then` exactly once, when the command's rows are cached or the shard is no longer led here (prefetcher.h).
  void when_cached(Now now, Shard& shard, log::Command command, std::function<void(Now, log::Command&, Outputs&)> then,
                   Outputs& out);

  // Proposes it for somebody, who hears `answer` of what was applied, or why it was not. `stores_content`: refused
  // where the disk is nearly full.
  void propose_for(Now now, Shard& shard, const Asker& asker, const log::Command& command, MonoTime deadline,
                   bool stores_content, Answer answer, Outputs& out);
  // nullopt: it waits, and the proposer will hear. Else why not, and he does not; certainly not proposed.
  virtual std::optional<Outcome> enqueue(Shard& shard, const log::Command& command, Proposer proposer, Now now,
                                         MonoTime deadline, bool stores_content) = 0;

  // What the leader of another shard must say before this goes on.
  virtual void ask_shard(Now now, ShardId shard, MonoTime deadline, ShardAsk what, Outputs& out) = 0;
  // Makes `entry` commit to the access log together with `command` (core/api/access_log.h).
  virtual void add_access_entry(Now now, log::Command& command, ShardId shard, records::Audit entry) = 0;
  // Records whether the user is looking at that device, which postpones push notifications.
  virtual void set_attention(Now now, UserId user, DeviceId device, bool is_active) = 0;
  // Sends a frame that is never stored, and may be lost, to the sessions of `users`, or just to their device `only`.
  virtual void relay_to_sessions(Now now, const std::vector<UserId>& users, DeviceId only,
                                 const client::ServerFrame& frame, Outputs& out) = 0;

  [[nodiscard]] virtual Prefetcher& prefetcher() = 0;
  [[nodiscard]] virtual const Limits& limits() const = 0;
  [[nodiscard]] virtual const AccountPolicy& policy() const = 0;
  [[nodiscard]] virtual const router::Router& router() const = 0;
  [[nodiscard]] virtual const wire::Cells& cells() const = 0;  // of the cluster map in force
  [[nodiscard]] virtual std::uint32_t region() const = 0;      // of this node
  [[nodiscard]] virtual const ClockGuard& clock() const = 0;
  [[nodiscard]] virtual std::uint32_t agreed_level() const = 0;  // the cluster's feature level, as far as it is known
  [[nodiscard]] virtual std::int64_t client_cutoff_ms() const = 0;  // see client.Pong.erase_before_ms

 protected:
  ~Service() = default;
};

// Where the shard is led, as far as that is known, for who has asked here in vain.
[[nodiscard]] inline Moved moved_from(const router::Router& router, ShardId shard, bool may_be_proposed = false) {
  const router::Route route = router.of(shard);
  return {route.here ? NodeId() : route.leader, router.term(shard), may_be_proposed};
}

}  // namespace chasqui
