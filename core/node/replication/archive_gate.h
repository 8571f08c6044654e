// The core node's part in the continuous backup (core/backup/archiver.h).
//
// It confirms leadership, so that the archiver can state up to what time a shard is complete. It also keeps the archive
// free of gaps. A replica that installs a snapshot has no log below it, and may lead next. A snapshot is therefore
// served only once the archive has reached it. The backup must never stop chat, so the wait is short, and is skipped if
// the archive is failing or the shard needs the waiting replica for its majority.
//
// Finally, it keeps a leader from extending a log that may contradict the archive (core/backup/data_check.h).
#pragma once

#include <map>
#include <vector>

#include "core/io.h"
#include "core/meta/placement.h"
#include "core/node_watch.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class ClockGuard;
class Leadership;
class Proposals;
class Shards;

class ArchiveGate {
 public:
  static constexpr Duration wait_max = seconds(10);

  ArchiveGate(const NodeConfig& config, const meta::Placement& placement, const ClockGuard& clock,
              Leadership& leadership, Shards& shards, Proposals& proposals);

  void leads(const Shard& shard, Outputs& out) const;  // from now on
  void request_confirmations(Now now, Outputs& out);
  void confirm(Now now, Shard& shard) const;  // in each turn of a led shard
  [[nodiscard]] std::vector<ReplicaPosition> positions(Now now) const;

  void set_progress(Now now, ArchiveProgress progress);
  [[nodiscard]] bool may_propose(const Shard& shard) const;
  // Returns true if the snapshot at `index` must not be sent to `puller` yet.
  [[nodiscard]] bool delays(Now now, const Shard& shard, NodeId puller, RaftIndex index, Outputs& out);
  void check_invariants() const;

 private:
  struct Wait {
    RaftIndex index;
    MonoTime until;
  };

  [[nodiscard]] bool is_archived(ShardId shard, RaftIndex index) const;

  const NodeConfig& config_;
  const meta::Placement& placement_;
  const ClockGuard& clock_;
  Leadership& leadership_;
  Shards& shards_;
  Proposals& proposals_;
  ArchiveProgress progress_;
  std::map<ShardId, Wait> waits_;
};

}  // namespace chasqui
