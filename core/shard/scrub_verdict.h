// Decides which replicas of a shard are intact, given their scans at the same log index.
#pragma once

#include <map>
#include <optional>

#include "core/base/ids.h"
#include "proto/log.pb.h"
#include "proto/peer.pb.h"

namespace chasqui::shard {

// One entry for each voter; nullopt if the voter did not report.
using VoterScans = std::map<NodeId, std::optional<peer::ReplicaScan>>;

// - A replica that cannot read its rows, or whose rows do not match the shard's checksums, is damaged.
// - Before the shard has checksums, a replica with fewer rows than another one is damaged, unless the other one
//   has more gaps. A majority that has lost rows therefore never outvotes the replica that still has them.
// - Among the rest a majority decides. If they disagree and there is no majority, none of them is verified.
// - If three or more voters all have the same rows but not the expected ones, that is a shared gap, not damage.
[[nodiscard]] log::ScrubResult scrub_verdict(const VoterScans& scans);

// Whether the verdict calls `node` damaged because of this scan. A restarted replica scans again while it replays its
// log. If it now reads other rows, the verdict is about a disk or a store that the node no longer has.
[[nodiscard]] bool is_damaged_by(const log::ScrubResult& result, NodeId node, const peer::ReplicaScan& scan);

[[nodiscard]] inline bool is_majority_of(const log::ScrubResult& result, std::int64_t replicas) {
  return 2 * replicas > result.verified_size() + result.damaged_size() + result.unverified_size();
}

}  // namespace chasqui::shard
