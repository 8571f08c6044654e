// The nodes of one process: each its own reactor, thread, store and log thread; together one client port, one port for
// peers, one admin socket, one life. Nothing else is shared between them.
//
//   ProcessNodes nodes(config, tls, peer_tls, integrations, stop_the_process);
//   nodes.open() -> listen() -> run(), which returns when a signal has stopped all.
//
// The first node's reactor runs on the caller's thread: it serves signals, the admin socket and the peer port.
// ClusterAdmin serves the operator's requests and BackupDriver runs the backup. Both reach the nodes through
// LocalNodes.
#pragma once

#include <atomic>
#include <boost/asio/steady_timer.hpp>
#include <boost/json.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/locked_map_cache.h"
#include "runtime/base/shared_placement.h"
#include "runtime/cluster/cell_load.h"
#include "runtime/cluster/link_report.h"
#include "runtime/cluster/peer_exchange.h"
#include "runtime/cluster/peer_memory.h"
#include "runtime/cluster/performance_report.h"
#include "runtime/cluster/shared_secrets.h"
#include "runtime/cluster/status_warnings.h"
#include "runtime/config/cluster_plan.h"
#include "runtime/config/config.h"
#include "runtime/config/machine.h"
#include "runtime/json_api/integrations.h"
#include "runtime/media/bucket_monitor.h"
#include "runtime/media/file_keeper.h"
#include "runtime/media/file_mover.h"
#include "runtime/media/file_rows.h"
#include "runtime/media/file_store.h"
#include "runtime/media/sweep_schedule.h"
#include "runtime/operations/backup_driver.h"
#include "runtime/operations/cluster_admin.h"
#include "runtime/operations/dependency_monitor.h"
#include "runtime/operations/fault_monitor.h"
#include "runtime/operations/local_nodes.h"
#include "runtime/operations/store_layout.h"
#include "runtime/reactor/reactor.h"
#include "runtime/telemetry/metrics.h"
#include "runtime/telemetry/watchdog.h"
#include "storage/node_store.h"

namespace chasqui {

class ProcessNodes final : private ReactorOwner, private ClusterAdminOwner {
 public:
  // `failed`: must end the process; from any thread.
  ProcessNodes(const Config& config, std::shared_ptr<TlsContext> tls, std::shared_ptr<PeerTls> peer_tls,
               std::unique_ptr<Integrations> integrations, std::function<void(const absl::Status&)> failed);
  ~ProcessNodes();
  ProcessNodes(const ProcessNodes&) = delete;
  ProcessNodes& operator=(const ProcessNodes&) = delete;

  // Opens the stores; the status is the process's exit code (storage/failure.h).
  [[nodiscard]] absl::Status open();
  [[nodiscard]] absl::Status listen();
  void run();
  // What may be skipped at the end: flushes and closes.
  void close();

 private:
  // ReactorOwner
  void on_node_ready(std::size_t place) override;
  [[nodiscard]] bool are_all_ready() const override { return ready_ == reactors_.size(); }
  [[nodiscard]] Withdrawal withdrawal() const override;
  void on_disk_hung(bool is_hung) override;
  [[nodiscard]] bool refuse_older(std::size_t place, const RefuseOlder& refuse) override;
  void keep_cluster_map(std::size_t place, KeepClusterMap keep) override;  // process_cluster.cc
  void on_cluster_operation(const ApiCall& call, const std::function<void(const ApiAnswer&)>& done) override {
    admin_.serve(call, done);
  }
  void on_archive_wanted(ShardId shard) override { backup_.on_archive_wanted(shard); }
  void compare_files(std::size_t place, CompareBlobs compare) override {
    file_keeper_->look_at(place, compare.shard, compare.is_question);
  }
  [[nodiscard]] AttachmentCheck check_attachments(IoThrottle& throttle) override;  // process_bucket.cc
  [[nodiscard]] bool check_identity_files() override;                              // process_identity.cc
  void on_node_done(std::size_t place) override;
  [[nodiscard]] bool are_all_done() const override { return done_ == reactors_.size(); }
  void on_signal_stop() override;
  void on_reload() override;  // process_warnings.cc
  void on_external_work(const std::string& request, std::function<void(std::string)> done) override;
  void on_why(Why why, std::function<void(std::string)> done) override;

  // ClusterAdminOwner
  [[nodiscard]] OwnPeer own_peer() const override;  // this and the next: process_changes.cc
  [[nodiscard]] absl::Status open_peer_port(const std::string& address) override;
  [[nodiscard]] std::string identity_id() const override { return identity_->get().id(); }
  [[nodiscard]] PeerExchange* exchange() const override { return exchange_.get(); }
  [[nodiscard]] NodeReports current_reports() const override;  // this and the next: process_warnings.cc
  [[nodiscard]] NodeReports linked_reports() const override;
  [[nodiscard]] StatusWarnings warnings() const override;
  void sum_stats(std::function<void(std::string)> done) override;

  // process_cluster.cc
  [[nodiscard]] absl::Status open_plan(std::uint64_t nodes);  // the file MEMBER overrides `nodes`
  [[nodiscard]] absl::Status open_memory();
  [[nodiscard]] absl::Status take_welcome();
  void make_exchange();
  void follow_map();  // the one that is kept
  [[nodiscard]] std::uint64_t zones_hash() const;

  // process_cluster_identity.cc
  [[nodiscard]] absl::Status check_directory_is_own() const;
  [[nodiscard]] absl::Status open_identity();
  [[nodiscard]] std::string objects_folder() const;  // in the object store
  [[nodiscard]] std::set<ProcessId> other_members() const;
  void update_identity(const PeerIdentity* heard);
  void gather_identity();  // repeats until the cluster has one
  [[nodiscard]] PeerExchange::IdentityHooks identity_hooks();

  // process_changes.cc
  void on_join(const peer::Join& join, PeerLinksOwner::Welcomed done);
  void publish_address();                         // repeats until the cluster map has it
  [[nodiscard]] std::string own_address() const;  // for peers; empty: it has none
  [[nodiscard]] peer::Welcome welcome_for(ProcessId process, const std::string& address) const;

  // process_stores.cc
  [[nodiscard]] absl::Status open_stores();
  [[nodiscard]] storage::Format new_format(ShardCount shards) const;
  [[nodiscard]] absl::Status open_store(std::size_t place, ShardCount shards, std::uint64_t cache_bytes);
  void on_peer_shards(ShardCount shards);  // restarts the process if its provisional stores have another count

  // process_warnings.cc
  [[nodiscard]] absl::Status collect_secrets();
  void update_report();        // after a change of the certificates or the cluster map
  void update_measurements();  // the part of the report that changes often
  void log_warnings();         // repeats itself
  void take_measurements();    // repeats itself
  [[nodiscard]] DependencyMonitor::Hooks dependency_hooks();
  void add_warning_stats(boost::json::object& stats) const;

  // process_bucket.cc
  void start_bucket_monitor();
  void stop_bucket_monitor();
  void add_bucket_stats(boost::json::object& stats) const;

  // process_integrity.cc
  [[nodiscard]] std::size_t processes() const;  // in the cluster, including this one
  void update_may_repair();
  // Returns true if the store failed to open because of damage, and has been set aside.
  [[nodiscard]] bool quarantine_store(std::size_t place, const absl::Status& failure);
  void store_failed(std::size_t place, const absl::Status& failure);  // does not return; any thread

  [[nodiscard]] std::string store_directory(std::size_t place) const;
  void make_reactors();
  [[nodiscard]] bool has_peer_stats() const { return exchange_ && (member_ || !config_.cluster_id.empty()); }
  [[nodiscard]] absl::Status open_files();
  void begin_to_keep_files();
  void keep_files();     // now and each hour
  void report_status();  // to systemd, every few seconds

  void announce();  // once, when all nodes are ready and their data has been checked
  void on_data_state();
  [[nodiscard]] absl::Status listen_for_metrics();
  // Of each node, and of the links to other processes.
  void gather(std::function<void(Metrics::Stats)> done) override;

  const Config config_;
  std::shared_ptr<TlsContext> tls_;
  std::shared_ptr<PeerTls> peer_tls_;
  peer::NodeReport report_;
  SharedSecrets secrets_;
  WarningLog warning_log_;
  DependencyHealth dependencies_;
  CellLoadMeter cell_load_;
  PerformanceMeter performance_;
  LinkMeter link_meter_;
  std::function<void(const absl::Status&)> failed_;
  std::optional<storage::DirectoryLock> lock_;  // of the data directory
  ClusterPlan plan_;
  MonoTime started_;
  std::unique_ptr<PeerMemory> memory_;
  std::unique_ptr<OwnIdentity> identity_;
  std::optional<peer::Welcome> member_;  // none: its configuration says who it is
  state::ClusterMap map_;                // as kept; first one's thread
  std::shared_ptr<LockedMapCache> maps_ = std::make_shared<LockedMapCache>();
  SharedPlacement placement_;
  std::vector<std::uint64_t> maps_asked_;  // by place: the version that this node wants kept; first one's thread
  std::vector<std::unique_ptr<storage::NodeStore>> stores_;
  bool is_first_start_ = false;
  std::shared_ptr<DescriptorBudget> descriptors_;

  FileStore files_;
  std::unique_ptr<FileRows> file_rows_;
  std::vector<std::unique_ptr<Reactor>> reactors_;
  std::unique_ptr<PeerExchange> exchange_;
  std::unique_ptr<Integrations> integrations_;
  std::shared_ptr<Metrics> metrics_;  // none: nobody is to ask
  std::unique_ptr<Watchdog> watchdog_;
  std::unique_ptr<FileMover> file_mover_;  // none: there is no object store
  std::unique_ptr<FileKeeper> file_keeper_;
  absl::StatusOr<backup::Repository> repair_source_;
  std::unique_ptr<BucketMonitor> bucket_monitor_;  // null without an object store
  const LocalNodes nodes_{plan_, map_, placement_, stores_, reactors_};
  BackupDriver backup_{
      config_,
      nodes_,
      {[this] { return are_all_ready(); }, [this] { return linked_reports(); }, [this] { on_data_state(); }}};
  ClusterAdmin admin_{config_, nodes_, backup_, *this};
  FaultMonitor fault_monitor_{nodes_, [this] { update_report(); }};
  DependencyMonitor dependency_monitor_{nodes_, dependencies_, dependency_hooks()};
  std::unique_ptr<boost::asio::steady_timer> files_timer_;
  SweepSchedule sweep_schedule_{config_.limits.file_sweep_ms};
  std::vector<std::thread> threads_;  // of all but the first
  std::atomic<std::size_t> ready_{0};
  std::atomic<std::size_t> done_{0};
  std::atomic<int> hung_disks_{0};  // the core nodes whose log does not respond
  bool is_announced_ = false;
  std::atomic<bool> may_repair_{false};  // the other processes can be a majority
};

// Adds one node's figures to those of the process: numbers are summed, but times and states, where the largest counts.
void add_stats(boost::json::object& total, const boost::json::object& node);

}  // namespace chasqui
