// What operators and nodes may want of the cluster map, and why it is refused. Pure: the leader of its shard proposes
// what comes of it, and anybody may try it on a copy.
//
//   state::ClusterMap next = next_version(map, configured);
//   absl::Status status = grant(wish, shards, now, next);
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/member.h"
#include "core/base/now.h"
#include "core/base/process_numbers.h"
#include "core/meta/moves.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"

namespace chasqui::meta {

inline constexpr std::int64_t invitation_lasts_ms = 600'000;
inline constexpr int invitations_max = 256;  // one more ends the oldest

// As it is, under the next number. If it names no process, those of the configuration become its founders.
// `region_names` is indexed by their region, and may be empty.
[[nodiscard]] state::ClusterMap next_version(state::ClusterMap map, const std::vector<Member>& configured,
                                             const std::vector<std::string>& region_names = {});

// OK: it is so, now or already. Else the map is as before, and the status has a sentence for an operator. Aborted: the
// number of who is to be admitted was taken meanwhile. Without `life_of`, all nodes count as fit.
[[nodiscard]] absl::Status grant(const peer::MapWish& wish, ShardCount shards, WallTime now, state::ClusterMap& map,
                                 const LifeOf& life_of = nullptr);

// Whether an older version would ignore or misread a part of it. Such a wish needs feature level 15.
[[nodiscard]] bool concerns_cells(const peer::MapWish& wish);

// The number for the next process that joins. OutOfRange: the cluster has no free slot.
[[nodiscard]] absl::StatusOr<ProcessId> next_process_number(const state::ClusterMap& map);

// nullptr: there never was one of that number, or it was removed and its slot is reused.
[[nodiscard]] const state::Process* find_process(const state::ClusterMap& map, std::uint64_t number);

}  // namespace chasqui::meta
