// The part of ContinuousBackup that archives log entries.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "runtime/backup/continuous.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "storage/export.h"

namespace chasqui::backup {

void ContinuousBackup::archive(const LedShard& shard, Now sampled) {
  const absl::StatusOr<Archived> archived = upload_entries(shard.position, shard.archived);
  report("archive", archived.status());
  std::unique_lock lock(mutex_);
  if (const auto led = led_.find(shard.position.shard); led != led_.end()) {
    led->second.archived.reset();
    if (archived.ok()) led->second = {led->second.position, *archived, sampled.wall, sampled.mono};
  }
  if (archiving_.size() == 1) {  // the last of the round
    lock.unlock();
    report("archive", write_heads());
    lock.lock();
  }
  archiving_.erase(shard.position.shard);
}

absl::StatusOr<ContinuousBackup::Archived> ContinuousBackup::find_archived(const Repository& history,
                                                                           const ReplicaPosition& position) {
  CHASQUI_ASSIGN(segments, history.segments(position.shard));
  Archived archived;
  SegmentName newest;
  for (const SegmentName& segment : segments) {
    if (segment.last > newest.last) newest = segment;
    if (segment.is_gap) archived.last_gap = std::max(archived.last_gap, RaftIndex(segment.last));
  }
  archived.last = RaftIndex(newest.last);
  bool continues = archived.last <= position.applied;
  if (continues && archived.last && !newest.is_gap) {
    CHASQUI_ASSIGN(own,
                   storage::read_log_slice(position.store->rocks(), position.shard, archived.last, archived.last, 1));
    const auto segment = history.read<format::Segment>(newest.path(position.shard));
    if (!absl::IsDataLoss(segment.status())) CHASQUI_TRY(segment.status());
    if (!segment.ok() || segment->entries().empty()) {
      archived.last_gap = archived.last;
    } else if (!own.entries.empty()) {
      const format::Segment::Entry& last = *segment->entries().rbegin();
      const LogEntry& entry = own.entries.front();
      continues = last.term() == entry.term.value() &&
                  (!last.has_command() || (entry.payload && *entry.payload == last.command()));
    }
  }
  if (continues) return archived;
  return absl::FailedPreconditionError(absl::StrCat("the archive of shard ", position.shard.value(),
                                                    " has entries that this server lacks. If its data directory was "
                                                    "replaced by an older copy, set a new backup.destination"));
}

absl::StatusOr<ContinuousBackup::Archived> ContinuousBackup::upload_entries(const ReplicaPosition& position,
                                                                            std::optional<Archived> known) {
  CHASQUI_ASSIGN(repository, history());
  CHASQUI_ASSIGN(archived, known ? absl::StatusOr<Archived>(*known) : find_archived(repository, position));
  Writer writer(repository, files_, progress(false), true);
  while (archived.last < position.applied) {
    CHASQUI_ASSIGN(
        segment, writer.write_segment(position.store->rocks(), position.shard, archived.last.next(), position.applied));
    if (segment.is_gap) {
      CHASQUI_TRY(repository.put(segment.path(position.shard), ""));
      archived.last_gap = RaftIndex(segment.last);
    }
    if (segment.is_gap && archived.last) {  // otherwise it is the time before the archive began
      ++gaps_;
      logging::log(logging::Level::Warn, "the backup archive has a gap, so a new snapshot follows",
                   {{"shard", position.shard.value()}, {"first", segment.first}, {"last", segment.last}});
    }
    archived.last = RaftIndex(segment.last);
  }
  lost_files_ += writer.lost_files();
  return archived;
}

absl::Status ContinuousBackup::write_heads() {
  format::Heads heads;
  for (const auto& [id, shard] : led_shards()) {
    if (!shard.archived) continue;
    format::Heads::Head& head = *heads.add_heads();
    head.set_shard(static_cast<std::uint32_t>(id.value()));
    head.set_index(shard.archived->last.value());
    head.set_time_ms(shard.archived_at.ms);
  }
  if (heads.heads().empty()) return absl::OkStatus();
  CHASQUI_ASSIGN(repository, history());
  return repository.put(absl::StrCat("heads/", process_), heads.SerializeAsString());
}

}  // namespace chasqui::backup
