// Files at the nodes' disks: nodes take what they lack from each other. A disk may lose some, damage them, or have no
// room for more.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

constexpr std::uint64_t blob_bytes = 100'000;  // each

class Blobs : public Part {
 public:
  using Part::Part;

  [[nodiscard]] bool has_room(const VirtualNode& node) const;
  void write(VirtualNode& node, const std::string& hash) const;
  // False: it is not there, or damaged; then that is known from now on.
  bool read(VirtualNode& node, const std::string& hash) const;
  void pull(VirtualNode& node, Time at, BlobWanted wanted) const;
  void pull_from(VirtualNode& node, ShardId shard, const std::string& hash) const;  // its replicas
  void arrives(VirtualNode& node, std::uint64_t token);
  // As a process does when it starts, and now and then: what its rows name and it does not hold is taken from others.
  void compare(VirtualNode& node) const;
  bool compare(VirtualNode& node, ShardId shard) const;
  void read_through(VirtualNode& node) const;  // whatever is damaged is noticed

  // Items of the plan.
  void lose(VirtualNode& node, const Item& item) const;
  void rot(VirtualNode& node, const Item& item) const;

 private:
  std::set<std::string> drawn(const VirtualNode& node, const Item& item) const;
};

}  // namespace chasqui::sim
