// An object store that writes and deletes only while its folder belongs to this process. Reads always pass.
//
// A thread of its own performs the decisions of an identity::BucketClaim. An outage does not change the last verdict,
// except that deletions stop once this process's lease may have expired.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "core/identity/bucket_claim.h"
#include "runtime/cluster/own_identity.h"
#include "runtime/media/s3/object_store.h"

namespace chasqui {

class OwnedStore final : public ObjectStore {
 public:
  struct Options {
    std::string bucket_url;
    std::string folder;  // "[PREFIX/]CLUSTER/"
    ProcessId process;
    Duration period;  // between renewals of the lease
  };
  // `own` outlives it.
  OwnedStore(std::unique_ptr<ObjectStore> store, OwnIdentity& own, Options options);
  ~OwnedStore() override;

  [[nodiscard]] absl::Status write_permit() const override;
  [[nodiscard]] bool awaits_lease() const override { return awaits_lease_; }
  absl::Status put(const std::string& name, const ObjectBytes& bytes) override;
  absl::Status copy(const std::string& from, const std::string& to, std::uint64_t size_bytes) override;
  absl::Status remove(const std::string& name) override;
  void stop() override;

  [[nodiscard]] absl::StatusOr<ObjectSeen> look(const std::string& name) override { return store_->look(name); }
  [[nodiscard]] absl::StatusOr<std::string> get(const std::string& name, std::uint64_t offset,
                                                std::uint64_t bytes) override {
    return store_->get(name, offset, bytes);
  }
  [[nodiscard]] absl::StatusOr<std::string> get_all(const std::string& name, std::uint64_t bytes_max) override {
    return store_->get_all(name, bytes_max);
  }
  [[nodiscard]] absl::StatusOr<ObjectPage> list(const std::string& prefix, const std::string& token) override {
    return store_->list(prefix, token);
  }
  [[nodiscard]] std::string signed_url(const ObjectGrant& grant, const ClientAccess& access) override {
    return store_->signed_url(grant, access);
  }

 private:
  void run();
  [[nodiscard]] absl::StatusOr<identity::BucketClaim::Found> find();
  [[nodiscard]] absl::StatusOr<identity::BucketClaim::Decision> check(const identity::Identity& own);
  [[nodiscard]] absl::Status check_write() const;

  const std::unique_ptr<ObjectStore> store_;
  OwnIdentity& own_;
  const Options options_;
  const std::string leases_folder_;
  identity::BucketClaim claim_;  // only for `thread_`

  mutable std::mutex mutex_;
  mutable std::condition_variable wake_;
  const std::chrono::steady_clock::time_point awaited_until_ =
      std::chrono::steady_clock::now() + std::chrono::seconds(5);
  absl::Status permit_ = absl::AbortedError("this node has not yet checked that the object store is its cluster's");
  MonoTime renewed_;
  std::atomic<bool> awaits_lease_{false};
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace chasqui
