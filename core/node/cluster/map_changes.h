// How the cluster map gets its next version. The leader of its shard gathers what operators and nodes wish
// (core/meta/wishes.h), adds the moves that are due (core/meta/moves.h), and proposes it all as one change; the next
// one when that is applied.
//
// That is shard 0 until three processes can found one of its own (core/meta/map_shard.h).
//
// Who is gone it judges by its own links. In a large cluster it has few, so neighbours tell it whom to try.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "core/io.h"
#include "core/meta/moves.h"
#include "core/node/outcome.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class Leadership;
class Neighbours;
class NodeStores;
class PeerOutbox;
class Service;
class Shards;

class MapChanges {
 public:
  MapChanges(const NodeConfig& config, const meta::Placement& placement, const Neighbours& neighbours,
             const Leadership& leadership, NodeStores& stores, Shards& shards, PeerOutbox& peers, Service& node)
      : config_(config),
        placement_(placement),
        neighbours_(neighbours),
        leadership_(leadership),
        stores_(stores),
        shards_(shards),
        peers_(peers),
        node_(node) {}

  // At any node.
  void asked(Now now, const ChangeMapCall& in, Outputs& out);
  void beat(Now now, Outputs& out);

  // At the leader of the map's shard.
  void serve(Now now, Shard& shard, const Asker& asker, const peer::MapWish& wish, Outputs& out);
  void map_moved();  // what may move is to be looked at
  void propose(Now now, Shard& shard, Outputs& out);
  void follows(Now now, Outputs& out);  // in any shard
  void check_invariants() const;

 private:
  struct Wished {
    Asker asker;
    peer::MapWish wish;
  };
  struct FirstCellSurvey;

  // map_cells.cc
  void find_shard(Now now, Shard& shard, const Asker& asker, const peer::MapWish& wish, Outputs& out);
  void prepare_cell(Now now, Wished request, Outputs& out);
  void take_survey_result(Now now, FirstCellSurvey& survey, ShardId shard, const Outcome& outcome, Outputs& out);

  void queue(Now now, Wished request, Outputs& out);
  void tell_missed(Now now, Outputs& out);
  [[nodiscard]] absl::Status rescue(Now now, bool is_trial, Outputs& out);
  [[nodiscard]] absl::Status check_lost(Now now);
  [[nodiscard]] bool keeps_map(Shard& shard) const;
  [[nodiscard]] bool can_found(const state::ClusterMap& map) const;
  void found(Now now, state::ClusterMap& next);
  void send_away(Now now, Outputs& out);
  void propose_change(Now now, Shard& shard, const log::Command& command, std::vector<Asker> granted, Outputs& out);
  void add_moves(Now now, state::ClusterMap& next, Outputs& out);
  [[nodiscard]] meta::Life life_of(Now now, NodeId node) const;
  [[nodiscard]] bool are_linked(const std::vector<NodeId>& nodes);  // knocks where they are not

  const NodeConfig& config_;
  const meta::Placement& placement_;
  const Neighbours& neighbours_;
  const Leadership& leadership_;
  NodeStores& stores_;
  Shards& shards_;
  PeerOutbox& peers_;
  Service& node_;
  std::vector<Wished> wished_;  // and not yet proposed
  bool is_proposed_ = false;    // a change, and its fate is not known
  bool is_surveying_ = false;   // for the first new cell
  bool are_moves_due_ = false;
  bool is_at_rest_ = false;                      // none was, when that was looked at last
  std::vector<meta::Life> lives_;                // of the members, at the last beat
  std::size_t held_back_ = 0;                    // as last noted
  MonoTime majority_since_ = MonoTime::never();  // this node has reached one: whom it missed before says nothing
  MonoTime missed_told_at_;
};

// What an operator hears of it.
[[nodiscard]] ShardAsk for_operator(CallId call, AskedOfShard wants);

}  // namespace chasqui
