// Commands on their way through the log of their shard: they wait, share entries, are proposed and synced, and come
// back as what is committed, to be applied in that order.
//
// Whoever proposed a command hears of it once: what `apply` replied, or why it was not applied, as far as is known.
// Here too: what every replica's log wants done, led here or not.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/performance.h"
#include "core/io.h"
#include "core/node/outcome.h"
#include "core/replica/replica.h"

namespace chasqui::router {
class Router;
}

namespace chasqui {

struct InFlight;
struct Leading;
struct Limits;
struct Shard;
class ClockGuard;
class NodeStores;
class PeerOutbox;
class Shards;

class Proposals {
 public:
  using BeginInstall = std::function<void(Shard&, const replica::Install&, Outputs&)>;
  // `pressure`: on this node, as of now.
  Proposals(const Limits& limits, const Pressure& pressure, const ClockGuard& clock, Shards& shards,
            const router::Router& router, const NodeStores& stores, PeerOutbox& peers, BeginInstall begin_install)
      : limits_(limits),
        pressure_(pressure),
        clock_(clock),
        shards_(shards),
        router_(router),
        stores_(stores),
        peers_(peers),
        begin_install_(std::move(begin_install)) {}
  void step_begins(MonoTime now) { now_ = now; }
  void report_limits(Outputs& out) {
    for (const LimitId limit : limits_reached_) out.push_back(limit_reached(limit));
    limits_reached_.clear();
  }

  // At the leader. As Service::enqueue().
  std::optional<Outcome> enqueue(Shard& shard, const log::Command& command, Proposer proposer, Now now,
                                 MonoTime deadline, bool stores_content);
  // For commands without content or deadline. If the command is rejected, `proposer` is called with the reason.
  // The command starts no entry before `due`, but joins an earlier one.
  void enqueue_or_tell(Shard& shard, const log::Command& command, Proposer proposer, Now now, MonoTime due,
                       Outputs& out);
  void tell_late(Shard& shard, Now now, Outputs& out);  // those whose time is up
  // An entry is about to leave: what could wait for another had better go with it.
  [[nodiscard]] bool leaves_now(const Leading& leading) const;
  void propose(Shard& shard, Now now, Outputs& out);  // what waits, while few entries are ahead of it
  // It is led here no more: whoever waits is sent elsewhere.
  void follows(ShardId shard, Leading& former, Now now, Outputs& out);

  // At each replica.
  void take(Shard& shard, replica::Outputs& outputs, Outputs& out);  // what its log wants done
  void appended(Now now, AppendId id, Outputs& out);
  // Has the log synced without changing it, unless a sync is already pending.
  void probe_disk(Outputs& out);
  void stop(Shard& shard, const absl::Status& why, Outputs& out);
  void forget_committed(ShardId shard);

  // What is committed and not applied yet, in order.
  [[nodiscard]] std::size_t committed() const { return committed_.size(); }
  [[nodiscard]] std::pair<ShardId, replica::Committed> take_committed();
  // Takes back the entry that take_committed() has just returned. It and the shard's later entries are withheld until
  // release(), or until may_hold() becomes false because the replica lags too far.
  void hold(ShardId shard, replica::Committed entry);
  void release(ShardId shard);
  [[nodiscard]] static bool may_hold(const Shard& shard);
  [[nodiscard]] std::size_t shards_held() const { return held_.size(); }
  // Whose commands that entry holds, in their order; none: it was not proposed here, or in vain.
  [[nodiscard]] std::vector<Proposer> proposers_of(Shard& shard, const replica::Committed& entry, Now now,
                                                   Outputs& out);

  [[nodiscard]] std::optional<MonoTime> oldest_append() const;  // that is not synced: when it was handed out
  [[nodiscard]] AppendId last_append() const { return last_append_; }
  [[nodiscard]] bool is_synced(AppendId id) const { return appends_.empty() || appends_.front().id > id; }
  [[nodiscard]] std::uint64_t bytes_in_flight() const { return bytes_in_flight_; }
  [[nodiscard]] const StageTimes& stages() const { return stages_; }  // all but the delivery
  void check_invariants() const;
  void check_invariants(const Shard& shard) const;  // one that is led here

  static void tell(const Proposer& proposer, const shard::Reply& reply, Now now, Outputs& out);
  static void tell(const Proposer& proposer, Outcome why_not, Now now, Outputs& out);

 private:
  struct Unsynced {
    AppendId id;
    ShardId shard;
    MonoTime at;  // when it was handed out
    bool is_probe = false;
  };
  [[nodiscard]] bool is_busy(const Shard& shard, const replica::Outputs& outputs) const;
  void record_stages(const InFlight& entry);
  // Moves from `proposer` only on success.
  std::optional<Outcome> admit(Shard& shard, const log::Command& command, Proposer& proposer, Now now,
                               MonoTime deadline, MonoTime due);
  void propose_entry(Shard& shard, Now now, Outputs& out);
  [[nodiscard]] std::size_t entries_ahead_most() const;

  const Limits& limits_;
  const Pressure& pressure_;
  const ClockGuard& clock_;
  Shards& shards_;
  const router::Router& router_;
  const NodeStores& stores_;
  PeerOutbox& peers_;
  BeginInstall begin_install_;
  MonoTime now_;
  std::vector<LimitId> limits_reached_;  // in this step

  StageTimes stages_;
  AppendId last_append_;
  std::deque<Unsynced> appends_;                                  // in order
  std::deque<std::pair<ShardId, replica::Committed>> committed_;  // likewise
  std::map<ShardId, std::vector<replica::Committed>> held_;       // none of these shards is in committed_
  std::uint64_t bytes_in_flight_ = 0;                             // proposed and not yet applied, all shards
};

// The log time of an entry that is proposed now: the wall clock, but not less than the previous entry. Below level 8,
// where log time cannot be corrected, it gains at most a minute per entry within a leadership (R7).
[[nodiscard]] LogTime entry_time(const Shard& shard, Now now);

}  // namespace chasqui
