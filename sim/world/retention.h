// Has nodes decide what to delete (core/media/retention.h, core/node/replication/log_trim.h), and compares their
// decisions with the disks. Files and objects are not really deleted: the waiting periods are seconds here instead of a
// day, which would not cover an upload that a fault delays.
#pragma once

#include <map>
#include <set>

#include "core/media/retention.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Retention : public Part {
 public:
  using Part::Part;

  void started(const VirtualNode& node) { nodes_.erase(node.index); }
  void sweep(const VirtualNode& node);
  void put_direct(const VirtualNode& node, ShardId shard, media::DirectCollector::Object object) {
    direct_of(node, shard).insert(std::move(object));
  }
  void trim_logs(VirtualNode& node);
  void logs_trimmed(const VirtualNode& node, const LogsTrimmed& trimmed);

 private:
  using Objects = std::set<media::ObjectCollector::Object>;
  struct State {
    media::FileSweep files{seconds(1)};
    media::ObjectCollector objects{seconds(1)};
    media::DirectCollector direct{Duration{}};
    std::optional<std::vector<StoreFlushed::Shard>> trimming;  // what was applied when the running trim began
  };

  [[nodiscard]] static Objects referenced(const VirtualNode& node, ShardId shard);
  std::set<media::DirectCollector::Object>& direct_of(const VirtualNode& node, ShardId shard) {
    return direct_[{node.index % plan_.clusters(), shard}];
  }
  void sweep_direct(const VirtualNode& node, ShardId shard, const media::ReadRows& read);

  std::map<std::uint32_t, State> nodes_;
  std::map<ShardId, Objects> bucket_;  // an object for each row that any sweep has seen at any node
  // All that were uploaded, by cluster and shard.
  std::map<std::pair<std::uint32_t, ShardId>, std::set<media::DirectCollector::Object>> direct_;
};

}  // namespace chasqui::sim
