#include "runtime/restore/source.h"

#include <unistd.h>
#include <algorithm>
#include <thread>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/shard/apply.h"
#include "net/clock.h"
#include "runtime/base/status_macros.h"
#include "storage/blob_files.h"

namespace chasqui::restore {

using ArchivedEntry = backup::format::Segment::Entry;

absl::StatusOr<Source> Source::open(Job& job, const backup::Repository& history) {
  Source source(job, history);
  CHASQUI_ASSIGN(backups, backup::list_backups(history));
  CHASQUI_TRY(job.choose_backup(backups).status());
  for (const backup::Backup& backup : backups) {
    if (backup.is_complete) continue;
    CHASQUI_ASSIGN(missing, backup::missing_shards(history, backup));
    source.missing_[backup.id] = missing;
  }
  source.backups_ = backups;
  const absl::StatusOr<backup::Heads> heads = backup::read_heads(history);
  CHASQUI_TRY(source.tolerate(heads.status()));
  source.heads_ = heads.value_or(backup::Heads());
  return source;
}

absl::Status Source::tolerate(const absl::Status& status) const {
  if (!absl::IsDataLoss(status)) return status;
  if (!job_->args.ignores_damage)
    return absl::DataLossError(
        absl::StrCat(status.message(), ": repair the backup, or pass --ignore-damage to restore the rest"));
  job_->warn(std::string(status.message()));
  return absl::OkStatus();
}

absl::StatusOr<std::uint64_t> Source::find_snapshot(ShardId shard, const RestorePoint& point,
                                                    std::uint64_t below) const {
  for (auto backup = backups_.rbegin(); backup != backups_.rend(); ++backup) {
    if (backup->id >= below || (point.backup != 0 && backup->id > point.backup)) continue;
    if (!backup->is_complete && missing_.at(backup->id).contains(shard)) continue;
    const auto manifest = backup::read_manifest(history_, backup->id, shard);
    CHASQUI_TRY(tolerate(manifest.status()));
    if (manifest.ok() && manifest->numbers().log_time_ms() <= point.time_ms) return backup->id;
  }
  return absl::NotFoundError(absl::StrCat(
      "shard ", shard.value(), " has no intact snapshot",
      point.time_ms == INT64_MAX ? "" : " from before " + format_time(point.time_ms), ": see `chasqui backup list`"));
}

absl::StatusOr<LogPosition> Source::reach(ShardId shard) const {
  CHASQUI_ASSIGN(id, find_snapshot(shard, {}));
  CHASQUI_ASSIGN(manifest, backup::read_manifest(history_, id, shard));
  LogPosition position = last_position(manifest.numbers(), {});
  const auto advance = [&position](RaftIndex index, const ArchivedEntry& entry) {
    position = {RaftTerm(entry.term()), index};
    return true;
  };
  CHASQUI_TRY(
      backup::read_archive(history_, heads_, shard, position.index, {advance, [](auto&&...) { return false; }}));
  return position;
}

absl::Status Source::load(NewStore& store, ShardId shard, const RestorePoint& point) const {
  for (std::uint64_t below = UINT64_MAX;;) {
    CHASQUI_ASSIGN(id, find_snapshot(shard, point, below));
    absl::Status status = store.load(shard, [&](const backup::RowSink& sink) {
      return backup::read_rows(history_, id, shard, job_->progress(), sink);
    });
    CHASQUI_TRY(tolerate(status));
    if (status.ok()) return status;
    below = id;
  }
}

absl::Status Source::replay(NewStore& store, ShardId shard, std::int64_t until_ms) const {
  shard::Machine machine(shard, shards(), store.state().store);
  const auto write_out = [&] {
    WriteBatch batch;
    machine.write_out(batch, backup::chunk_bytes);
    if (!batch.writes.empty()) store.state().store.write(batch);
  };
  backup::ArchiveVisitor visitor;
  visitor.entry = [&](RaftIndex index, const ArchivedEntry& entry) -> absl::StatusOr<bool> {
    log::Entry parsed;
    if (parsed.ParseFromString(entry.command()) && parsed.log_time_ms() > until_ms) return false;
    for (const log::Command& command : parsed.commands()) {
      if (command.raise_level().level() > levels::newest)
        return absl::FailedPreconditionError("the archive was written by a newer version: upgrade chasquid");
    }
    if (entry.term() < machine.numbers().applied_term() ||
        machine.apply(index, RaftTerm(entry.term()), entry.has_command(), entry.command()).differs) {
      return absl::DataLossError(absl::StrCat("entry ", index.value(), " of shard ", shard.value(),
                                              " does not continue its snapshot: two copies of a server have written to "
                                              "this archive. Move its log/ and heads/ folders away"));
    }
    if (machine.unwritten_bytes() >= backup::chunk_bytes) write_out();
    return true;
  };
  visitor.gap = [&](const backup::SegmentName& gap, const absl::Status& cause) -> absl::StatusOr<bool> {
    CHASQUI_TRY(tolerate(cause));
    job_->report_gap(shard, gap);
    return false;
  };
  CHASQUI_TRY(backup::read_archive(history_, heads_, shard, machine.applied_index(), visitor));
  write_out();
  return absl::OkStatus();
}

absl::Status Source::load_latest(NewStore& latest, NewStore& restored, ShardId shard) const {
  const std::uint64_t applied = restored.numbers(shard).applied_index();
  CHASQUI_ASSIGN(id, find_snapshot(shard, {}));
  CHASQUI_ASSIGN(manifest, backup::read_manifest(history_, id, shard));
  CHASQUI_ASSIGN(segments, history_.segments(shard));
  if (manifest.numbers().applied_index() > applied) {
    CHASQUI_TRY(load(latest, shard, {}));
  } else if (std::ranges::any_of(segments,
                                 [applied](const backup::SegmentName& segment) { return segment.last > applied; })) {
    CHASQUI_TRY(latest.copy(shard, restored.node().store()));
  } else {
    return absl::OkStatus();
  }
  CHASQUI_TRY(replay(latest, shard, INT64_MAX));
  backup::ArchiveVisitor behind_gap;
  behind_gap.entry = [&](RaftIndex, const ArchivedEntry& entry) {
    log::Entry parsed;
    if (parsed.ParseFromString(entry.command())) apply_restrictions(latest.state(), shard, parsed);
    return true;
  };
  behind_gap.gap = [&](const backup::SegmentName& gap, const absl::Status& cause) -> absl::StatusOr<bool> {
    CHASQUI_TRY(tolerate(cause));
    job_->report_gap(shard, gap);
    job_->warn(
        absl::StrCat("revocations and deletions within that gap of shard ", shard.value(), " cannot be applied again"));
    return true;
  };
  return backup::read_archive(history_, heads_, shard, RaftIndex(latest.numbers(shard).applied_index()), behind_gap);
}

absl::Status Source::copy_file(const backup::FileRef& file, const std::string& data_dir) const {
  absl::Status status = import_file(file, data_dir, [&](storage::PartialBlob& blob) {
    return backup::read_file_parts(history_, file, [&](std::string_view bytes) {
      CHASQUI_TRY(blob.append(bytes));
      return job_->progress()(bytes.size());
    });
  });
  if (status.ok()) return status;
  if (!absl::IsNotFound(status)) CHASQUI_TRY(tolerate(status));
  const std::string warning = absl::StrCat("the backup lacks the attachment ", absl::BytesToHexString(file.hash));
  job_->warn(warning);
  return absl::NotFoundError(warning);
}

absl::Status import_file(const backup::FileRef& file, const std::string& data_dir,
                         const std::function<absl::Status(storage::PartialBlob&)>& fill) {
  static std::array<std::mutex, 256> locks;  // several shards can reference the same file
  const std::lock_guard lock(locks.at(static_cast<unsigned char>(file.hash.at(0))));
  CHASQUI_ASSIGN(blobs, storage::BlobFiles::open(data_dir + "/files"));
  if (blobs->has(file.hash)) return absl::OkStatus();
  const std::string path = absl::StrCat(data_dir, "/import-", file.shard.value());
  ::unlink(path.c_str());
  CHASQUI_ASSIGN(blob, storage::PartialBlob::open(path));
  absl::Status status = fill(*blob);
  if (status.ok() && blob->hash() != file.hash)
    status = absl::DataLossError(absl::StrCat("the attachment ", absl::BytesToHexString(file.hash), " is altered"));
  if (status.ok()) return blobs->keep(*blob);
  ::unlink(path.c_str());
  return status;
}

absl::StatusOr<HistoryEpoch> claim_epoch(const backup::Repository* root, HistoryEpoch highest) {
  if (root != nullptr) {
    for (const char* folder : {"histories/", "epochs/"}) {
      CHASQUI_ASSIGN(names, root->list(folder));
      for (const std::string& name : names) highest = std::max(highest, HistoryEpoch(backup::leading_number(name)));
    }
  }
  const HistoryEpoch epoch = next_epoch(highest, now().wall);
  if (epoch.value() > UINT32_MAX)
    return absl::FailedPreconditionError(absl::StrCat("the backup names the invalid history epoch ", highest.value()));
  // Without a record, only the clock separates this restore from the next one.
  if (root == nullptr || !root->put(absl::StrCat("epochs/", epoch.value()), "").ok())
    std::this_thread::sleep_for(std::chrono::seconds(1));
  return epoch;
}

}  // namespace chasqui::restore
