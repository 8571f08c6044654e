#include "runtime/media/object_sweep.h"

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "core/base/bounds.h"
#include "net/clock.h"

namespace chasqui {

std::vector<std::string> ObjectSweep::pass(std::size_t node, ShardId shard, const SweepListing& listing) {
  std::set<media::ObjectCollector::Object>& candidates = waiting_[shard];
  if (listing.is_whole()) candidates.clear();
  std::erase_if(candidates,
                [&](const auto& object) { return rows_.has_row(node, shard, object.first, object.second); });
  const auto visit = [&](const std::string& name) {
    const std::vector<std::string> parts = absl::StrSplit(name, '/');
    std::uint64_t stored = 0;
    const bool is_ours = parts.size() == 2 && parts[0].size() == 2 * bounds::digest_bytes &&
                         absl::SimpleAtoi(parts[1], &stored) && stored != 0;
    if (candidates.size() >= media::candidates_max) return false;
    if (!is_ours) return true;
    const std::string hash = absl::HexStringToBytes(parts[0]);
    if (!rows_.has_row(node, shard, hash, RaftIndex(stored))) candidates.emplace(hash, RaftIndex(stored));
    return true;
  };
  for (const std::string& start : listing.starts) listing.list(objects_.folder_of(shard), start, visit);
  std::vector<std::string> due;
  for (const auto& object : collector_.pass(mono_now(), shard, candidates, rows_.snapshot(node))) {
    due.push_back(objects_.name_of(shard, object.first, object.second));
    candidates.erase(object);
  }
  return due;
}

}  // namespace chasqui
