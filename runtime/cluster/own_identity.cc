#include "runtime/cluster/own_identity.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"

namespace chasqui {
namespace {

identity::Record identity_record(const identity::Agreement& agreement, const identity::BucketRecord& bucket) {
  identity::Record record;
  *record.mutable_identity() = agreement.identity();
  *record.mutable_bucket() = bucket;
  return record;
}

}  // namespace

OwnIdentity::OwnIdentity(std::string data_dir, const identity::Start& start, identity::BucketRecord bucket)
    : data_dir_(std::move(data_dir)),
      seat_(seat_of(data_dir_)),
      agreement_(start),
      bucket_(std::move(bucket)),
      has_id_(!agreement_.identity().id().empty()) {}

identity::Identity OwnIdentity::get() const {
  const std::lock_guard lock(mutex_);
  return agreement_.identity();
}

std::optional<identity::Identity> OwnIdentity::for_storage() const {
  const std::lock_guard lock(mutex_);
  return agreement_.is_admitted() ? std::optional(agreement_.identity()) : std::nullopt;
}

bool OwnIdentity::is_gathering(const std::set<ProcessId>& others) const {
  const std::lock_guard lock(mutex_);
  return agreement_.is_gathering(others);
}

absl::StatusOr<bool> OwnIdentity::update(const std::function<void(identity::Agreement&)>& change) {
  const std::lock_guard lock(mutex_);
  identity::Agreement changed = agreement_;
  change(changed);
  changed.check_invariants();
  const bool differs = changed.identity().SerializeAsString() != agreement_.identity().SerializeAsString();
  if (differs) CHASQUI_TRY(write_identity(data_dir_, identity_record(changed, bucket_)));
  agreement_ = std::move(changed);
  has_id_ = !agreement_.identity().id().empty();
  return differs;
}

identity::BucketRecord OwnIdentity::bucket() const {
  const std::lock_guard lock(mutex_);
  return bucket_;
}

absl::Status OwnIdentity::set_bucket(const identity::BucketRecord& bucket) {
  const std::lock_guard lock(mutex_);
  if (bucket.SerializeAsString() == bucket_.SerializeAsString()) return absl::OkStatus();
  CHASQUI_TRY(write_identity(data_dir_, identity_record(agreement_, bucket)));
  bucket_ = bucket;
  return absl::OkStatus();
}

absl::Status OwnIdentity::verify_file() const {
  const std::lock_guard lock(mutex_);
  CHASQUI_ASSIGN(stored, read_identity(data_dir_));
  if (stored.SerializeAsString() == identity_record(agreement_, bucket_).SerializeAsString()) return absl::OkStatus();
  return absl::DataLossError(data_dir_ + "/IDENTITY was replaced");
}

absl::Status OwnIdentity::write() const {
  const std::lock_guard lock(mutex_);
  return write_identity(data_dir_, identity_record(agreement_, bucket_));
}

}  // namespace chasqui
