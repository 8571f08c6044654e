// Decides which entries the logs on disk keep for the archive, beyond what Raft needs.
//
// Every replica keeps them, so that any of them can continue the archive or close a hole in it. An entry stays for at
// least 8 archive intervals, and then until it is archived. While the destination is unreachable, the limits in
// Settings and a low disk end that, because the backup must never stop chat.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "core/backup/inventory.h"
#include "core/backup/settings.h"

namespace chasqui::backup {

class LogRetention {
 public:
  explicit LogRetention(const Settings& settings) : settings_(settings) {}

  void sample(Now now, const RoundRequest& request);
  void set_archived(const Inventory& inventory);

  // The lowest index that each shard's log must keep, for cell 0 and for the other replicas that were sampled last.
  // A new replica keeps everything.
  [[nodiscard]] std::map<ShardId, RaftIndex> floors() const;
  // What the replica had applied two intervals ago. A leader that takes part has archived that by now.
  [[nodiscard]] RaftIndex overdue(ShardId shard) const { return applied_before(2, shard); }
  void check_invariants() const;

 private:
  static constexpr std::size_t intervals_min = 8;
  struct Sample {
    MonoTime time;
    std::map<ShardId, RaftIndex> applied;
    std::uint64_t bytes = 0;  // applied by all replicas since the start
  };

  [[nodiscard]] RaftIndex applied_before(std::size_t intervals, ShardId shard) const;

  const Settings& settings_;
  std::deque<Sample> samples_;  // one for each interval
  std::map<ShardId, std::uint64_t> applied_bytes_;
  std::uint64_t bytes_ = 0;
  std::map<ShardId, RaftIndex> given_up_;  // entries below these may be dropped, archived or not
  std::map<ShardId, RaftIndex> archived_;  // without a hole
};

}  // namespace chasqui::backup
