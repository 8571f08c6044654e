// With whom this node beats, and whom it has tried in vain (docs/decisions/0027-few-links.md).
//
// In a small cluster all beat with all. In a large one a node beats with a few (core/meta/neighbours.h), and has links
// to others only while it has something to say: of most nodes it does not know whether it could reach them.
//
// Older programs judge by their links, and hear of leaders from these alone. So a node that comes from an older store
// beats with all until no older program can run any more; and so does a new one, once anybody has met such a program.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/base/now.h"
#include "core/meta/placement.h"

namespace chasqui {

struct NodeConfig;

class Neighbours {
 public:
  // `is_new`: no shard has ever lived in its store.
  Neighbours(const NodeConfig& config, const meta::Placement& placement, bool is_new);

  [[nodiscard]] bool is_large() const { return is_large_; }  // the cluster; and this program knows what that means
  [[nodiscard]] bool are_few() const { return is_large_ && (is_agreed_ || (is_new_ && !was_older_met_)); }
  void follow_map();         // the placement is another one
  void forget(NodeId node);  // it is no member any more
  void level_agreed(std::uint32_t level);
  void older_met();  // by this node or another
  [[nodiscard]] bool was_older_met() const { return was_older_met_; }

  [[nodiscard]] bool contains(NodeId node) const { return !are_few() || is_near(node); }
  [[nodiscard]] std::vector<NodeId> all() const;
  // Those that remain when they are few. None in a small cluster.
  [[nodiscard]] const std::vector<NodeId>& near() const { return near_; }
  [[nodiscard]] bool is_near(NodeId node) const;
  [[nodiscard]] bool is_older(NodeId node) const { return older_.contains(node); }

  // Missed: its link has ended or could not be made, and none has stood since.
  void reachable(NodeId node, std::uint32_t level);
  void unreachable(Now now, NodeId node);
  [[nodiscard]] bool is_missed(NodeId node) const { return missed_.contains(node); }
  [[nodiscard]] MonoTime missed_since(NodeId node) const;  // never(): it is not
  [[nodiscard]] Duration gone_after() const;               // who is missed for so long is given up
  [[nodiscard]] bool is_gone(Now now, NodeId node) const;  // missed for that long
  [[nodiscard]] std::size_t missed() const { return missed_.size(); }
  // Those that are not missed hold more than half of the replicas in this node's region.
  [[nodiscard]] bool misses_no_majority() const;
  // So many of the missed at most, each in its turn.
  [[nodiscard]] std::vector<NodeId> next_missed(std::size_t most);
  void check_invariants() const;

 private:
  [[nodiscard]] bool counts_majority() const;

  const NodeConfig& config_;
  const meta::Placement& placement_;
  bool is_large_ = false;
  bool is_new_;
  bool was_older_met_ = false;
  bool is_agreed_ = false;    // that no older program can run
  std::vector<NodeId> near_;  // sorted
  std::set<NodeId> older_;    // their programs, as of their last links
  std::map<NodeId, MonoTime> missed_;
  NodeId last_tried_;
  mutable std::optional<bool> misses_no_majority_;  // asked at each connection, and looks at all nodes
};

}  // namespace chasqui
