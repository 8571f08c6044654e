// What the survivors of a recovery have together, and from which replica each shard therefore continues.
//
// These are pure functions of the survivors' reports, so every survivor computes the same result.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/restore/recovery.h"
#include "proto/identity.pb.h"
#include "proto/restore.pb.h"

namespace chasqui::restore {

struct SurvivingReplica {
  NodeId node;
  RaftIndex applied;
  LogPosition last;
  std::vector<ReplicaId> voters = {};  // as its log says; empty: unknown
};

struct Situation {
  ShardCount shards;
  std::set<ProcessId> survivors;
  state::ClusterMap map;  // the newest that a survivor has
  identity::Identity identity;
  HistoryEpoch epoch;
  std::set<std::string> attempts;  // the IDs of unfinished recoveries
  // The most advanced replica is the first. Among equals, it is the one that should lead.
  std::map<ShardId, std::vector<SurvivingReplica>> replicas;
  std::map<NodeId, ProcessId> processes;  // of all nodes of the map
};

// For a survey: `map`, with the configured members as its processes if it names none.
[[nodiscard]] state::ClusterMap with_processes(state::ClusterMap map, const std::vector<Member>& configured,
                                               const std::vector<std::string>& region_names);
// Adds a replica to the survey, unless it belongs to the cluster map, which a recovery rebuilds.
void add_to_survey(NodeId node, const std::optional<state::Shard>& stored, const ReplicaImage& log, ShardCount shards,
                   exchange::Survey& survey);

// Returns FailedPrecondition if the survivors do not belong to one history of one cluster.
[[nodiscard]] absl::StatusOr<Situation> combine_surveys(const std::map<ProcessId, exchange::Survey>& surveys,
                                                        ShardCount shards);

struct Assignment {
  struct Shard {
    // The process of this node brings the shard to its end, and reconciles it. The position is 0 if it has no replica.
    SurvivingReplica source;
    std::vector<SurvivingReplica> followers;  // they stay if the source's log can bring them to the same end
    bool has_majority = false;
    bool may_be_empty = false;  // its cell is so new that it may never have had an entry
  };
  wire::Cells cells;
  std::map<ShardId, Shard> shards;
};

// `backup_cells` is empty without a backup. Returns FailedPrecondition if a shard exists nowhere, or if no shard has
// lost its majority.
[[nodiscard]] absl::StatusOr<Assignment> assign_shards(const Situation& situation,
                                                       const std::vector<state::Cell>& backup_cells);
[[nodiscard]] absl::Status no_surviving_replica(ShardId shard);

// `ends` says where each shard continues.
[[nodiscard]] exchange::Losses losses_of(const Situation& situation, const Assignment& assignment,
                                         const std::map<ShardId, exchange::Report::Shard>& ends);

// The map of the recovered cluster, in which each shard has exactly the replicas that `kept` lists.
[[nodiscard]] state::ClusterMap map_in_place(const Situation& situation, const wire::Cells& cells,
                                             const std::map<ShardId, std::vector<NodeId>>& kept, HistoryEpoch epoch);

}  // namespace chasqui::restore
