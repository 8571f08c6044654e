// Decides which local files and which objects in the object store may be deleted. The owner lists and deletes them.
//
// A deletion rests on the absence of a row, so every decision here scans all file references of the shard and compares
// them with the shard's checksum. If the scan cannot be verified, nothing is deleted.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/node_watch.h"
#include "core/store.h"
#include "proto/state.pb.h"

namespace chasqui::media {

// The most files, or objects of one shard, that the owner should pass at a time. The rest wait for a later pass.
inline constexpr std::size_t candidates_max = 100'000;

// Reads from one snapshot of a node's store. Returns nullopt after a read error.
using ReadRows = std::function<std::optional<RangeResult>(const RangeRead&)>;

// One `B hash conv` row. With its shard, it also names the object that belongs to this row (docs/decisions/0023).
struct Reference {
  std::string hash;
  RaftIndex stored;  // the entry that created the row; 0 if an early version did not record it
  std::uint64_t size_bytes = 0;
  std::string direct_id = {};  // if set, the row needs that object instead, and no local file
  bool is_moved = false;       // The shard has recorded that the row's object is verified.
  ConversationId conversation = {};

  [[nodiscard]] static std::optional<Reference> of(const Row& row);  // nullopt if the row is damaged
  [[nodiscard]] bool needs_local_file() const { return direct_id.empty() && !is_moved; }
};

// Whether a process may give up its copy of a file, or its record of the file's objects, because the object store has
// the file. `rows` are all of the process's references to the file, except those of direct uploads.
template <class Rows>
[[nodiscard]] bool has_all_moved(const Rows& rows) {
  return !rows.empty() && std::ranges::all_of(rows, [](const auto& row) { return row.is_moved; });
}

// Visits all file references of a shard. Returns the shard's numbers (empty if the store has no replica), or nullopt
// if the scan may have missed a reference.
[[nodiscard]] std::optional<state::Shard> scan_references(ShardId shard, const ReadRows& read,
                                                          const std::function<void(const Reference&)>& visit);

class FileSweep {
 public:
  // By hash: when the file was last written or requested for a new message, in ns since the Unix epoch.
  using Files = std::map<std::string, std::int64_t>;

  // A file is kept for `age_min` after that time, because the entry that references it may not be applied yet.
  explicit FileSweep(Duration age_min = seconds(86'400)) : age_min_(age_min) {}

  // Returns the candidates that may be deleted: they are old enough, no row in any of the process's `stores` references
  // them, and the previous pass found the same. The second pass protects a new file if the clock is set forward.
  [[nodiscard]] Files pass(const ErasurePermit& permit, Files candidates, const std::vector<ShardId>& shards,
                           std::span<const ReadRows> stores);

 private:
  Duration age_min_;
  Files unreferenced_;  // in the previous pass
};

class ObjectCollector {
 public:
  using Object = std::pair<std::string, RaftIndex>;  // Reference::hash and Reference::stored

  // An object is kept for `kept` of uptime after its row has been found missing.
  explicit ObjectCollector(Duration kept) : kept_(kept) {}

  // Returns the candidates that may be deleted: this replica has applied the entry that created the object's row, and
  // the row has been gone for long enough. No replica can need such an object again, however far behind it is.
  [[nodiscard]] std::vector<Object> pass(MonoTime now, ShardId shard, std::set<Object> candidates,
                                         const ReadRows& read);

 private:
  Duration kept_;
  std::map<ShardId, std::map<Object, MonoTime>> unreferenced_since_;
};

// The same for the objects of core/base/direct_object.h.
class DirectCollector {
 public:
  using Object = std::pair<std::string, std::string>;  // Reference::hash and Reference::direct_id

  explicit DirectCollector(Duration kept) : kept_(kept) {}

  // Returns the candidates that may be deleted: this replica has passed the object's deadline, and no row
  // has named the object for long enough.
  [[nodiscard]] std::vector<Object> pass(MonoTime now, ShardId shard, std::set<Object> candidates,
                                         const ReadRows& read);

 private:
  Duration kept_;
  std::map<ShardId, std::map<Object, MonoTime>> unreferenced_since_;
};

}  // namespace chasqui::media
