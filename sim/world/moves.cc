#include "sim/world/moves.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/media/retention.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

void Moves::look(VirtualNode& node) {
  if (!node.up() || plan_.clusters() > 1) return;
  std::map<std::string, std::vector<media::Reference>> files;
  for (const StoreFlushed::Shard& replica : node.applied()) {
    const ShardId shard = replica.shard;
    BlobsMoved moved{shard, {}};
    for (const Row& row :
         node.store.read({keys::blob_begin(shard), keys::blob_end(shard), UINT64_MAX, UINT64_MAX}).rows) {
      const auto reference = media::Reference::of(row);
      if (!reference || !reference->direct_id.empty()) continue;
      files[reference->hash].push_back(*reference);
      const Object object{shard, reference->hash, reference->stored};
      see(DecisionCompared{node.index, !reference->is_moved || bucket_.contains(object),
                           "has recorded the move of a file whose object does not exist"});
      if (reference->is_moved || moved.blobs.size() == bounds::expiries_per_command_max) continue;
      const bool has_bytes = world_.blobs.read(node, reference->hash) || node.moved_blobs.contains(reference->hash);
      if (!bucket_.contains(object) && !has_bytes) continue;
      bucket_.insert(object);
      moved.blobs.push_back({reference->conversation, reference->hash, reference->stored});
    }
    if (!moved.blobs.empty() && node.up()) world_.nodes.feed(node, std::move(moved));
  }
  for (const auto& [hash, rows] : files) {
    if (!media::has_all_moved(rows) || node.blobs.erase(hash) == 0) continue;
    node.rotten_blobs.erase(hash);
    node.moved_blobs.insert(hash);
    if (tracing()) trace(absl::StrCat("node ", node.index, " deletes a file that has moved"));
    see(BlobMoved{node.index, hash, false});
  }
}

std::string Moves::finish() {
  for (const auto& [file, blob] : model().blobs()) {
    const ShardId shard = shard_of(file.first, {plan_.shards});
    // A direct upload never moves, although its entry may have stored the same file for another conversation too.
    if (blob.is_moved || !blob.direct_id.empty()) continue;
    if (!bucket_.contains({shard, file.second, blob.stored_index})) continue;
    if (model().level({0, shard}) < levels::moved_blobs) continue;
    const std::string missing = absl::StrCat("shard ", shard.value(), " has not recorded that a file has moved");
    for (const auto& node : world_.nodes) look(*node);
    return missing;
  }
  return {};
}

bool Moves::has_object(ShardId shard, const std::string& hash) const {
  const auto object = bucket_.lower_bound({shard, hash, RaftIndex()});
  return object != bucket_.end() && std::get<ShardId>(*object) == shard && std::get<std::string>(*object) == hash;
}

}  // namespace chasqui::sim
