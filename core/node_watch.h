// What an operator may ask a node: how fast it serves, how its shards stand, who is there.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/latencies.h"
#include "core/base/now.h"
#include "core/base/performance.h"

namespace chasqui {

// What a node must remember about its clock across restarts (core/node/integrity/clock_guard.h). An outdated record is
// safe.
struct ClockRecord {
  std::int64_t trusted_ms = 0;    // the time that has certainly been reached; 0: there is no record
  std::int64_t claimed_ms = 0;    // the time according to an unconfirmed clock; 0: the clock is confirmed
  std::int64_t remaining_ms = 0;  // the uptime until that claim is trusted
};

// The conditions under which the owner may delete files (core/media/retention.h).
struct ErasurePermit {
  WallTime time;  // the time that has certainly been reached
  bool is_clock_confirmed = false;
  bool are_replicas_current = false;  // every replica here is an intact voter that follows a leader
};

// The progress of the last VerifyCall.
struct VerificationStatus {
  struct Problem {
    enum class Kind : std::uint8_t {
      DamagedReplica,     // shard, node
      UnverifiedReplica,  // shard, node
      SharedGap,          // shard, count
      UnavailableShard,   // shard
      DamagedStore,       // node
      BadFiles,           // node, count
      UncheckedDisk,      // node
    } kind{};
    ShardId shard;
    NodeId node;
    std::uint64_t count = 0;
  };
  std::uint64_t shards = 0;
  std::uint64_t shards_done = 0;
  std::uint64_t disks = 0;
  std::uint64_t disks_done = 0;
  std::vector<Problem> problems;
};

// A copy of a shard that this node is receiving.
struct ShardCopy {
  ShardId shard;
  NodeId source = {};       // 0: nothing has arrived yet
  std::uint64_t bytes = 0;  // of the rows that the current attempt has received
  std::optional<std::uint32_t> percent = {};
  std::optional<std::uint64_t> remaining_s = {};
  std::uint64_t restarts = 0;
};

struct NodeWatch {
  const Latencies& accepted;   // from a Send of a session here to its Accepted
  const Latencies& delivered;  // from an event's log time to its push to a session here; one in 16 is measured
  std::uint64_t shards_without_leader = 0;
  std::uint64_t replicas_behind = 0;    // of this node: that hear no leader, or are catching up
  std::uint64_t scrubbed_bytes = 0;     // since the start
  std::uint64_t shards_unverified = 0;  // led here, and not verified on all voters within twice scrub_interval_ms
  std::uint64_t shards_with_gaps = 0;   // according to the scrubs since the start
  bool is_store_damaged = false;
  bool is_rebuilding = false;
  ErasurePermit permit = {};
  ClockRecord clock = {};
  std::uint64_t retained_log_bytes = 0;  // on disk, for replicas that are absent or behind
  std::vector<ShardCopy> copies = {};
  std::uint64_t tunnels = 0;
};

struct ShardStanding {
  NodeId leader;  // 0: none is known
  struct Replica {
    NodeId node;
    bool has_everything = false;  // the whole log is synced there; only the leader knows of others
    bool keeps_up = false;        // but for what is just on its way; likewise
  };
  std::vector<Replica> replicas;  // empty: this node has none
  std::uint32_t level = 0;        // of its replica here (core/base/levels.h)
};

// What a node has done as the leader of a cell's shards.
struct CellWork {
  std::uint64_t messages = 0;  // since the node's start, including edits, reactions and group changes
  std::uint64_t sessions = 0;  // that are registered now
};

// A leader's proof that every entry that was acknowledged before `time` has an index of at most `index`.
struct Confirmation {
  RaftIndex index;
  WallTime time;
  bool is_clock_behind = false;  // the node has seen a later time, so entries up to `index` may be newer than `time`
};

// A replica of a shard with user data, for the continuous backup.
struct ReplicaPosition {
  NodeId node;
  ShardId shard;
  RaftIndex applied;  // the log on disk has these entries, unless it has dropped them
  RaftIndex committed;
  std::uint64_t applied_bytes = 0;  // since the replica started
  LogTime log_time;
  HistoryEpoch epoch;
  std::uint32_t level = 0;
  bool leads = false;
  bool hears_leader = false;
  std::optional<Confirmation> confirmation;  // since the last ConfirmLeadership
};

}  // namespace chasqui
