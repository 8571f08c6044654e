// Schedules the rounds of a process's continuous backup, and prepares its stores for `chasquid backup create`.
//
// Call it on the first node's thread, except where a function says otherwise.
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "proto/cluster_api.pb.h"
#include "runtime/backup/continuous.h"
#include "runtime/backup/hold_file.h"
#include "runtime/base/worker.h"
#include "runtime/cluster/own_identity.h"
#include "runtime/cluster/status_warnings.h"
#include "runtime/config/config.h"
#include "runtime/media/file_store.h"
#include "runtime/operations/local_nodes.h"

namespace chasqui {

class BackupDriver {
 public:
  using Described = std::function<void(absl::StatusOr<api::NodeBackup>)>;

  struct Hooks {
    std::function<bool()> is_ready;        // whether all core nodes have become ready
    std::function<NodeReports()> reports;  // of the connected processes
    std::function<void()> on_change;       // of data_state(), or of what add_to() adds
  };

  // `config` and `nodes` outlive it.
  BackupDriver(const Config& config, const LocalNodes& nodes, Hooks hooks)
      : config_(config), nodes_(nodes), hooks_(std::move(hooks)) {}

  // Call it once the stores are open. Without backup.destination, it starts nothing. `files` and `own` outlive the
  // driver.
  [[nodiscard]] absl::Status open(const FileStore& files, const backup::format::Binding& binding,
                                  const OwnIdentity& own, std::string objects_folder);
  void start(bool has_new_stores);
  void watch_data();                      // Call it as soon as the reactors run. It repeats itself.
  void on_archive_wanted(ShardId shard);  // any thread
  // Archives the last entries. Call it once all reactors have stopped. `is_alone`: the cluster has no other process.
  void finish(bool is_alone);
  // Ends the driver's threads, which post to the reactors. Call it or finish() before the reactors are destroyed.
  void cancel();

  // The recovery point and its problems, or nullopt without backup.destination.
  [[nodiscard]] std::optional<boost::json::object> status() const;
  void add_warnings(StatusWarnings& warnings) const;
  [[nodiscard]] bool must_await_all_nodes() const;  // any thread; see history_guard.h
  void add_stats(boost::json::object& stats) const;

  // See core/backup/data_check.h.
  [[nodiscard]] DataState data_state() const { return data_state_; }  // any thread
  void add_to(peer::NodeReport& report) const;
  [[nodiscard]] absl::Status accept_losses(const std::set<std::uint64_t>& tokens);

  // Calls `done` on the first node's thread. Returns Unavailable while this process has no up-to-date replicas, or if
  // too many checkpoints are pending.
  void describe(bool with_checkpoints, Described done);

 private:
  [[nodiscard]] std::set<std::uint64_t> members() const;
  [[nodiscard]] bool is_newcomer() const;
  void record_empty_start_if_due();
  void complete(backup::RoundRequest& request) const;
  void gather_request(std::function<void(backup::RoundRequest)> done);
  void request_round();
  void save_hold();
  void run_rounds(std::int64_t check);  // repeats itself
  [[nodiscard]] api::NodeBackup description(const backup::Server::Replicas& replicas) const;
  void create_checkpoints(api::NodeBackup info, const Described& done);

  const Config& config_;
  const LocalNodes& nodes_;
  const Hooks hooks_;
  std::optional<backup::HoldFile> holds_;  // nullopt without backup.destination
  std::atomic<DataState> data_state_{DataState::Trusted};
  const OwnIdentity* identity_ = nullptr;
  std::string objects_folder_;
  std::string place_warning_;
  bool is_new_server_ = false;                            // standalone, and not yet recorded as having started empty
  std::unique_ptr<backup::ContinuousBackup> continuous_;  // null without backup.destination
  std::set<ShardId> archive_wanted_;                      // for the next round
  std::unique_ptr<Worker> checkpoints_;                   // null until the first checkpoint
};

}  // namespace chasqui
