// Operators who change the cluster: they let machines join, drain and remove them, move shards, and switch one off for
// good. Each says it at some node, and again until the cluster map has it.
#pragma once

#include <cstdint>
#include <string>

#include "core/meta/fatal_pairs.h"
#include "core/meta/placement.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Operators : public Part {
 public:
  Operators(Course& course, Parts& world);

  void say(const Item& item);  // now, and whenever it ends
  void vanish(const Item& item);
  void switch_off(std::uint32_t process);        // permanently
  void map_kept(const state::ClusterMap& kept);  // by some process

  [[nodiscard]] const state::ClusterMap& map() const { return map_; }
  [[nodiscard]] const wire::Cells& cells() const { return placement_.cells(); }  // of the newest map
  [[nodiscard]] bool is_member(std::uint32_t node) const { return placement_.is_member(NodeId(node + 1)); }
  [[nodiscard]] std::size_t members() const { return placement_.members().size(); }
  [[nodiscard]] std::size_t fatal_pairs() const { return meta::count_fatal_pairs(placement_); }
  // What is still under way, or left undone; empty: nothing.
  [[nodiscard]] std::string unsettled() const;

 private:
  // False: it is done, or cannot be.
  [[nodiscard]] bool join(std::uint32_t process, const Item& item);
  [[nodiscard]] bool remove(std::uint32_t process, const Item& item);
  [[nodiscard]] bool add_cell(std::uint32_t process, const Item& item);
  void move(const Item& item);
  void wish(const peer::MapWish& wish, const Item* decides);  // The response is the outcome of `decides`, if any.
  [[nodiscard]] std::string unsettled(ShardId shard) const;

  state::ClusterMap map_;  // the newest that any process has kept
  meta::Placement placement_;
};

}  // namespace chasqui::sim
