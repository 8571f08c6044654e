#include "sim/world/late_scans.h"

#include <string>

#include "core/base/keys.h"

namespace chasqui::sim {

bool LateScans::postpone(const VirtualNode& node, std::uint64_t token) {
  if (plan_.knobs.late_scan_ms == 0 || postponed_.erase(token) != 0 || healed()) return false;
  const auto read = node.reads.find(token);
  if (read == node.reads.end() || read->second.asked.ranges.size() != 1) return false;
  const std::string& begin = read->second.asked.ranges.front().begin;
  const std::optional<ShardId> shard = keys::shard_of(begin);
  if (!shard || (begin != keys::expiry_begin(*shard) && begin != keys::unnamed_blob_begin(*shard))) return false;
  const std::uint64_t delay_ms = below(noise(Concern::LateCommands, node.index + 1, token), plan_.knobs.late_scan_ms);
  postponed_.insert(token);
  push(now() + static_cast<Time>(delay_ms) * millisecond, EventKind::ReadServed, node.index, token);
  return true;
}

}  // namespace chasqui::sim
