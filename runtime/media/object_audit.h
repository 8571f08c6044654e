// Compares the rows of a process with the bucket, and puts lost objects back from the backup.
//
// It never deletes an object, and writes only bytes that have the row's hash. An object counts as lost only after
// inspect_object() has confirmed it. Use it from one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "runtime/media/stored_object.h"

namespace chasqui {

class ObjectAudit {
 public:
  struct Owner {
    // Whether this replica reads the shard's objects. All replicas list them.
    std::function<bool(std::size_t node, ShardId shard)> is_reader;
    std::function<absl::Status(const FileRow&, const FileSink&)> read_backup;
  };
  struct Coverage {
    std::uint64_t listed = 0;  // objects of the shards that this process reads
    std::uint64_t read = 0;    // those of them whose content was compared too
  };
  static constexpr std::uint64_t read_cost_bytes_min = 1 << 20;  // so that a budget also bounds the requests

  // Both references outlive it. `files` has an object store.
  ObjectAudit(const FileStore& files, const FileRows& rows, Owner owner)
      : files_(files), rows_(rows), owner_(std::move(owner)) {}

  // Checks that each object is listed with its size. It also reads objects until `read_bytes` are used up, beginning
  // where the last run stopped. After an error, the remaining objects are unchecked.
  [[nodiscard]] absl::Status run(std::uint64_t read_bytes, const PayForBytes& pay);
  // Like a run that reads nothing, but of a large shard it covers only the hashes with these first bytes.
  [[nodiscard]] absl::Status run_share(std::vector<std::uint8_t> first_bytes, const PayForBytes& pay);
  // Reads the objects of one file, unless they are known to be lost.
  [[nodiscard]] absl::Status check_file(const std::string& hash, const PayForBytes& pay);
  void forget_unreferenced();

  [[nodiscard]] const Coverage& coverage() const { return coverage_; }  // of the last run
  [[nodiscard]] std::uint64_t lost() const { return lost_.size() + unremembered_; }
  [[nodiscard]] std::string first_loss() const { return lost_.empty() ? "" : lost_.begin()->second.description; }

 private:
  struct Loss {
    StoredObject object;
    std::string description;
  };
  using Position = std::tuple<std::size_t, ShardId, std::string, std::string>;  // node, shard, hash and name

  [[nodiscard]] std::optional<StoredObject> object_for(const FileRow& row) const;  // none if a local disk has the file
  [[nodiscard]] bool is_referenced(const StoredObject& object) const;
  using Share = std::optional<std::vector<std::uint8_t>>;  // the first bytes of hashes; nullopt: all
  [[nodiscard]] absl::Status check_replicas(std::uint64_t read_bytes, const Share& share, const PayForBytes& pay);
  [[nodiscard]] absl::Status check_replica(std::size_t node, ShardId shard, const Share& share, const PayForBytes& pay);
  [[nodiscard]] absl::Status check_rows(std::size_t node, ShardId shard, const RowScan& snapshot,
                                        std::optional<std::uint8_t> first_byte, const PayForBytes& pay);
  // The objects are of one replica, and their hashes share the first `hash_digits` hexadecimal digits.
  [[nodiscard]] absl::Status check_batch(std::vector<StoredObject> objects, std::size_t hash_digits,
                                         const PayForBytes& pay);
  [[nodiscard]] bool takes_turn(const StoredObject& object);
  [[nodiscard]] absl::Status settle(const StoredObject& object, const PayForBytes& pay);

  const FileStore& files_;
  const FileRows& rows_;
  const Owner owner_;
  std::map<std::string, Loss> lost_;  // by name; bounded
  std::uint64_t unremembered_ = 0;    // further losses
  Coverage coverage_;
  std::uint64_t budget_bytes_ = 0;
  Position read_from_;
  std::optional<Position> first_unread_;  // for lack of budget, in this run
};

}  // namespace chasqui
