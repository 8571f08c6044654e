// The I/O of one survivor of a recovery. core/restore/survivor.h makes the decisions.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "core/restore/survivor_host.h"
#include "runtime/commands/recovery_backup.h"
#include "storage/blob_files.h"

namespace chasqui::restore {

class SurvivorMachine final : public SurvivorHost {
 public:
  // `own` is one of `directories`, which are those on this machine. Its stores must be open.
  SurvivorMachine(Job& job, const SurvivorDirectory& own, std::span<const SurvivorDirectory> directories)
      : job_(job), own_(own), directories_(directories), files_(own.path + "/files", nullptr) {}

  exchange::Survey survey() const override;
  const ReplicaImage& log(NodeId node, ShardId shard) const override { return own_.store_of(node).logs.at(shard); }
  absl::StatusOr<exchange::LogEntries> read_log(NodeId node, ShardId shard, RaftIndex first,
                                                RaftIndex last) const override;

  absl::Status check_takeover(const Situation& situation) override;
  absl::Status announce_takeover(const Situation& situation, const std::string& attempt) override;
  absl::Status note_attempt(const std::string& attempt) override { return Takeover::note_attempt(own_.path, attempt); }

  absl::StatusOr<std::vector<state::Cell>> open_backup(const Situation& situation) override;
  absl::StatusOr<LogPosition> backup_end(ShardId shard, RaftIndex applied) const override {
    return backup_.end_of(shard, applied);
  }
  absl::Status load_backup(NodeId node, ShardId shard) override;
  absl::Status load_latest(NodeId node, ShardId shard) override;
  absl::StatusOr<exchange::Summary> claim_history(HistoryEpoch highest) override;

  absl::Status create_checkpoints(std::uint64_t run, const wire::Cells& cells) override;
  const State& checkpoint(NodeId node) const override { return checkpoints_.at(own_.place_of(node))->state(); }
  Plan plan(const exchange::Summary& agreed) const override;
  absl::Status prepare(const Situation& situation, const exchange::Summary& agreed,
                       const state::ClusterMap& map) override;
  bool has_prepared(std::uint64_t run) const override;

  bool has_file(const std::string& hash) const override { return files_.has(hash) || files_.has_moved(hash); }
  absl::Status copy_file_from_backup(const backup::FileRef& file) override;
  absl::Status export_file(const exchange::FilePart& wanted, const SendPart& send) const override;
  absl::Status import_file(const exchange::FilePart& part) override;
  void report_lost_file(const std::string& hash) override;

 private:
  Job& job_;
  const SurvivorDirectory& own_;
  const std::span<const SurvivorDirectory> directories_;
  const storage::BlobFiles files_;
  RecoveryBackup backup_;
  std::vector<std::unique_ptr<NewStore>> checkpoints_;  // by place
  std::unique_ptr<NewStore> latest_;
  std::unique_ptr<storage::PartialBlob> arriving_;
};

}  // namespace chasqui::restore
