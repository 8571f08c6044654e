// Files that have moved to the object store: read from there piece by piece, and brought back whole.
//
// A piece that many want at once is fetched once, and the last ones stay in memory. What comes is compared with the
// file's sums: if an object is damaged, the next one that has the same bytes is asked. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "runtime/base/worker.h"
#include "runtime/media/s3/object_store.h"
#include "storage/blob_files.h"

namespace chasqui {

// Of this process, since it has begun.
struct ObjectCounts {
  std::atomic<std::uint64_t> moved{0};        // files whose bytes have gone from here
  std::atomic<std::uint64_t> fetched{0};      // pieces
  std::atomic<std::uint64_t> returned{0};     // files brought back
  std::atomic<std::uint64_t> removed{0};      // objects that nothing names
  std::atomic<std::uint64_t> failures{0};     // calls that failed, whatever for
  std::atomic<std::uint64_t> upload_urls{0};  // these three: see direct_objects.h
  std::atomic<std::uint64_t> download_urls{0};
  std::atomic<std::uint64_t> verified{0};
  std::atomic<std::uint64_t> repaired{0};  // objects that were put back from the backup
};

// The object of one row.
struct MovedFile {
  ShardId shard;
  std::string hash;
  std::uint64_t size_bytes = 0;
  RaftIndex stored;  // 0: any object that the shard has for this hash
};

enum class BucketHealth : std::uint8_t { Unknown, Working, Failing };

class ObjectFiles {
 public:
  // `blobs` outlives it. `folder`: for what is on its way back. `begin`: of all names, "[PREFIX/]CLUSTER/".
  ObjectFiles(std::unique_ptr<ObjectStore> store, const storage::BlobFiles& blobs, std::string folder,
              std::string begin);
  void stop();

  [[nodiscard]] const std::string& begin() const { return begin_; }
  [[nodiscard]] std::string folder_of(ShardId shard) const;
  [[nodiscard]] std::string name_of(ShardId shard, const std::string& hash, RaftIndex stored) const;

  [[nodiscard]] ObjectStore& store() { return *store_; }
  [[nodiscard]] ObjectCounts& counts() { return counts_; }
  // `refresh` is called if no object in the record of a moved file exists, and returns true if it has updated the
  // record. Set it before the first read.
  void on_missing_object(std::function<bool(const std::string& hash)> refresh) { refresh_ = std::move(refresh); }

  // These connect the readers with bucket_monitor.h.
  [[nodiscard]] BucketHealth health() const { return health_; }
  void set_health(BucketHealth health) { health_ = health; }
  void suspect(const std::string& hash, const absl::Status& read);  // if `read` suggests that the object is lost
  [[nodiscard]] std::set<std::string> take_suspects();

  // One that has moved; nullptr: it has not. Its reads wait for the network: in jobs that are submitted here.
  [[nodiscard]] std::shared_ptr<const storage::BlobReader> reader(const std::string& hash);
  [[nodiscard]] std::shared_ptr<const storage::BlobReader> reader(const std::string& hash, storage::MovedBlob moved);
  // These need no local record, and wait for the network. NotFound or DataLoss: the object is lost.
  [[nodiscard]] absl::StatusOr<storage::BlobSums> read_sums(const std::string& name, std::uint64_t size_bytes);
  [[nodiscard]] absl::StatusOr<std::shared_ptr<const storage::BlobReader>> open(const MovedFile& file);
  // False: too many wait.
  [[nodiscard]] bool submit(std::function<void()> job) { return readers_.submit(std::move(job)); }

  // Has the bytes of one that has moved here again, and calls `then` on another thread. If that fails, or one is under
  // way already, it does not: ask again. Without a local record of the file, it needs `source`.
  void bring_back(const std::string& hash, std::function<void()> then, std::optional<MovedFile> source = {});

 private:
  using Piece = std::shared_ptr<const std::string>;
  using Key = std::pair<std::string, std::uint64_t>;  // hash, number of the piece
  struct Kept {
    std::shared_future<absl::StatusOr<Piece>> piece;
    std::list<Key>::iterator place;  // in recent_
  };

  [[nodiscard]] absl::StatusOr<Piece> piece(const std::string& hash, const storage::MovedBlob& blob,
                                            std::uint64_t number);
  [[nodiscard]] absl::StatusOr<Piece> fetch(const std::string& hash, const storage::MovedBlob& blob,
                                            std::uint64_t number);
  [[nodiscard]] bool return_now(const std::string& hash, const std::optional<MovedFile>& source);

  const std::unique_ptr<ObjectStore> store_;
  const storage::BlobFiles& blobs_;
  const std::string folder_;
  const std::string begin_;
  ObjectCounts counts_;
  std::function<bool(const std::string&)> refresh_;
  std::mutex mutex_;
  std::map<Key, Kept> pieces_;
  std::list<Key> recent_;  // the last one wanted first
  std::set<std::string> returning_;
  std::set<std::string> suspects_;
  std::atomic<BucketHealth> health_{BucketHealth::Unknown};
  MonoTime told_at_;  // that an object is damaged or gone
  std::atomic<bool> is_stopping_{false};
  Worker readers_;    // as many connections at most
  Worker returners_;  // whole files, which must not hold up who reads a little
};

}  // namespace chasqui
