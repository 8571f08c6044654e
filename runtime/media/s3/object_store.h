// What is asked of an object store: whole objects in, parts of them out, by name.
//
// Each call waits for the network, up to its time limit: never on a reactor's thread. Errors say what a person can do:
// Unavailable: it cannot be reached, or has too much to do: later. NotFound: there is no such object. PermissionDenied,
// FailedPrecondition: the configuration is wrong. DataLoss: the object is not what was put there. AlreadyExists: a lock
// of the bucket forbids replacing or deleting the object. Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/config/s3_address.h"

namespace chasqui {

struct ObjectBytes {
  std::uint64_t size_bytes = 0;
  std::string sha256;  // of all of them
  std::string md5;     // The raw digest, like sha256. If it is empty, no Content-MD5 is sent.
  // Fewer only at the end.
  std::function<absl::StatusOr<std::string>(std::uint64_t offset, std::uint64_t bytes)> read;
};

[[nodiscard]] ObjectBytes object_of(std::string bytes);

// How clients reach the bucket.
struct ClientAccess {
  S3Address address;
  bool is_signed_for_store = false;  // a CDN at `address` replaces the host and the bucket's path with the store's own
};

// What the holder of a signed URL may do.
struct ObjectGrant {
  std::string name;
  std::optional<std::uint64_t> upload_bytes;  // PUT exactly so many; otherwise GET
  std::int64_t lasts_s = 0;
  std::string md5 = {};  // The raw digest that an upload must carry as Content-MD5, if it is not empty.
};

struct ObjectSeen {
  std::uint64_t size_bytes = 0;
  std::string tag;  // with most stores the MD5 of its bytes in hexadecimal digits
};

// One page of a listing. A page can be empty and still be followed by more pages.
struct ObjectPage {
  std::vector<std::string> names;
  bool is_truncated = false;
  std::string next_token;                       // Requests the next page if this one is truncated.
  std::vector<std::uint64_t> sizes_bytes = {};  // One for each name, or none if the store does not list them.
  std::string bucket = {};                      // The name that the store reports, if any.
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;
  ObjectStore() = default;
  ObjectStore(const ObjectStore&) = delete;
  ObjectStore& operator=(const ObjectStore&) = delete;

  // Whether this process may write and delete, as last checked. It waits briefly for the first check, and
  // returns Aborted if that is still pending.
  [[nodiscard]] virtual absl::Status write_permit() const { return absl::OkStatus(); }
  // Whether that check is pending because this node may still run elsewhere.
  [[nodiscard]] virtual bool awaits_lease() const { return false; }
  // In the place of what had that name.
  virtual absl::Status put(const std::string& name, const ObjectBytes& bytes) = 0;
  [[nodiscard]] virtual absl::StatusOr<ObjectSeen> look(const std::string& name) = 0;
  // Exactly so many.
  [[nodiscard]] virtual absl::StatusOr<std::string> get(const std::string& name, std::uint64_t offset,
                                                        std::uint64_t bytes) = 0;
  // The whole object in one request. DataLoss if it is larger than `bytes_max`.
  [[nodiscard]] virtual absl::StatusOr<std::string> get_all(const std::string& name, std::uint64_t bytes_max) = 0;
  // One page of the names that start with `prefix`. To list them all, use object_listing.h.
  [[nodiscard]] virtual absl::StatusOr<ObjectPage> list(const std::string& prefix, const std::string& token) = 0;
  // Within the store. The copy has a neutral content type, whatever the source's is.
  virtual absl::Status copy(const std::string& from, const std::string& to, std::uint64_t size_bytes) = 0;
  [[nodiscard]] virtual std::string signed_url(const ObjectGrant& grant, const ClientAccess& access) = 0;  // no request
  virtual absl::Status remove(const std::string& name) = 0;  // OK if there was none
  // Calls under way end soon, and later ones at once, as Cancelled.
  virtual void stop() = 0;
};

}  // namespace chasqui
