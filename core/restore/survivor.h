// One survivor's part of a recovery, as a state machine (docs/internals/backup.md).
//
// History stays where it is. Each shard continues from its most advanced replica, its *source*. The other replicas get
// the log entries that they lack, and then the rows that the reconciliation changes.
//
//   Survivor node(settings, shards, host, now);
//   while (const Operation* operation = node.operation()) node.finish(now, perform(*operation));
//   ... if node.outcome() is OK, switch to the stores that were prepared for node.result().run()
//
// It asks only for the operations of the exchange. Destroying it at any point is like a crash.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/restore/exchange.h"
#include "core/restore/survivor_host.h"

namespace chasqui::restore::parallel {

class Survivor {
 public:
  // `host` must outlive this object. `settings.owners` and `settings.coverage` are not used.
  Survivor(Settings settings, ShardCount shards, SurvivorHost& host, MonoTime now);
  Survivor(const Survivor&) = delete;
  Survivor& operator=(const Survivor&) = delete;

  [[nodiscard]] const Operation* operation() const { return channel_.operation(); }  // null once it has ended
  void finish(MonoTime now, Result result) { channel_.resume(now, std::move(result)); }
  // Call it once, at the end. OK means that all survivors of result() have prepared their stores. Those can be other
  // survivors than `settings.all`, if an earlier command had come that far.
  [[nodiscard]] absl::Status outcome();
  [[nodiscard]] const Summary& result() const { return exchange_.published().value(); }
  void check_invariants() const;

 private:
  using Reports = std::map<ProcessId, exchange::Report>;
  // What one run has established so far.
  struct Run {
    Situation situation;
    wire::Cells backup_cells;
    bool has_backup = false;
    Assignment assignment;
    std::map<ShardId, exchange::Report::Shard> ends;  // of the sources
    std::map<ShardId, std::vector<NodeId>> kept;
    std::vector<exchange::Losses::Shard> differing;    // the followers that ended with another rolling hash
    std::map<std::string, std::string> missing_files;  // hashes, by the keys of the rows of this process's sources
    Summary agreed;
    state::ClusterMap map;
  };

  Step recover();
  Step take_part_in_run();
  // Reports `own`, or the refusal in `status`. Any survivor's refusal ends the command on all of them.
  Step share(const char* step, absl::Status status, const exchange::Report& own, Reports& all);
  Step assign();
  Step align();
  Step keep_replicas();
  Step verify_disputed_sources();
  Step agree();
  Step reconcile(Summary& counts);
  Step prepare(const Summary& counts);

  [[nodiscard]] absl::Status bring_to_end(ShardId id, const Assignment::Shard& shard, exchange::Report& own);
  [[nodiscard]] absl::Status find_missing_files(ShardId id, NodeId node, exchange::Report& own);
  [[nodiscard]] ProcessId process_of(NodeId node) const { return run_.situation.processes.at(node); }
  [[nodiscard]] bool is_own(NodeId node) const { return process_of(node) == settings_.self; }
  [[nodiscard]] bool is_backed_up(ShardId shard) const { return run_.has_backup && run_.backup_cells.contains(shard); }
  [[nodiscard]] NodeId own_follower_of(ShardId shard) const;  // 0: this process has none
  [[nodiscard]] std::string attempt() const;

  const Settings settings_;
  const ShardCount shards_;
  SurvivorHost& host_;
  Channel channel_;
  Exchange exchange_{settings_, channel_};
  Run run_;
  Step step_;  // last, because it refers to the members above
};

}  // namespace chasqui::restore::parallel
