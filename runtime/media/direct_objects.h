// Attachments that clients transfer to and from the object store themselves
// (docs/decisions/0057-direct-attachments.md).
//
//   [PREFIX/]CLUSTER/direct/SHARD/staging/UPLOAD   written by a client, and never trusted
//   [PREFIX/]CLUSTER/direct/SHARD/HASH/ID          the file, copied from there by a node and then verified
//   [PREFIX/]CLUSTER/direct/SHARD/HASH/ID.sums     its checksums, for reads through a node
//
// No node keeps a local record of them. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "runtime/base/worker.h"
#include "runtime/media/object_files.h"

namespace chasqui {

struct DirectFile {
  ShardId shard;
  std::string hash;
  std::uint64_t size_bytes = 0;
  std::string id = {};  // see core/base/direct_object.h
};

class DirectObjects {
 public:
  static constexpr std::int64_t url_lasts_s = 60;

  // `begin`: "[PREFIX/]CLUSTER/". Without `access`, clients get no URLs, but existing objects still work.
  DirectObjects(ObjectFiles& objects, std::string begin, std::optional<ClientAccess> access);
  void stop() { verifiers_.stop(); }

  [[nodiscard]] std::string folder_of(ShardId shard) const;
  [[nodiscard]] std::string name_of(const DirectFile& file) const;
  [[nodiscard]] std::string staging_name(ShardId shard, const std::string& upload) const;

  [[nodiscard]] std::string client_url() const {
    return access_ ? access_->address.origin + access_->address.path : "";
  }

  // These read the credentials file, but make no request.
  [[nodiscard]] bool gives_urls() const { return access_.has_value(); }
  [[nodiscard]] std::string upload_url(ShardId shard, const std::string& upload, std::uint64_t size_bytes,
                                       const std::string& md5 = {});
  [[nodiscard]] std::string download_url(const DirectFile& file);

  // Whether the bucket refuses an upload without Content-MD5, as it may under Object Lock.
  [[nodiscard]] bool needs_md5() const { return needs_md5_; }
  void set_needs_md5(bool needs_md5) { needs_md5_ = needs_md5; }

  // How long adopt() may take for a file of that size.
  [[nodiscard]] static Duration adoption_time(std::uint64_t size_bytes);
  [[nodiscard]] absl::StatusOr<ObjectSeen> look(const std::string& name) const { return objects_.store().look(name); }

  // Waits for the network. NotFound or DataLoss: the object is lost.
  [[nodiscard]] absl::StatusOr<std::shared_ptr<const storage::BlobReader>> reader(const DirectFile& file);

  struct Adoption {
    std::string source;                  // the name of an object
    bool is_staged = false;              // then it is removed
    DirectFile target;                   // without an ID
    std::string request;                 // identifies repetitions
    std::int64_t time_corrected_ms = 0;  // of the target's shard
  };
  using Adopted = std::function<void(const absl::StatusOr<std::string>& id)>;
  // Copies the source to a new object, and verifies the copy's size and hash. `done` is called on any thread, unless
  // the server stops first. NotFound: there is no source. DataLoss: it has other bytes. Repetitions share one copy.
  void adopt(Adoption adoption, Adopted done);
  [[nodiscard]] bool knows(const std::string& request);  // it is running, or has recently succeeded

 private:
  struct Attempt {
    std::string id;  // empty while it runs
    std::vector<Adopted> waiting;
  };

  [[nodiscard]] absl::StatusOr<std::string> copy_and_verify(const Adoption& adoption);
  [[nodiscard]] absl::StatusOr<storage::BlobSums> verify(const DirectFile& file);
  void finish(const std::string& request, const absl::StatusOr<std::string>& id);
  void forget_old();

  ObjectFiles& objects_;
  const std::string begin_;
  const std::optional<ClientAccess> access_;
  std::atomic<bool> needs_md5_{false};
  std::mutex mutex_;
  std::map<std::string, Attempt> attempts_;                 // by request
  std::deque<std::pair<MonoTime, std::string>> succeeded_;  // oldest first
  Worker verifiers_;
};

}  // namespace chasqui
