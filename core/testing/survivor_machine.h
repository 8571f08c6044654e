// The disks of one survivor of a simulated recovery, and the backup as it sees it.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/restore/survivor_host.h"
#include "core/testing/restored_nodes.h"

namespace chasqui::testing::restoring {

struct NodeDisk {
  MemStore::Rows rows;
  std::map<ShardId, ReplicaImage> logs;
};

struct ProcessDisk {
  std::map<NodeId, NodeDisk> nodes;
  state::ClusterMap map;  // it must name the processes
  std::set<std::string> files;
};

struct DamagedCluster {
  ShardCount shards;
  std::map<ProcessId, ProcessDisk> survivors = {};
  std::optional<wire::Cells> backup_cells = {};  // nullopt: there is no backup
  MemStore backup = {};
  std::set<std::string> backup_files = {};
  std::set<ShardId> rotten_shards = {};  // their replicas may differ
};

// What a survivor starts on.
struct RecoveredDisk {
  restore::exchange::Summary agreed;
  state::ClusterMap map;
  std::map<NodeId, MemStore::Rows> rows;
  std::map<NodeId, std::vector<LogAppend>> logs;
};

class SurvivorMachine final : public restore::SurvivorHost {
 public:
  struct Hooks {
    std::function<absl::Status()> may_fail;
    std::function<restore::exchange::Summary(HistoryEpoch highest)> claim_history;
  };

  SurvivorMachine(const DamagedCluster& cluster, const ProcessDisk& disk, Hooks hooks)
      : files(disk.files), cluster_(cluster), disk_(disk), hooks_(std::move(hooks)) {}

  // These outlive the command.
  std::set<std::string> files;
  std::map<std::uint64_t, RecoveredDisk> prepared;  // by run
  std::set<std::string> lost_files;                 // of the last run

  restore::exchange::Survey survey() const override {
    restore::exchange::Survey survey;
    *survey.mutable_map() = disk_.map;
    survey.set_attempt(attempt_);
    for (const auto& [node, old] : disk_.nodes) {
      for (const auto& [shard, log] : old.logs)
        restore::add_to_survey(node, numbers_in(old.rows, shard), log, cluster_.shards, survey);
    }
    return survey;
  }
  const ReplicaImage& log(NodeId node, ShardId shard) const override { return disk_.nodes.at(node).logs.at(shard); }
  absl::StatusOr<restore::exchange::LogEntries> read_log(NodeId node, ShardId shard, RaftIndex first,
                                                         RaftIndex last) const override {
    constexpr int entries_max = 3;
    const ReplicaImage& image = log(node, shard);
    restore::exchange::LogEntries read;
    read.set_first_index(std::max(first, image.first_index).value());
    for (std::uint64_t index = read.first_index(); index <= last.value() && read.entries_size() < entries_max;
         ++index) {
      if (index - image.first_index.value() >= image.entries.size()) break;
      restore::add_entry(image.entries[index - image.first_index.value()], read);
    }
    return read;
  }

  absl::Status check_takeover(const restore::Situation& /*situation*/) override { return hooks_.may_fail(); }
  absl::Status announce_takeover(const restore::Situation& /*situation*/, const std::string& attempt) override {
    CHASQUI_ASSERT(attempt == attempt_, "an attempt is noted before it is announced");
    return hooks_.may_fail();
  }
  absl::Status note_attempt(const std::string& attempt) override {
    attempt_ = attempt;
    return hooks_.may_fail();
  }

  absl::StatusOr<std::vector<state::Cell>> open_backup(const restore::Situation& /*situation*/) override {
    if (absl::Status status = hooks_.may_fail(); !status.ok()) return status;
    return cluster_.backup_cells ? cluster_.backup_cells->all() : std::vector<state::Cell>();
  }
  absl::StatusOr<restore::LogPosition> backup_end(ShardId shard, RaftIndex /*applied*/) const override {
    return restore::last_position(numbers_in(cluster_.backup.rows(), shard).value_or(state::Shard()), {});
  }
  absl::Status load_backup(NodeId node, ShardId shard) override {
    MemStore& store = checkpoints_.at(node).store;
    MemStore::Rows rows = store.rows();
    rows.erase(rows.lower_bound(keys::shard_begin(shard)), rows.lower_bound(keys::shard_end(shard)));
    copy_shard(cluster_.backup, shard, rows);
    store.set_rows(std::move(rows));
    return hooks_.may_fail();
  }
  absl::Status load_latest(NodeId /*node*/, ShardId /*shard*/) override { return absl::OkStatus(); }
  absl::StatusOr<restore::exchange::Summary> claim_history(HistoryEpoch highest) override {
    return hooks_.claim_history(highest);
  }

  absl::Status create_checkpoints(std::uint64_t run, const wire::Cells& cells) override {
    CHASQUI_ASSERT(!prepared.contains(run), "no node takes part in the same run twice");
    checkpoints_.clear();
    lost_files.clear();
    for (const auto& [node, old] : disk_.nodes)
      checkpoints_.try_emplace(node, cells).first->second.store.set_rows(old.rows);
    return hooks_.may_fail();
  }
  const restore::State& checkpoint(NodeId node) const override { return checkpoints_.at(node).state; }
  restore::Plan plan(const restore::exchange::Summary& /*agreed*/) const override { return {}; }
  absl::Status prepare(const restore::Situation& /*situation*/, const restore::exchange::Summary& agreed,
                       const state::ClusterMap& map) override {
    if (absl::Status status = hooks_.may_fail(); !status.ok()) return status;
    RecoveredDisk& disk = prepared[agreed.run()] = {agreed, map, {}, {}};
    const meta::Placement placement(map, {}, cluster_.shards);
    for (const auto& [node, copy] : checkpoints_) {
      MemStore::Rows& rows = disk.rows[node];
      std::vector<LogAppend>& logs = disk.logs[node];
      for (const ShardId shard : placement.shards_at(node)) {
        copy_shard(copy.store, shard, rows);
        logs.push_back(restore::initial_log(copy.state, placement, shard));
      }
    }
    return hooks_.may_fail();
  }
  bool has_prepared(std::uint64_t run) const override { return prepared.contains(run); }

  bool has_file(const std::string& hash) const override { return files.contains(hash); }
  absl::Status copy_file_from_backup(const backup::FileRef& file) override {
    if (cluster_.backup_files.contains(file.hash)) files.insert(file.hash);
    return absl::OkStatus();
  }
  absl::Status export_file(const restore::exchange::FilePart& wanted, const SendPart& send) const override {
    if (has_file(wanted.hash())) send(wanted);
    return absl::OkStatus();
  }
  absl::Status import_file(const restore::exchange::FilePart& part) override {
    if (absl::Status status = hooks_.may_fail(); !status.ok()) return status;
    files.insert(part.hash());
    return absl::OkStatus();
  }
  void report_lost_file(const std::string& hash) override { lost_files.insert(hash); }

  static std::optional<state::Shard> numbers_in(const MemStore::Rows& rows, ShardId shard) {
    const auto row = rows.find(keys::numbers(shard));
    return row == rows.end() ? std::nullopt : std::optional(restore::State::decode<state::Shard>(row->second));
  }

 private:
  struct Checkpoint {
    explicit Checkpoint(const wire::Cells& cells) : state(restorable(store, cells)) {}
    MemStore store;
    restore::State state;
  };

  const DamagedCluster& cluster_;
  const ProcessDisk& disk_;
  Hooks hooks_;
  std::string attempt_;
  std::map<NodeId, Checkpoint> checkpoints_;
};

}  // namespace chasqui::testing::restoring
