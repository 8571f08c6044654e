// What the nodes of a cluster do together, as it is tapped: entries appended and applied, who leads, what is said.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "sim/cluster_log.h"
#include "sim/peer_tap.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class ClusterTap : public Part {
 public:
  ClusterTap(Course& course, Parts& world);

  void step_over(VirtualNode& node);
  void append_out(VirtualNode& node, const LogAppend& append);
  void note_out(VirtualNode& node, const Note& note);  // of any node
  void frame_out(VirtualNode& node, const PeerSend& send);
  void node_crashed(VirtualNode& node);
  void all_visible();  // at the end, whoever leads
  void heal();

 private:
  static void watch_store(VirtualNode& node);
  void count_disks(EntryApplied& fact) const;
  void look_at_group(ShardId shard, const LogEntry& entry, std::vector<Fact>& facts) const;

  void tell_voters(ShardId shard, const LogEntry& entry, bool is_committed, std::vector<Fact>& facts) const;

  std::map<ShardId, std::pair<RaftTerm, RaftIndex>> last_change_;  // in any log
  std::vector<PeerTap> peers_;                                     // by node; of a cluster
  ClusterLog log_;
};

}  // namespace chasqui::sim
