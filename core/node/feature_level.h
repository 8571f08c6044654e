// The feature level of the shards (core/base/levels.h), and how it rises while old and new programs run side by side
// (docs/decisions/0018-feature-level.md).
//
//   1. A node that has a link to every other, all of them running programs that apply a level, has its own store refuse
//      older programs, durably.
//   2. It tells so with its clock. When all nodes have, no program can be started any more that would apply the level
//      otherwise: leaders propose RaiseLevel.
//   3. Where that is applied links refuse older programs as well, and so does this node what still comes from one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "core/base/levels.h"
#include "core/io.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class PeerOutbox;
class Service;
class Shards;

class FeatureLevel {
 public:
  using Stop = std::function<void(Shard&, const absl::Status&, Outputs&)>;  // of a replica that must not serve
  FeatureLevel(const NodeConfig& config, Shards& shards, Service& node, Stop stop)
      : config_(config), shards_(shards), node_(node), stop_(std::move(stop)) {}

  // Each few seconds, and at the start of a node that stands alone.
  using IsLinked = std::function<bool(NodeId)>;
  void refuse_older_in_store(const IsLinked& is_linked, PeerOutbox& peers, Outputs& out);
  void store_refuses_older(std::uint32_t level);
  [[nodiscard]] std::uint32_t of_store() const { return store_level_; }
  void peer_store_refuses_older(NodeId peer, std::uint32_t level);
  void peer_runs(NodeId peer, std::uint32_t level) { program_levels_[peer] = level; }
  // An operator says that its store is lost: no program starts on that any more. Else a node that is lost while its
  // cluster is upgraded could never be replaced, since that is something that all must apply.
  void store_is_lost(NodeId node);
  [[nodiscard]] const std::set<NodeId>& lost() const { return lost_; }
  void stores_are_known() { lost_.clear(); }       // it has another, which counts again
  [[nodiscard]] bool is_older(NodeId peer) const;  // its program, than the level that is in force here

  void propose(Shard& shard, Now now);   // a higher one, if all can apply it
  void see(Shard& shard, Outputs& out);  // whenever it may have moved: at a start, by an entry, with another's state
  void check_invariants() const;

 private:
  void agree();

  const NodeConfig& config_;
  Shards& shards_;
  Service& node_;
  Stop stop_;
  std::map<NodeId, std::uint32_t> program_levels_;  // of peers, as of their last link
  std::map<NodeId, std::uint32_t> store_levels_;    // below which their stores refuse programs, for good
  std::set<NodeId> lost_;
  std::uint32_t store_level_ = levels::first;  // our own store likewise
  std::uint32_t store_level_asked_ = levels::first;
  std::uint32_t level_agreed_ = levels::first;    // no node can run below it
  std::uint32_t level_in_force_ = levels::first;  // the highest of the shards here
};

}  // namespace chasqui
