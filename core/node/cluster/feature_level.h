// The feature level of the shards (core/base/levels.h), and how it rises while old and new programs run side by side
// (docs/decisions/0018-feature-level.md).
//
//   1. A node that has a link to every other, all of them running programs that apply a level, has its own store refuse
//      older programs, durably.
//   2. It tells so with its clock. When all nodes have, no program can be started any more that would apply the level
//      otherwise: leaders propose RaiseLevel.
//   3. Where that is applied links refuse older programs as well, and so does this node what still comes from one.
//
// Where upgrades are confirmed, step 1 waits for an operator at one node, and the others follow its clock.
//
// In a large cluster one node alone has those links, the first whose store is not lost. It tells the others when all
// programs apply a level, gathers what they say of their stores, and tells them that it is agreed. Clocks repeat that.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "core/base/levels.h"
#include "core/io.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class Neighbours;
class PeerOutbox;
class Service;
class Shards;

class FeatureLevel {
 public:
  using Stop = std::function<void(Shard&, const absl::Status&, Outputs&)>;  // of a replica that must not serve
  FeatureLevel(const NodeConfig& config, Neighbours& neighbours, Shards& shards, PeerOutbox& peers, Service& node,
               Stop stop)
      : config_(config), neighbours_(neighbours), shards_(shards), peers_(peers), node_(node), stop_(std::move(stop)) {}

  // Each few seconds, and at the start of a node that stands alone.
  using IsLinked = std::function<bool(NodeId)>;
  void refuse_older_in_store(const IsLinked& is_linked, Outputs& out);
  // In a large cluster instead, each second.
  void gather(const IsLinked& is_linked, Outputs& out);
  // Unavailable: ask again, links are being made.
  [[nodiscard]] absl::Status can_rise(const IsLinked& is_linked);
  void is_confirmed(std::uint32_t level, Outputs& out);  // by an operator, or by a store that refuses older programs
  void told(NodeId from, const peer::Levels& levels, Outputs& out);
  void is_agreed(std::uint32_t level, Outputs& out);  // as another node says, or a shard's state
  // A shard's level proves an earlier agreement, which a restarted node cannot repeat while a peer is down.
  [[nodiscard]] std::uint32_t agreed() const { return std::max(level_agreed_, level_in_force_); }
  void store_refuses_older(std::uint32_t level);
  [[nodiscard]] std::uint32_t of_store() const { return store_level_; }
  void peer_store_refuses_older(NodeId peer, std::uint32_t level);
  [[nodiscard]] std::uint32_t oldest_program() const { return oldest_program_; }

  void peer_runs(NodeId peer, std::uint32_t level);
  // An operator says that its store is lost: no program starts on that any more. Else a node that is lost while its
  // cluster is upgraded could never be replaced, since that is something that all must apply.
  void store_is_lost(NodeId node);
  void process_is_rebuilt(NodeId node);  // the same for all nodes in the process of `node`
  [[nodiscard]] const std::set<NodeId>& lost() const { return lost_; }
  void stores_are_known() { lost_.clear(); }       // it has another, which counts again
  [[nodiscard]] bool is_older(NodeId peer) const;  // its program, than the level that is in force here
  [[nodiscard]] bool runs_below(NodeId peer, std::uint32_t level) const;  // its program is known not to apply `level`

  void propose(Shard& shard, Now now);   // a higher one, if all can apply it
  void see(Shard& shard, Outputs& out);  // whenever it may have moved: at a start, by an entry, with another's state
  void check_invariants() const;

 private:
  void agree();
  void close_store(std::uint32_t level, Outputs& out);
  [[nodiscard]] bool counts(NodeId node) const;  // another one, whose store is not lost
  [[nodiscard]] NodeId gatherer() const;
  [[nodiscard]] std::uint32_t of_all_programs(const IsLinked& is_linked);  // knocks where there is no link
  [[nodiscard]] std::uint32_t of_all_stores() const;

  const NodeConfig& config_;
  Neighbours& neighbours_;
  Shards& shards_;
  PeerOutbox& peers_;
  Service& node_;
  Stop stop_;
  std::map<NodeId, std::uint32_t> program_levels_;  // of peers, as of their last link
  std::map<NodeId, std::uint32_t> store_levels_;    // below which their stores refuse programs, for good
  std::uint32_t oldest_program_ = levels::newest;   // that any of them has run
  std::set<NodeId> lost_;
  std::uint32_t store_level_ = levels::first;  // our own store likewise
  std::uint32_t store_level_asked_ = levels::first;
  std::uint32_t level_agreed_ = levels::first;    // no node can run below it
  std::uint32_t level_heard_ = levels::first;     // likewise, as a peer or a shard proves
  std::uint32_t level_in_force_ = levels::first;  // the highest of the shards here
};

}  // namespace chasqui
