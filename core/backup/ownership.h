// Keeps other clusters, and running copies of this node, from writing to a history of the destination.
//
// A history is named after cluster.id, which people copy. Its object `owner` therefore holds the generated identity of
// the cluster that has begun it. A copy of a data directory has that identity too, and is recognized by the heads that
// its original keeps writing.
#pragma once

#include <cstdint>
#include <optional>

#include "core/backup/operations.h"
#include "core/backup/settings.h"
#include "core/identity/copies.h"
#include "core/identity/identity.h"

namespace chasqui::backup {

constexpr const char* claim_path = "owner";

// Adds the fix to a refusal of identity::check_storage().
[[nodiscard]] absl::Status check_history_owner(const identity::Identity& own, const identity::Storage& history);

class Ownership {
 public:
  explicit Ownership(const Settings& settings) : settings_(settings) {}

  // Call it before any write of a round. FailedPrecondition if the selected history is another cluster's. Once the
  // claim has been read back, it is read again only now and then, or if `has_doubt` is set.
  Job check(Lane& lane, const identity::Identity& own, bool was_owned, bool has_doubt);
  // The token of the claim by which this cluster owned the history at the last check, or 0.
  [[nodiscard]] std::uint64_t claim_token() const { return claim_token_; }
  // Unavailable while another process may be archiving as this node, and FailedPrecondition permanently once that is
  // certain. `foreign` is the head of this node's latest stream if another process has written it, and otherwise null.
  [[nodiscard]] absl::Status check_writer(Now now, const format::StreamHead* foreign);
  // Writes the claim if check() has found that it is due.
  Job claim(Lane& lane);

 private:
  const Settings& settings_;
  identity::LeaseWatch watch_;
  std::optional<identity::Claim> due_;
  int rounds_until_check_ = 0;
  std::uint64_t claim_token_ = 0;
};

}  // namespace chasqui::backup
