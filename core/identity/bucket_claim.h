// Decides whether this process may write and delete in its folder of the object store.
//
//   owner/claim                        a Claim, which keeps other clusters out
//   owner/NODE/TERM-SEAT-TIME-LENGTH   a lease, which keeps a running copy of this node out
//
// A seat identifies a data directory on a running machine. The directory's lock admits one process, so a lease with
// this process's seat needs no wait. A node that takes over an expired lease uses the next term, and of two live leases
// the lower term wins.
//
// A renewal writes its own TIME-LENGTH into the lease. Some stores limit the versions of an object, and a versioned
// bucket lists slowly with many deleted names, so a name serves for a few hundred renewals. Its LENGTH covers them all,
// because versions before 0.4.0 read only names.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/identity/copies.h"
#include "core/identity/identity.h"

namespace chasqui::identity {

inline constexpr char owner_folder[] = "owner/";
inline constexpr char bucket_claim_name[] = "owner/claim";

// How long a lease lasts that is renewed every `period`. It survives one failed renewal.
[[nodiscard]] constexpr Duration lease_length(Duration period) {
  return {2 * period.ns + seconds(5).ns};
}

class BucketClaim {
 public:
  struct Settings {
    std::string url;  // of the folder, ending in a slash
    Seat seat;
    Duration period;  // between the driver's checks
  };
  struct Found {
    std::optional<Claim> claim;
    bool is_empty = false;                             // apart from owner/; only needed without a claim
    std::vector<std::string> leases;                   // the names in this node's folder
    std::map<std::string, std::string> renewals = {};  // their contents
  };
  // The driver stores record(), and then performs the writes in this order.
  struct Decision {
    // FailedPrecondition: the folder is not this process's. Unavailable: that is not known yet. Aborted: perform the
    // writes and check again, because another process may have made the same ones.
    absl::Status permit;
    std::optional<Claim> claim = {};
    std::string lease = {};
    std::vector<std::string> removed_leases = {};
    std::string renewal = {};  // the content of `lease`
  };

  BucketClaim(Settings settings, BucketRecord record) : settings_(std::move(settings)), record_(std::move(record)) {}

  [[nodiscard]] Decision decide(Now now, const Identity& own, const Found& found, std::uint64_t random);
  // The store may refuse to replace the lease, so the next renewal uses a new name.
  void lease_write_failed() { name_.clear(); }
  [[nodiscard]] const BucketRecord& record() const { return record_; }

 private:
  [[nodiscard]] Decision refuse(const std::string& cause, bool can_take_over) const;

  Settings settings_;
  BucketRecord record_;
  LeaseWatch watch_;
  std::optional<std::uint64_t> term_;  // of the lease that this process holds
  std::int64_t written_ms_ = 0;        // the latest time of its own leases
  std::string name_;                   // of the lease that it renews
  std::int64_t named_ms_ = 0;
  std::int64_t renewals_ = 0;  // under that name
};

}  // namespace chasqui::identity
