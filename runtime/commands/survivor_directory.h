// The data directory of a survivor, as it was before the recovery.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/restore/situation.h"
#include "runtime/commands/job.h"
#include "runtime/config/cluster_plan.h"
#include "storage/node_store.h"

namespace chasqui::restore {

struct SurvivorDirectory {
  struct Store {
    std::unique_ptr<storage::NodeStore> node;  // its lock keeps the server from starting
    std::map<ShardId, ReplicaImage> logs;
  };

  // Reads the small files of `args.data_dirs[number]`. That works while the server runs.
  static absl::StatusOr<SurvivorDirectory> read(const Arguments& args, std::size_t number);
  [[nodiscard]] absl::Status open_stores(std::size_t directories);

  [[nodiscard]] bool is_running() const;
  [[nodiscard]] std::size_t place_of(NodeId node) const;
  [[nodiscard]] const Store& store_of(NodeId node) const { return stores.at(place_of(node)); }
  // What the map says that `process` has. Its replicas are all at entry 1.
  [[nodiscard]] exchange::Survey assume_survey(ProcessId process) const;

  std::string path;
  Config config;
  ClusterPlan plan;
  storage::Format format;  // of the first store
  identity::Record record;
  exchange::Survey survey;  // It has no replicas until the stores are open.
  HistoryEpoch epoch;       // likewise only a guess until then
  std::vector<Store> stores;
};

}  // namespace chasqui::restore
