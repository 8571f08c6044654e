#include "runtime/media/direct_sweep.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "core/base/bounds.h"
#include "core/base/direct_object.h"
#include "net/clock.h"
#include "net/transfer_time.h"

namespace chasqui {
namespace {

bool is_hex_of(const std::string& text, std::size_t bytes) {
  return text.size() == 2 * bytes && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

}  // namespace

// Removing a staged object too early is safe: its client then uploads through a node.
DirectSweep::DirectSweep(const DirectObjects& direct, const FileRows& rows, Duration kept)
    : direct_(direct), rows_(rows), staged_kept_(std::clamp(kept, seconds(10), seconds(3'600))), collector_(kept) {}

std::vector<std::string> DirectSweep::pass(std::size_t node, ShardId shard, const SweepListing& listing) {
  const MonoTime now = mono_now();
  const std::map<std::string, MonoTime> previous = std::exchange(staged_since_[shard], {});
  std::map<std::string, MonoTime>& staged = staged_since_[shard];
  std::set<media::DirectCollector::Object>& candidates = waiting_[shard];
  if (listing.is_whole()) candidates.clear();
  std::erase_if(candidates,
                [&](const auto& object) { return rows_.has_direct_row(node, shard, object.first, object.second); });
  std::vector<std::string> due;
  const auto visit = [&](const std::string& name) {
    const std::vector<std::string> parts = absl::StrSplit(name, absl::ByAnyChar("/."));
    if (parts.size() == 2 && parts[0] == "staging") {
      const auto before = previous.find(parts[1]);
      const MonoTime since = staged[parts[1]] = before == previous.end() ? now : before->second;
      if (now - since >= staged_kept_) {
        const std::string object = direct_.staging_name(shard, parts[1]);
        const absl::StatusOr<ObjectSeen> seen = direct_.look(object);  // A node may still be copying a large one.
        if (seen.ok() && now >= since + staged_kept_ + time_for_bytes(seen->size_bytes)) due.push_back(object);
      }
    } else if (parts.size() >= 2 && is_hex_of(parts[0], bounds::digest_bytes) && is_hex_of(parts[1], direct_id_bytes)) {
      media::DirectCollector::Object object{absl::HexStringToBytes(parts[0]), absl::HexStringToBytes(parts[1])};
      if (!rows_.has_direct_row(node, shard, object.first, object.second)) candidates.insert(std::move(object));
    }
    return candidates.size() + staged.size() < media::candidates_max;
  };
  if (!listing.is_whole()) listing.list(direct_.folder_of(shard), "staging/", visit);
  for (const std::string& start : listing.starts) {
    if (candidates.size() < media::candidates_max) listing.list(direct_.folder_of(shard), start, visit);
  }
  for (const auto& [hash, id] : collector_.pass(now, shard, candidates, rows_.snapshot(node))) {
    candidates.erase({hash, id});
    const std::string name = direct_.name_of({shard, hash, 0, id});
    due.insert(due.end(), {name, name + ".sums"});
  }
  return due;
}

}  // namespace chasqui
