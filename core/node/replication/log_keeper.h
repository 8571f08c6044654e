// Decides how much of each Raft log a node keeps, in memory and on disk, for replicas that are behind.
//
// All logs of the node share one disk budget. Above it, the largest log that is retained for an absent replica is given
// up first, and one that a running copy needs last.
#pragma once

#include <cstdint>

#include "core/io.h"
#include "core/replica/replica.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class FeatureLevel;
class Proposals;
class Shards;

class LogKeeper {
 public:
  // Bounds the delay that a very slow copy adds to the erasure of deleted content.
  static constexpr Duration catching_up_max = seconds(3 * 86'400);

  LogKeeper(const NodeConfig& config, const Pressure& pressure, const FeatureLevel& level, Shards& shards,
            Proposals& proposals)
      : config_(config), pressure_(pressure), level_(level), shards_(shards), proposals_(proposals) {}

  // The applied state has become durable, so the logs may be compacted.
  void flushed(Now now, const StoreFlushed& in, Outputs& out);
  // Drops the retained entries that are no longer needed, too old or over the budget. Call it every few seconds.
  void release(Now now, Outputs& out);
  void release(Now now, Shard& shard, Outputs& out) { release(now, shard, policy(), out); }
  // Makes sure that a CompactLog follows the release of what is retained now.
  void count_retained();
  // An erased replica's log counts as released, because a drained node has no writes that would compact it away.
  void replica_erased() { ++released_bytes_; }

  [[nodiscard]] replica::Replica::Keep log_kept(const Shard& shard) const { return log_kept(shard, tails_bytes()); }
  [[nodiscard]] std::uint64_t retained_bytes() const;

 private:
  [[nodiscard]] bool is_upgrade_final() const;
  [[nodiscard]] replica::RetentionPolicy policy() const;
  [[nodiscard]] std::uint64_t budget_bytes() const;
  [[nodiscard]] std::uint64_t tails_bytes() const;
  [[nodiscard]] replica::Replica::Keep log_kept(const Shard& shard, std::uint64_t tails_bytes) const;
  void release(Now now, Shard& shard, const replica::RetentionPolicy& policy, Outputs& out);
  void shrink(Now now, std::uint64_t bytes_max, const replica::RetentionPolicy& policy, Outputs& out);
  void compact_if_worthwhile(Now now, Outputs& out);

  const NodeConfig& config_;
  const Pressure& pressure_;
  const FeatureLevel& level_;
  Shards& shards_;
  Proposals& proposals_;
  std::uint64_t seen_bytes_ = 0;      // retained at the last count
  std::uint64_t released_bytes_ = 0;  // since the last CompactLog
  AppendId last_release_;
  MonoTime may_compact_at_;
};

}  // namespace chasqui
