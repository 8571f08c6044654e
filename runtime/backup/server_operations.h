// Performs the operations of a server's Archiver on its stores, its attachments and the destination. Each call blocks.
// The two lanes may call it concurrently.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>

#include "core/backup/archiver.h"
#include "runtime/backup/file_uploads.h"
#include "runtime/backup/reader.h"
#include "runtime/base/io_throttle.h"
#include "runtime/config/config.h"
#include "runtime/media/file_store.h"
#include "storage/node_store.h"

namespace chasqui::backup {

// The core nodes of the process. The stores and files outlive the backup.
struct Server {
  using Replicas = std::vector<ReplicaPosition>;
  std::map<NodeId, storage::NodeStore*> stores;
  const FileStore* files = nullptr;
  identity::Seat seat;
  std::optional<format::Hold> hold;  // from an earlier run
  // Calls `done` with the positions of all replicas, unless the process stops. With `confirms`, it first steps
  // ConfirmLeadership. Any thread.
  std::function<void(bool confirms, std::function<void(Replicas)> done)> read_replicas;
  std::function<void(const ArchiveProgress&)> set_progress;  // any thread
  std::function<wire::Cells()> founded_cells;                // any thread
};

class ServerOperations {
 public:
  ServerOperations(const Config& config, Repository root, const Server& server, format::Binding binding);

  [[nodiscard]] Result perform(LaneId lane, Operation operation);
  // The core nodes have stopped at these positions.
  void set_final_replicas(Server::Replicas replicas);
  void cancel();

  [[nodiscard]] FileNamer file_namer() const {
    return [root = root_](const FileRef& file) { return root.file_name(file); };
  }
  [[nodiscard]] bool expects_history() const;
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t lost_files() const { return lost_files_; }

 private:
  [[nodiscard]] Result dispatch(Operation operation);
  [[nodiscard]] Result open_history(const std::string& name);
  [[nodiscard]] absl::Status remember_history();
  [[nodiscard]] Result confirm_replicas();
  [[nodiscard]] absl::StatusOr<Server::Replicas> read_replicas(bool confirms);
  [[nodiscard]] Result read_log(const ReadLog& read) const;
  [[nodiscard]] Result put_files(const PutFiles& put);
  [[nodiscard]] Result put_snapshot(const PutSnapshot& put);
  [[nodiscard]] absl::Status prune_backups(const PruneBackups& request);
  [[nodiscard]] std::string history_name() const;
  [[nodiscard]] Progress progress(bool is_throttled);

  const Config& config_;
  const Repository root_;
  const Server& server_;
  IoThrottle throttle_;
  bool has_marker_ = false;  // as the archive lane has last seen it
  std::atomic<std::uint64_t> bytes_{0};
  std::atomic<std::uint64_t> lost_files_{0};

  mutable std::mutex mutex_;  // for the members below
  format::Binding binding_;
  std::string history_name_;
  std::optional<Server::Replicas> final_replicas_;
  FileUploads uploads_;  // last, because its threads use the other members
};

}  // namespace chasqui::backup
