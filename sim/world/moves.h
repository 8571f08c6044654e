// Moves the nodes' files to a bucket, as runtime/media/file_mover.h does: a node uploads the objects of its rows, asks
// the shard to record that, and deletes its copy once all its rows of the file say so. I37 checks the result.
#pragma once

#include <set>
#include <string>
#include <tuple>

#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Moves : public Part {
 public:
  using Part::Part;

  void look(VirtualNode& node);
  // Once all has healed: all nodes look again. Returns a description of a move that is not recorded yet, or "".
  [[nodiscard]] std::string finish();
  [[nodiscard]] bool has_object(ShardId shard, const std::string& hash) const;

 private:
  using Object = std::tuple<ShardId, std::string, RaftIndex>;

  std::set<Object> bucket_;
};

}  // namespace chasqui::sim
