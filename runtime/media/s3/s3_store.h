// An object store that speaks S3's protocol, by libcurl.
//
// Transient failures are retried (s3_retry.h). If the store is still unavailable, all calls fail immediately for two
// seconds, so that queued calls do not each wait for their own timeout.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "net/curl/client.h"
#include "runtime/config/s3_address.h"
#include "runtime/media/s3/object_store.h"
#include "runtime/media/s3/s3_key_file.h"
#include "runtime/media/s3/s3_patience.h"

namespace chasqui {

class S3Store final : public ObjectStore {
 public:
  // `ca_file`: whom to trust where the address begins with https; empty: the system's own list.
  // `keys` holds the current contents of `key_file`, which is reread before each request.
  S3Store(S3Address address, std::string region, std::string key_file, S3Keys keys, std::string ca_file,
          curl::Proxy proxy, S3Patience patience = {});

  absl::Status put(const std::string& name, const ObjectBytes& bytes) override;
  [[nodiscard]] absl::StatusOr<ObjectSeen> look(const std::string& name) override;
  [[nodiscard]] absl::StatusOr<std::string> get(const std::string& name, std::uint64_t offset,
                                                std::uint64_t bytes) override;
  [[nodiscard]] absl::StatusOr<std::string> get_all(const std::string& name, std::uint64_t bytes_max) override;
  [[nodiscard]] absl::StatusOr<ObjectPage> list(const std::string& prefix, const std::string& token) override;
  absl::Status copy(const std::string& from, const std::string& to, std::uint64_t size_bytes) override;
  [[nodiscard]] std::string signed_url(const ObjectGrant& grant, const ClientAccess& access) override;
  absl::Status remove(const std::string& name) override;
  void stop() override { is_stopped_ = true; }

 private:
  struct Call;
  using Reply = curl::Result;

  [[nodiscard]] absl::StatusOr<Reply> perform(const Call& call);
  [[nodiscard]] absl::Status attempt(const Call& call, Reply& reply);
  [[nodiscard]] Reply send(const curl::Request& request);
  [[nodiscard]] bool is_retried(const Reply& reply, int attempts, std::chrono::nanoseconds waited) const;
  [[nodiscard]] absl::Status unreachable(const Reply& reply) const;
  [[nodiscard]] absl::Status refusal(const Reply& reply) const;
  [[nodiscard]] absl::Status copy_outcome(const Reply& reply) const;
  [[nodiscard]] absl::StatusOr<std::string> bucket_path(const std::string& listable_prefix);
  [[nodiscard]] absl::Status away(const std::string& why) const;

  const S3Address address_;
  const std::string region_;
  S3KeyFile key_file_;
  const std::string ca_file_;
  const curl::Proxy proxy_;
  const S3Patience patience_;
  std::atomic<bool> is_stopped_{false};
  std::atomic<bool> has_responded_{false};
  std::atomic<bool> has_warned_of_versions_{false};
  std::mutex mutex_;
  std::vector<std::unique_ptr<curl::Client>> idle_clients_;  // Each keeps its connection for the next call.
  std::int64_t away_until_ns_ = 0;
  std::string why_away_;
  std::string bucket_path_ = address_.path;  // "/BUCKET", once it is known
};

}  // namespace chasqui
