// A store that is filled offline, and the distribution of its shards to the stores of a cluster.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "core/meta/placement.h"
#include "core/restore/restore.h"
#include "runtime/commands/job.h"
#include "storage/node_store.h"

namespace chasqui::restore {

class NewStore {
 public:
  static absl::StatusOr<std::unique_ptr<NewStore>> create(const std::string& directory, const wire::Cells& cells,
                                                          const std::string& cluster,
                                                          std::function<bool(ShardId)> is_own = nullptr);
  // For a copy from storage::clone_store(). The process has `stores` open at a time.
  static absl::StatusOr<std::unique_ptr<NewStore>> open_clone(const std::string& directory, const wire::Cells& cells,
                                                              std::uint64_t stores);

  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] storage::NodeStore& node() { return *node_; }
  [[nodiscard]] state::Shard numbers(ShardId shard) const;

  // Each fills an empty shard, and leaves it empty on failure. Thread-safe for different shards.
  [[nodiscard]] absl::Status load(ShardId shard, const std::function<absl::Status(const backup::RowSink&)>& read);
  [[nodiscard]] absl::Status copy(ShardId shard, const storage::RocksStore& from);

  // Makes the rows durable, and starts the Raft log of each shard that `node` holds behind them. `appends` are
  // written first.
  [[nodiscard]] absl::Status finish(const meta::Placement& placement, NodeId node, std::vector<LogAppend> appends = {});

 private:
  NewStore(std::unique_ptr<storage::NodeStore> node, const wire::Cells& cells, std::function<bool(ShardId)> is_own);

  std::unique_ptr<storage::NodeStore> node_;
  State state_;
};

// Creates each node's store in its directory, with the shards that `placement` gives it.
[[nodiscard]] absl::Status distribute(Job& job, std::unique_ptr<NewStore> all, const meta::Placement& placement,
                                      const std::map<NodeId, std::string>& directories);

// Calls `copy` for each file that the state references. Returns Plan::lost_files: those for which it returned NotFound.
[[nodiscard]] absl::StatusOr<std::vector<std::string>> for_each_file(
    Job& job, const State& state, const std::function<absl::Status(const backup::FileRef&)>& copy);

// Adds the cells to the map of the new cluster, and warns of those whose region it lacks.
void place_cells(Job& job, const wire::Cells& cells, HistoryEpoch epoch, state::ClusterMap& map);
void warn_of_moved_cell(Job& job, CellId cell, const std::string& old_region, const std::string& new_region);

void report_reapplied(Job& job, HistoryEpoch epoch, const Reapplied& counts);

// If root runs the command, the new files get the owner of their data directory.
void adopt_owner(const std::string& data_dir);

}  // namespace chasqui::restore
