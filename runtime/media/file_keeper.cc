#include "runtime/media/file_keeper.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/bounds.h"
#include "runtime/base/logging.h"

namespace chasqui {
namespace {

constexpr std::uint64_t hours_for_all = 6 * 24;

}  // namespace

void FileKeeper::look(std::uint64_t hour, const ErasurePermit& permit) {
  (void)worker_.submit([this, hour, permit] {
    look_at_owed();
    sweep(permit);
    if (std::exchange(hour_read_, hour) != hour) read_through(hour);
    missing_ = compare_due(hour);
  });
}

void FileKeeper::sweep(const ErasurePermit& permit) {
  media::FileSweep::Files candidates;
  files_.blobs->for_each_with_time([&](const std::string& hash, std::int64_t time) {
    const bool has_room = candidates.size() < media::candidates_max;
    if (permit.are_replicas_current && has_room && !is_stopping_ && !rows_.is_named(hash)) candidates[hash] = time;
  });
  if (is_stopping_) return;
  std::vector<media::ReadRows> stores;
  for (std::size_t node = 0; node < rows_.nodes(); ++node) stores.emplace_back(rows_.snapshot(node));
  // Neither list is enough: the map may lack a cell, and a damaged store may hide a shard.
  std::set<ShardId> shards;
  const auto placement = placement_.get();
  for (std::size_t node = 0; node < rows_.nodes(); ++node) {
    const auto is_held = [&](ShardId shard) { return placement->holds(nodes_[node].node, shard); };
    std::ranges::copy(rows_.shards(node), std::inserter(shards, shards.end()));
    if (placement->cells().has_added())
      std::ranges::copy_if(placement->cells().shards(), std::inserter(shards, shards.end()), is_held);
  }
  std::uint64_t removed = 0;
  for (const auto& [hash, time] : sweep_.pass(permit, std::move(candidates), {shards.begin(), shards.end()}, stores)) {
    if (files_.blobs->remove_if_unchanged(hash, time)) ++removed;
  }
  const std::uint64_t given_up = files_.uploads->sweep(permit.time.ms / 1'000);
  if (removed + given_up == 0) return;
  logging::log(logging::Level::Info, "removed unreferenced files and abandoned uploads",
               {{"files", removed}, {"uploads", given_up}});
}

// If no job finds room, one waits that sees to this too.
void FileKeeper::look_at(std::size_t node, ShardId shard, bool is_question) {
  {
    const std::lock_guard lock(mutex_);
    bool& asked = owed_[{node, shard}];
    asked = asked || is_question;
  }
  (void)worker_.submit([this] { look_at_owed(); });
}

void FileKeeper::look_at_owed() {
  std::map<std::pair<std::size_t, ShardId>, bool> owed;
  {
    const std::lock_guard lock(mutex_);
    owed.swap(owed_);
  }
  for (const auto& [replica, is_question] : owed) {
    const auto& [node, shard] = replica;
    const std::optional<Missing> missing = compare(node, shard);
    if (missing && missing->count == 0 && is_question) nodes_[node].has_all_files(shard);
  }
}

// Of a shard without a replica here there are no rows.
std::optional<FileKeeper::Missing> FileKeeper::compare(std::size_t node, ShardId shard, const Share& share) const {
  std::vector<NodeId> others = placement_.get()->nodes_of(shard);
  std::erase(others, nodes_[node].node);
  bool is_told = false;
  Missing missing;
  const auto visit = [&](const media::Reference& row) {
    if (is_stopping_ || (mover_ != nullptr && !row.needs_local_file())) return;
    if (row.direct_id.empty() && files_.blobs->has(row.hash)) return;
    const bool has_moved = !row.needs_local_file() || files_.blobs->has_moved(row.hash);
    if (has_moved && mover_ == nullptr) {
      missing.add(row.hash);
      if (std::exchange(is_told, true)) return;
      return logging::log(
          logging::Level::Error,
          "files are in an object store that is not configured: set media.object_store to its previous value",
          {{"one", absl::BytesToHexString(row.hash)}, {"shard", shard.value()}});
    }
    if (has_moved && mover_->has_own_object({node, shard, row.hash, row.size_bytes, row.stored})) return;
    const absl::Status learned = mover_ != nullptr ? mover_->learn(row.hash) : absl::NotFoundError("");
    if (learned.ok()) return;
    missing.add(row.hash);
    const bool is_in_bucket = mover_ != nullptr && mover_->bring_back(row.hash);
    if (!others.empty()) {
      nodes_[node].want({row.hash, row.size_bytes, others});
    } else if (absl::IsNotFound(learned) && !is_in_bucket) {
      logging::log(logging::Level::Error, "a file is lost: restore it from a backup of the folder `files`",
                   {{"file", absl::BytesToHexString(row.hash)}});
    }
  };
  const RowScan scan = rows_.snapshot(node);
  const auto scan_slice = [&](media::Slice slice) { return media::scan_slice(shard, slice, scan, visit); };
  if (!std::ranges::all_of(media::slices_of(shard, share, scan), scan_slice)) {
    if (scan.was_replaced(shard)) return std::nullopt;  // The core has the new rows compared.
    logging::log(logging::Level::Error, "the file references of a shard are damaged: run chasqui cluster verify",
                 {{"shard", shard.value()}});
    return std::nullopt;
  }
  return is_stopping_ ? std::nullopt : std::optional(missing);
}

std::uint64_t FileKeeper::compare_due(std::uint64_t hour) {
  const std::vector<std::uint8_t> due =
      turns_.take(WallTime{static_cast<std::int64_t>(hour) * 3'600'000}, seconds(3'600));
  for (auto& [replica, missing] : last_findings_) missing.first_bytes.insert(due.begin(), due.end());
  last_findings_ = compare_replicas(last_findings_);
  return count_missing(last_findings_);
}

std::uint64_t FileKeeper::compare_all() const {
  return count_missing(compare_replicas({}));
}

FileKeeper::Findings FileKeeper::compare_replicas(const Findings& earlier) const {
  Findings findings;
  for (std::size_t node = 0; node < nodes_.size(); ++node) {
    for (const ShardId shard : rows_.shards(node)) {
      if (is_stopping_) return findings;
      Share share;
      if (const auto known = earlier.find({node, shard}); known != earlier.end())
        share.emplace(known->second.first_bytes.begin(), known->second.first_bytes.end());
      if (auto missing = compare(node, shard, share)) findings[{node, shard}] = *std::move(missing);
    }
  }
  return findings;
}

std::uint64_t FileKeeper::count_missing(const Findings& findings) {
  std::uint64_t count = 0;
  for (const auto& [replica, missing] : findings) count += missing.count;
  return count;
}

// Of each hour those whose hash begins so: however often the process starts anew, all have their turn.
void FileKeeper::read_through(std::uint64_t hour) {
  const auto throttle = [this](std::uint64_t bytes) {
    look_at_owed();  // a shard move must not wait for this
    return throttle_.pay(bytes);
  };
  files_.blobs->for_each([&](const std::string& hash) {
    const auto number =
        static_cast<std::uint64_t>(static_cast<std::uint8_t>(hash[0])) << 8 | static_cast<std::uint8_t>(hash[1]);
    if (is_stopping_ || number % hours_for_all != hour % hours_for_all) return;
    if (absl::IsDataLoss(files_.blobs->verify(hash, throttle))) files_.discard_damaged(hash);
  });
}

std::uint64_t FileKeeper::check_all(IoThrottle& throttle) const {
  std::uint64_t damaged = 0;
  const auto pay = [&throttle](std::uint64_t bytes) { return throttle.pay(bytes); };
  files_.blobs->for_each([&](const std::string& hash) {
    if (is_stopping_ || !absl::IsDataLoss(files_.blobs->verify(hash, pay))) return;
    files_.discard_damaged(hash);
    ++damaged;
  });
  // A file that was sent a moment ago may still be on its way to this node.
  const bool is_any_missing = compare_all() > 0 && throttle.sleep(std::chrono::seconds(2));
  return std::max(damaged, is_any_missing ? compare_all() : 0);
}

}  // namespace chasqui
