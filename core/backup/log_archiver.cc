#include "core/backup/log_archiver.h"

#include <algorithm>

#include "proto/log.pb.h"

namespace chasqui::backup {
namespace {

constexpr std::uint64_t segment_bytes_max = 4 << 20;
// How long a leader waits for a file that is still being copied to it. Followers that have the file take over sooner.
constexpr std::int64_t file_wait_intervals = 3;
constexpr Duration file_wait_min = seconds(20);

format::Segment::Entry archived_form(const LogEntry& logged) {
  format::Segment::Entry entry;
  entry.set_term(logged.term.value());
  if (logged.type == EntryType::Command) entry.set_command(logged.payload ? *logged.payload : "");
  return entry;
}

absl::Status contradiction_in(ShardId shard) {
  return absl::FailedPreconditionError("the archive of shard " + std::to_string(shard.value()) +
                                       " has entries that this server lacks. The nodes were emptied or returned to an "
                                       "older copy, or another cluster has the same cluster.id. "
                                       "Restore that backup, or set a new backup.destination");
}

std::uint64_t last_stored(const ShardInventory& shard) {
  return std::max({shard.end(), shard.archived, shard.early_end()});
}

// Removes the entries from `index` on.
void cut(Slice& slice, std::uint64_t index) {
  const auto kept = static_cast<int>(index - slice.range.first);
  slice.segment.mutable_entries()->DeleteSubrange(kept, slice.segment.entries_size() - kept);
  slice.range.last = index - 1;
  std::erase_if(slice.files, [index](const FileRef& file) { return file.stored_index >= index; });
}

// The parts of `ranges` that no intact extent covers. The extents are sorted by their first index.
std::deque<IndexRange> without(const std::deque<IndexRange>& ranges, const std::vector<Extent>& extents) {
  std::deque<IndexRange> rest;
  for (IndexRange range : ranges) {
    for (const Extent& extent : extents) {
      if (extent.fault || extent.last < range.first || extent.first > range.last) continue;
      if (extent.first > range.first) rest.push_back({range.first, extent.first - 1});
      range.first = extent.last + 1;
    }
    if (range.first <= range.last) rest.push_back(range);
  }
  return rest;
}

}  // namespace

Job LogArchiver::compare(const Inventory& inventory, const std::vector<ReplicaPosition>& replicas, bool repeats) {
  for (const ReplicaPosition& replica : replicas) {
    if (contradicted_) break;
    const ShardInventory& shard = inventory.shards.at(replica.shard.value());
    // A confirmed leader knows of every entry that was committed before the survey.
    if (replica.confirmation && replica.committed.value() < last_stored(shard)) contradicted_ = replica.shard;
    if (!contradicted_ && (repeats || !continued_.contains(replica.shard)))
      CHASQUI_AWAIT_JOB(check_continuity(shard, replica));
  }
  co_return contradicted_ ? contradiction_in(*contradicted_) : absl::OkStatus();
}

bool LogArchiver::continues(const Inventory& inventory, const ReplicaPosition& replica) const {
  return continued_.contains(replica.shard) &&
         replica.applied.value() >= last_stored(inventory.shards.at(replica.shard.value()));
}

Job LogArchiver::archive(const Inventory& inventory, const std::vector<ReplicaPosition>& replicas,
                         const std::set<ShardId>& urgent) {
  CHASQUI_AWAIT_JOB(compare(inventory, replicas, false));
  std::map<ShardId, Work> works;
  for (const ReplicaPosition& replica : replicas) {
    const ShardInventory& shard = inventory.shards.at(replica.shard.value());
    if (continued_.contains(replica.shard) && (replica.confirmation || !works.contains(replica.shard)))
      works[replica.shard] = plan(shard, replica, urgent.contains(replica.shard));
  }

  absent_now_.clear();
  unreadable_now_.clear();
  std::vector<Slice> slices;
  std::uint64_t bytes = 0;
  for (auto work = works.begin(); work != works.end(); ++work) {
    while (!work->second.ranges.empty()) {
      const std::size_t count = slices.size();
      CHASQUI_AWAIT_JOB(read_slice(work->second, slices));
      if (slices.size() > count) bytes += slices.back().segment.ByteSizeLong();
      if (bytes < settings_.bundle_bytes) continue;
      CHASQUI_AWAIT_JOB(store(works, slices));
      bytes = 0;
    }
  }
  CHASQUI_AWAIT_JOB(store(works, slices));
  absent_since_ = absent_now_;
  unreadable_ = unreadable_now_;
  writer_.set_file_error(unreadable_.empty() ? snapshot_file_error_ : file_error_);
  if (inventory.layout == Layout::Bundles) CHASQUI_AWAIT_JOB(store_early(inventory, works));

  for (const auto& [shard, work] : works) {
    const std::optional<Confirmation>& confirmation = work.replica.confirmation;
    if (confirmation && confirmation->index.value() <= work.tail)
      writer_.set_watermark(shard, {confirmation->index.value(), confirmation->time.ms});
  }
  CHASQUI_AWAIT_JOB(writer_.put_head());
  co_return absl::OkStatus();
}

// A server that was rolled back without a restore reuses indexes. Its entries must not continue the old ones.
Job LogArchiver::check_continuity(const ShardInventory& shard, ReplicaPosition replica) {
  const Extent* newest = nullptr;
  for (const Extent& extent : shard.extents) {
    if (extent.is_readable() && (newest == nullptr || extent.last > newest->last)) newest = &extent;
  }
  for (const Extent& extent : shard.early_extents) {
    if (!extent.fault && (newest == nullptr || extent.last > newest->last)) newest = &extent;
  }
  if (newest != nullptr) {
    if (replica.applied.value() < newest->last) co_return absl::OkStatus();  // it is compared once it has caught up
    ReadLog read{replica.node, replica.shard, {newest->last, newest->last}, 1};
    CHASQUI_AWAIT(own, lane_.perform(read));
    if (!own.entries.empty()) {
      GetSegment get{replica.shard, *newest};
      Result got = co_await lane_.perform(get);
      if (!got.status.ok() && !absl::IsDataLoss(got.status)) co_return got.status;
      const bool differs =
          got.status.ok() && !got.segment.entries().empty() &&
          got.segment.entries().rbegin()->SerializeAsString() != archived_form(own.entries.front()).SerializeAsString();
      if (differs) contradicted_ = replica.shard;
    }
  }
  continued_.insert(replica.shard);
  co_return absl::OkStatus();
}

LogArchiver::Work LogArchiver::plan(const ShardInventory& shard, const ReplicaPosition& replica, bool is_urgent) const {
  Work work{replica, {}, shard.tail()};
  std::uint64_t last = std::min(replica.applied.value(), work.tail);
  if (replica.confirmation) last = replica.confirmation->index.value();
  const bool takes_over = !replica.confirmation && retention_.overdue(replica.shard).value() > work.tail;
  if (is_urgent || takes_over) last = replica.applied.value();

  // A backup that is older than a cell needs that cell's logs from the first entry, even if a newer snapshot exists.
  const bool begins_cell = cell_of(replica.shard, settings_.shards) && shard.archived == 0 &&
                           shard.archive_end() == 0 && (replica.confirmation || is_urgent || takes_over);
  const std::uint64_t first = begins_cell ? 1 : work.tail + 1;
  const std::uint64_t below_snapshot = std::min(shard.base(), last);
  if (first <= below_snapshot) work.ranges.push_back({first, below_snapshot});
  for (const IndexRange& range : shard.missing_up_to(last)) {
    if (!work.ranges.empty() && work.ranges.back().last + 1 == range.first) {
      work.ranges.back().last = range.last;
    } else {
      work.ranges.push_back(range);
    }
  }
  CHASQUI_ASSERT(work.ranges.empty() || work.ranges.back().last <= replica.applied.value(),
                 "only committed entries are archived");
  return work;
}

Job LogArchiver::read_slice(Work& work, std::vector<Slice>& slices) {
  const IndexRange range = work.ranges.front();
  const ShardId shard = work.replica.shard;
  ReadLog read{work.replica.node, shard, range, std::min(segment_bytes_max, settings_.bundle_bytes)};
  CHASQUI_AWAIT(log, lane_.perform(read));
  const std::uint64_t next = log.log_first + log.entries.size();
  CHASQUI_ASSERT(log.log_first >= range.first && next > range.first && next <= range.last + 1,
                 "a read of the log stays in its range, and advances");
  // Entries from before the archive began are not a gap. A follower leaves the record to the leader, which may have
  // them.
  const std::uint64_t dropped_first = std::max(range.first, work.tail + 1);
  if (dropped_first < log.log_first && work.tail != 0 && work.replica.confirmation)
    slices.push_back({shard, {dropped_first, log.log_first - 1, true}, {}, {}});
  if (!log.entries.empty()) {
    Slice& slice = slices.emplace_back(Slice{shard, {log.log_first, next - 1, false}, {}, {}});
    std::uint64_t index = log.log_first;
    for (const LogEntry& logged : log.entries) {
      const format::Segment::Entry& entry = *slice.segment.add_entries() = archived_form(logged);
      std::ranges::move(files_of_entry(shard, RaftIndex(index++), entry), std::back_inserter(slice.files));
    }
  }
  work.ranges.front().first = next;
  if (next > range.last) work.ranges.pop_front();
  co_return absl::OkStatus();
}

// An entry is stored only after its files. A file that takes longer delays only its own shard.
Job LogArchiver::store(std::map<ShardId, Work>& works, std::vector<Slice>& slices) {
  std::set<FileRef> unstored;
  CHASQUI_AWAIT_JOB(put_files(works, slices, unstored));
  std::set<ShardId> stalled;
  std::vector<Slice> ready;
  for (Slice& slice : slices) {
    std::deque<IndexRange>& waiting = works.at(slice.shard).waiting;
    if (stalled.contains(slice.shard)) {
      waiting.push_back({slice.range.first, slice.range.last});
      continue;
    }
    const auto file = std::ranges::find_if(slice.files, [&](const FileRef& one) { return unstored.contains(one); });
    if (file != slice.files.end()) {
      stalled.insert(slice.shard);
      waiting.push_back({file->stored_index, slice.range.last});
      cut(slice, file->stored_index);
    }
    if (slice.range.last < slice.range.first) continue;
    slice.time_ms = time_of(slice, works.at(slice.shard).replica);
    ready.push_back(std::move(slice));
  }
  slices.clear();
  for (const ShardId shard : stalled) {
    Work& work = works.at(shard);
    std::ranges::copy(std::exchange(work.ranges, {}), std::back_inserter(work.waiting));
  }
  CHASQUI_AWAIT_JOB(writer_.put_slices(ready));
  for (const Slice& slice : ready) {
    Work& work = works.at(slice.shard);
    work.tail = std::max(work.tail, slice.range.last);
    if (slice.range.is_gap) ++gaps_;
  }
  co_return absl::OkStatus();
}

Job LogArchiver::store_early(const Inventory& inventory, std::map<ShardId, Work>& works) {
  std::vector<Slice> slices;
  std::uint64_t bytes = 0;
  for (auto work = works.begin(); work != works.end(); ++work) {
    work->second.ranges = without(work->second.waiting, inventory.shards.at(work->first.value()).early_extents);
    while (!work->second.ranges.empty()) {
      std::vector<Slice> read;
      CHASQUI_AWAIT_JOB(read_slice(work->second, read));
      if (read.empty() || read.back().range.is_gap) continue;
      Slice& slice = slices.emplace_back(std::move(read.back()));
      slice.is_early = true;
      slice.files.clear();
      bytes += slice.segment.ByteSizeLong();
      if (bytes < settings_.bundle_bytes) continue;
      CHASQUI_AWAIT_JOB(writer_.put_slices(slices));
      slices.clear();
      bytes = 0;
    }
  }
  CHASQUI_AWAIT_JOB(writer_.put_slices(slices));
  co_return absl::OkStatus();
}

Job LogArchiver::put_files(const std::map<ShardId, Work>& works, const std::vector<Slice>& slices,
                           std::set<FileRef>& unstored) {
  const Duration wait = std::max(file_wait_min, Duration{file_wait_intervals * settings_.archive_interval.ns});
  const MonoTime now = lane_.now().mono;
  std::vector<FileRef> files;
  PutFiles put;
  for (const Slice& slice : slices) {
    for (const FileRef& file : slice.files) {
      const auto absent = absent_since_.find(file);
      const bool has_waited = absent != absent_since_.end() && now - absent->second >= wait;
      put.files.push_back({file, has_waited && works.at(slice.shard).replica.confirmation.has_value()});
      files.push_back(file);
    }
  }
  if (files.empty()) co_return absl::OkStatus();
  CHASQUI_AWAIT(stored, lane_.perform(put));
  CHASQUI_ASSERT(stored.files.size() == files.size(), "each file has a state");
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (stored.files[i] == FileState::Stored) continue;
    unstored.insert(files[i]);
    const bool is_retried = stored.files[i] == FileState::Pending && unreadable_.contains(files[i]);
    if (stored.files[i] == FileState::Unreadable) file_error_ = stored.file_error;
    if (stored.files[i] == FileState::Unreadable || is_retried) unreadable_now_.insert(files[i]);
    const auto absent = absent_since_.find(files[i]);
    if (absent != absent_since_.end()) {
      absent_now_.insert(*absent);
    } else if (stored.files[i] == FileState::NotHere) {
      absent_now_[files[i]] = now;
    }
  }
  co_return absl::OkStatus();
}

// Without a confirmation, the last entry's date serves: the next entry was proposed no earlier.
std::int64_t LogArchiver::time_of(const Slice& slice, const ReplicaPosition& replica) const {
  const std::optional<Confirmation>& confirmation = replica.confirmation;
  if (slice.range.is_gap) return 0;
  if (confirmation && confirmation->index.value() == slice.range.last && !confirmation->is_clock_behind)
    return confirmation->time.ms;
  for (auto entry = slice.segment.entries().rbegin(); entry != slice.segment.entries().rend(); ++entry) {
    log::Entry parsed;
    if (!entry->has_command() || !parsed.ParseFromString(entry->command())) continue;
    return parsed.log_time_ms() > 0 && parsed.log_time_ms() <= lane_.now().wall.ms ? parsed.log_time_ms() - 1 : 0;
  }
  return 0;
}

void LogArchiver::check_invariants() const {
  CHASQUI_ASSERT(continued_.size() <= shard_ids_max, "each shard is compared once");
  CHASQUI_ASSERT(unreadable_.empty() || !file_error_.empty(), "an unreadable file has a cause");
  for (const auto& [file, since] : absent_since_)
    CHASQUI_ASSERT(continued_.contains(file.shard) && since <= lane_.now().mono, "only archived shards wait for files");
}

}  // namespace chasqui::backup
