// Compares the identities of clusters (docs/decisions/0059-generated-identity.md).
//
// Two parties belong together if they have the same ID, or know the same store. Both values are generated, so a copied
// configuration shares neither. The stores identify a cluster that has no ID yet, or was returned to a copy without
// one.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/process_numbers.h"
#include "proto/identity.pb.h"

namespace chasqui::identity {

inline constexpr std::size_t id_bytes = 16;
inline constexpr int stores_max = 16;
inline constexpr int ancestors_max = 8;

[[nodiscard]] bool is_valid(const Identity& identity);
// Parses what a peer has sent. Versions without identities send nothing. Returns nullopt if it is malformed.
[[nodiscard]] std::optional<Identity> parse_from_peer(const std::string& bytes);
// The first eight hex digits of the ID, for messages.
[[nodiscard]] std::string short_name(const Identity& identity);

// The identity of a cluster that a restore or a recovery builds from `parent`. It has no stores yet.
[[nodiscard]] Identity descend(const Identity& parent, Identity::Origin origin, std::string id, HistoryEpoch epoch);

[[nodiscard]] bool is_same_cluster(const Identity& one, const Identity& other);
// Whether `own` is the cluster `earlier`, or follows from it by recoveries only.
[[nodiscard]] bool continues(const Identity& own, const Identity& earlier);
// Whether the process has started empty, and has never been part of a complete cluster. If another member has an ID,
// such processes have lost their disks, and must not form a majority of their own.
[[nodiscard]] bool is_unfounded(const Identity& identity);

// Returns FailedPrecondition if the two processes must not connect. Both come to the same result and the same message,
// which fits into a peer.PeerClosing.
[[nodiscard]] absl::Status check_peer(ProcessId self, const Identity& own, ProcessId peer, const Identity& theirs);
// Whether a founder that this process has never met needs `cluster replace`, because it has started without the stores
// that a restore or a recovery built for it. Two such nodes could elect a leader with an empty log, so one is accepted
// only if it has never been connected, and `is_last` says that all other members have come with their stores.
[[nodiscard]] bool needs_replacement(const Identity& own, const Identity& founder, bool is_last);

// A backup history or a folder of the object store, as a process has found it.
struct Storage {
  std::optional<Claim> claim;  // nullopt if it is missing or damaged
  bool is_empty = false;       // only needed without a claim
  bool was_owned = false;      // this data directory has written there before
};
[[nodiscard]] std::optional<Claim> parse_claim(const std::string& bytes);

// Returns FailedPrecondition, with the cause but not the fix, if `own` must not write or delete anything there.
[[nodiscard]] absl::Status check_storage(const Identity& own, const Storage& storage);
// The claim to write before anything else, if the present one does not name `own`. check_storage() must have passed.
[[nodiscard]] std::optional<Claim> next_claim(const Identity& own, const Storage& storage, std::uint64_t random);

}  // namespace chasqui::identity
