// What a survivor of a recovery needs from its machine: its stores, its attachments and the backup.
//
// The old stores are only read. All changes go to checkpoints, which replace them once a result is published.
// Calls are synchronous, as those of a Store are. After any error the command ends, and can be run again.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/backup/inventory.h"
#include "core/restore/restore.h"
#include "core/restore/situation.h"

namespace chasqui::restore {

// For SurvivorHost::read_log().
inline void add_entry(const LogEntry& entry, exchange::LogEntries& entries) {
  exchange::LogEntries::Entry& added = *entries.add_entries();
  added.set_term(entry.term.value());
  if (entry.type == EntryType::Command) added.set_command(entry.payload ? *entry.payload : std::string());
}

class SurvivorHost {
 public:
  SurvivorHost() = default;
  SurvivorHost(const SurvivorHost&) = delete;
  SurvivorHost& operator=(const SurvivorHost&) = delete;
  virtual ~SurvivorHost() = default;

  // The old stores.
  [[nodiscard]] virtual exchange::Survey survey() const = 0;
  [[nodiscard]] virtual const ReplicaImage& log(NodeId node, ShardId shard) const = 0;  // of a surveyed replica
  // A bounded number of the entries from `first` to `last`. They begin later if the log has dropped the first ones.
  [[nodiscard]] virtual absl::StatusOr<exchange::LogEntries> read_log(NodeId node, ShardId shard, RaftIndex first,
                                                                      RaftIndex last) const = 0;

  // These two are called on the coordinator only. They refuse if a lost node runs, or if somebody else has replaced
  // the cluster. The second one also records this recovery.
  [[nodiscard]] virtual absl::Status check_takeover(const Situation& situation) = 0;
  [[nodiscard]] virtual absl::Status announce_takeover(const Situation& situation, const std::string& attempt) = 0;
  // Durably, so that a later command recognizes the announcement as its own.
  [[nodiscard]] virtual absl::Status note_attempt(const std::string& attempt) = 0;

  // Returns the backup's cells, or none if there is no backup. The next three are called only for shards of those.
  [[nodiscard]] virtual absl::StatusOr<std::vector<state::Cell>> open_backup(const Situation& situation) = 0;
  // Where load_backup() would bring the replica. It may return 0 if the backup has nothing after `applied`.
  [[nodiscard]] virtual absl::StatusOr<LogPosition> backup_end(ShardId shard, RaftIndex applied) const = 0;
  [[nodiscard]] virtual absl::Status load_backup(NodeId node, ShardId shard) = 0;
  [[nodiscard]] virtual absl::Status load_latest(NodeId node, ShardId shard) = 0;                   // for Plan::latest
  [[nodiscard]] virtual absl::StatusOr<exchange::Summary> claim_history(HistoryEpoch highest) = 0;  // epoch, identity

  // The checkpoints. Those of an earlier run are discarded, unless they are prepared.
  [[nodiscard]] virtual absl::Status create_checkpoints(std::uint64_t run, const wire::Cells& cells) = 0;
  [[nodiscard]] virtual const State& checkpoint(NodeId node) const = 0;
  [[nodiscard]] virtual Plan plan(const exchange::Summary& agreed) const = 0;  // its latest state and audit entry
  // Erases the replicas that `map` does not place here, restarts the logs of the others, and makes the result durable.
  // From then on no server may start on the old stores, because another survivor can have switched already.
  [[nodiscard]] virtual absl::Status prepare(const Situation& situation, const exchange::Summary& agreed,
                                             const state::ClusterMap& map) = 0;
  [[nodiscard]] virtual bool has_prepared(std::uint64_t run) const = 0;  // also before a restart

  // Attachments.
  [[nodiscard]] virtual bool has_file(const std::string& hash) const = 0;
  [[nodiscard]] virtual absl::Status copy_file_from_backup(const backup::FileRef& file) = 0;  // OK if it has none
  // Sends nothing, or too little, if the file is missing or damaged here.
  using SendPart = std::function<void(exchange::FilePart)>;
  [[nodiscard]] virtual absl::Status export_file(const exchange::FilePart& wanted, const SendPart& send) const = 0;
  [[nodiscard]] virtual absl::Status import_file(const exchange::FilePart& part) = 0;
  virtual void report_lost_file(const std::string& hash) = 0;
};

}  // namespace chasqui::restore
