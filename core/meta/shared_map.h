// Immutable versions of the cluster map, which the core nodes of a process or of a simulation share.
//
// Copying a map, validating it and computing its placement take time in proportion to the cluster. With a MapCache,
// only the first node that sees a version does this. A cache never changes a result: maps are found by their content,
// so two different maps of the same version, as after a rescue, stay distinct.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/meta/placement.h"

namespace chasqui::meta {

struct MapKey {
  std::uint64_t version = 0;
  std::uint64_t entries = 0;     // the sum of the entries' hashes, which a delta changes in proportion to its own size
  std::uint64_t configured = 0;  // a hash of the configured members; 0 if the map names its processes
  std::uint32_t shards = 0;
  friend auto operator<=>(const MapKey&, const MapKey&) = default;
};

struct MapSnapshot {
  MapKey key;
  std::string bytes;  // the serialized map
  Placement placement;
  bool is_whole = false;
  state::ClusterMap map;
};
using SharedMap = std::shared_ptr<const MapSnapshot>;

// Finds the snapshots that are still in use. It owns none, so its users bound its size. It is not thread-safe: an owner
// with several threads overrides both functions to take a lock.
class MapCache {
 public:
  virtual ~MapCache() = default;
  [[nodiscard]] virtual SharedMap find(const MapKey& key);
  // Returns `snapshot`, or the equal one that another thread has added first.
  [[nodiscard]] virtual SharedMap add(SharedMap snapshot);

 private:
  std::map<MapKey, std::weak_ptr<const MapSnapshot>> snapshots_;
};

// Returns the snapshot of a trusted map. `configured` matters only if the map names no process. `cache` may be null.
[[nodiscard]] SharedMap snapshot_of(const state::ClusterMap& map, const std::vector<Member>& configured,
                                    ShardCount shards, MapCache* cache);

// Returns `current` merged with a peer's well-formed `delta`, or replaced by it if `is_complete`. Returns null if the
// result is not whole. If the cache has the result, this takes time only in proportion to the delta.
[[nodiscard]] SharedMap apply_delta(const MapSnapshot& current, const state::ClusterMap& delta, bool is_complete,
                                    MapCache* cache);

}  // namespace chasqui::meta
