// The cluster's identity as this process knows it: an identity::Agreement that is kept in the file IDENTITY. A change
// takes effect only once it is durable. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/identity/agreement.h"
#include "core/identity/copies.h"

namespace chasqui {

class OwnIdentity {
 public:
  OwnIdentity(std::string data_dir, const identity::Start& start, identity::BucketRecord bucket);

  [[nodiscard]] identity::Identity get() const;
  [[nodiscard]] bool has_id() const { return has_id_; }  // never waits for a write of the file
  // The identity to show to the backup destination and the object store. nullopt until the cluster has admitted it.
  [[nodiscard]] std::optional<identity::Identity> for_storage() const;
  [[nodiscard]] bool is_gathering(const std::set<ProcessId>& others) const;
  [[nodiscard]] const identity::Seat& seat() const { return seat_; }
  // Applies `change`, and returns whether the identity differs afterwards. After an error, nothing has changed.
  [[nodiscard]] absl::StatusOr<bool> update(const std::function<void(identity::Agreement&)>& change);

  [[nodiscard]] identity::BucketRecord bucket() const;
  [[nodiscard]] absl::Status set_bucket(const identity::BucketRecord& bucket);

  // Returns an error if the file does not have the current record. write() then restores it.
  [[nodiscard]] absl::Status verify_file() const;
  [[nodiscard]] absl::Status write() const;

 private:
  const std::string data_dir_;
  const identity::Seat seat_;
  mutable std::mutex mutex_;
  identity::Agreement agreement_;
  identity::BucketRecord bucket_;
  std::atomic<bool> has_id_;
};

}  // namespace chasqui
