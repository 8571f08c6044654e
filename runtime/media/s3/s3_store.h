// An object store that speaks S3's protocol, by libcurl.
//
// Where it cannot be reached, calls fail at once for two seconds before it is tried again: a thousand that wait would
// each wait for the whole time limit.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/config/s3_address.h"
#include "runtime/media/s3/object_store.h"
#include "runtime/media/s3/s3_signature.h"

namespace chasqui {

// Two lines: the access key's id and its secret. Blanks, empty lines, a byte order mark and line ends of Windows do not
// matter. InvalidArgument: `name` has something else.
[[nodiscard]] absl::StatusOr<S3Keys> parse_s3_keys(std::string_view text, std::string_view name);

// Of the answer to a request for names.
[[nodiscard]] std::vector<std::string> names_in_s3_list(std::string_view xml);

class S3Store final : public ObjectStore {
 public:
  // `ca_file`: whom to trust where the address begins with https; empty: the system's own list.
  S3Store(S3Address address, std::string region, S3Keys keys, std::string ca_file);
  ~S3Store() override;

  absl::Status put(const std::string& name, const ObjectBytes& bytes) override;
  [[nodiscard]] absl::StatusOr<ObjectSeen> look(const std::string& name) override;
  [[nodiscard]] absl::StatusOr<std::string> get(const std::string& name, std::uint64_t offset,
                                                std::uint64_t bytes) override;
  [[nodiscard]] absl::StatusOr<std::vector<std::string>> list(const std::string& begin,
                                                              const std::string& after) override;
  absl::Status remove(const std::string& name) override;
  void stop() override { is_stopped_ = true; }

 private:
  struct Call;
  struct Reply;
  class Handle;

  [[nodiscard]] absl::StatusOr<Reply> perform(const Call& call);
  [[nodiscard]] absl::Status refusal(const Reply& reply);
  [[nodiscard]] absl::Status away(std::string why);

  const S3Address address_;
  const std::string region_;
  const S3Keys keys_;
  const std::string ca_file_;
  std::atomic<bool> is_stopped_{false};
  std::mutex mutex_;
  std::vector<void*> handles_;  // of curl, with the connections that they keep
  std::int64_t away_until_ns_ = 0;
  std::string why_away_;
};

}  // namespace chasqui
