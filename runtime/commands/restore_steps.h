// What a restore on one machine and a parallel restore share.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/identity/identity.h"
#include "proto/peer.pb.h"
#include "proto/restore.pb.h"
#include "runtime/commands/source.h"
#include "runtime/config/cluster_plan.h"

namespace chasqui::restore {

// The cluster that is created.
struct Target {
  std::string cluster = storage::random_store_id();
  std::string cluster_name;  // cluster.id
  bool is_standalone = true;
  std::vector<Member> members;
  std::string certificates_note;             // what the nodes still need before they can start
  std::map<std::string, ClusterPlan> plans;  // by data directory; in a parallel restore, only this machine's
  std::vector<peer::Join> roster;            // by number from 1, if the cluster uses join tokens
};

struct Request {
  const backup::Repository& root;
  Source& source;
  RestorePoint point;
  Target target;
  std::string history;
  identity::Identity parent;  // of the cluster that has written the history

  // Otherwise the configuration describes the whole cluster.
  [[nodiscard]] bool needs_map() const { return source.cells().has_added() || !target.roster.empty(); }
};

// Two temporary stores in a data directory, which are removed with this object.
class WorkStores {
 public:
  // With `is_own`, they get only those shards.
  WorkStores(const Request& request, std::function<bool(ShardId)> is_own);
  ~WorkStores();
  WorkStores(const WorkStores&) = delete;
  WorkStores& operator=(const WorkStores&) = delete;

  [[nodiscard]] absl::StatusOr<exchange::Summary> load(Job& job);
  // `agreed` is the outcome of plan_history().
  [[nodiscard]] Plan plan(const Job& job, const exchange::Summary& agreed, std::vector<std::string> lost_files) const;

  std::unique_ptr<NewStore> restored;
  std::unique_ptr<NewStore> latest;

 private:
  const Request& request_;
  const std::function<bool(ShardId)> is_own_;
  const std::string directory_;
};

// Adds up what the processes have loaded, and claims the new history epoch.
[[nodiscard]] absl::StatusOr<exchange::Summary> plan_history(const Request& request,
                                                             const std::vector<exchange::Summary>& loaded);
void report_loaded(Job& job, const Request& request, const exchange::Summary& agreed);

// The map of the new cluster, which is empty unless it needs one. With `job`, it warns of missing regions.
[[nodiscard]] state::ClusterMap restored_map(const Request& request, HistoryEpoch epoch, Job* job);
// Writes the file IDENTITY of each data directory, whose stores must exist. `id` is the same on all nodes.
[[nodiscard]] absl::Status write_identities(Job& job, const Request& request, const std::string& id,
                                            HistoryEpoch epoch);
// Writes the file CLUSTER of each data directory, and MEMBER if the cluster uses join tokens.
[[nodiscard]] absl::Status write_memories(const Request& request, const state::ClusterMap& map);

// Fills the only data directory of `request.target`, together with the other nodes.
[[nodiscard]] absl::Status restore_in_parallel(Job& job, const Request& request, bool resumes);

}  // namespace chasqui::restore
