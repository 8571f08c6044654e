#include "runtime/commands/source.h"

#include <unistd.h>
#include <algorithm>
#include <thread>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/shard/apply.h"
#include "net/clock.h"
#include "runtime/backup/object_operations.h"
#include "runtime/backup/verifier.h"
#include "runtime/base/parallel.h"
#include "runtime/base/status_macros.h"
#include "storage/blob_files.h"

namespace chasqui::restore {

using ArchivedEntry = backup::format::Segment::Entry;

absl::StatusOr<Source> Source::open(Job& job, const backup::Repository& history, const RestorePoint& point) {
  Source source(job, history, point);
  CHASQUI_ASSIGN(restorable, backup::survey_restorable(history));
  CHASQUI_TRY(job.choose_backup(restorable.backups).status());
  source.recovery_point_ = backup::recovery_point(restorable, now().wall);
  for (const backup::Holdback& holdback : source.recovery_point_.holdbacks) {
    if (holdback.needs_snapshot() && point.time_ms <= source.recovery_point_.time_ms)
      source.known_damage_.insert(holdback.shard);
  }
  // Damage or an earlier time can need any backup.
  const bool needs_all = point.time_ms != INT64_MAX || point.backup != 0 || job.args.ignores_damage;
  if (needs_all) {
    CHASQUI_ASSIGN(all, backup::run_survey(history, {.is_exhaustive = true, .oldest_backup = 1}));
    restorable = std::move(all);
  }
  source.inventory_ = std::move(restorable);
  for (backup::ShardInventory& shard : source.inventory_.shards) shard.include_early_extents();
  if (source.inventory_.newest_complete() == nullptr)
    return absl::NotFoundError("the backup has been removed meanwhile");
  if (const std::set<ShardId>& unlisted = source.inventory_.unlisted_shards; !unlisted.empty()) {
    CHASQUI_TRY(source.tolerate(absl::DataLossError(absl::StrCat(
        "the archive has entries of shard ", unlisted.begin()->value(), ", but no file in catalog/ lists its cell"))));
  }
  for (const backup::Fault& fault : source.inventory_.faults) {
    // Without its marker, the newest backup would be passed over silently.
    const std::uint64_t id = backup::leading_number(fault.path.substr(fault.path.find('/') + 1));
    if (fault.path.starts_with(backup::catalog_folder) && id > source.inventory_.newest_complete()->id) {
      CHASQUI_TRY(source.tolerate(history.damaged(fault)));
    } else {
      job.warn(std::string(history.damaged(fault).message()));
    }
  }
  return source;
}

Coverage Source::coverage() const {
  Coverage coverage{recovery_point_.time_ms.value_or(0), 0};
  for (const backup::ShardInventory& shard : inventory_.shards) coverage.index_sum += shard.end();
  return coverage;
}

absl::Status Source::refresh() {
  CHASQUI_ASSIGN(newer, open(*job_, history_, point_));
  if (newer.cells().shards() != cells().shards())
    return absl::FailedPreconditionError("a cell has been added to the backup: run this command again on all nodes");
  newer.inventory_.cells = cells();  // the nodes of a parallel restore have agreed on which are open
  *this = std::move(newer);
  return absl::OkStatus();
}

absl::Status Source::check_known_damage() const {
  using Reason = backup::Holdback::Reason;
  for (const backup::Holdback& holdback : recovery_point_.holdbacks) {
    const bool is_missing = holdback.reason == Reason::MissingObject;
    if (is_missing || holdback.reason == Reason::DamagedObject)
      CHASQUI_TRY(tolerate(holdback.shard, history_.damaged(backup::Fault{holdback.detail, is_missing})));
  }
  return absl::OkStatus();
}

absl::Status Source::tolerate(const absl::Status& status) const {
  if (!absl::IsDataLoss(status)) return status;
  if (!job_->args.ignores_damage)
    return absl::DataLossError(
        absl::StrCat(status.message(), ": put the file back, or pass --ignore-damage to restore the rest"));
  job_->warn(std::string(status.message()));
  return absl::OkStatus();
}

absl::Status Source::tolerate(ShardId shard, const absl::Status& status) const {
  if (!absl::IsDataLoss(status) || !known_damage_.contains(shard)) return tolerate(status);
  job_->warn(std::string(status.message()));
  return absl::OkStatus();
}

absl::StatusOr<backup::ShardSnapshot> Source::find_snapshot(ShardId shard, const RestorePoint& point,
                                                            std::uint64_t below) const {
  if (point.backup != 0) below = std::min(below, point.backup + 1);
  if (const auto* snapshot = backup::choose_snapshot(archive(shard), point.time_ms, below, now().wall))
    return *snapshot;
  return absl::NotFoundError(absl::StrCat(
      "shard ", shard.value(), " has no intact snapshot",
      point.time_ms == INT64_MAX ? "" : " from before " + format_time(point.time_ms), ": see `chasqui backup list`"));
}

bool Source::continues(ShardId shard, RaftIndex applied) const {
  return applied && archive(shard).reach(applied.value()) >= archive(shard).base();
}

absl::Status Source::catch_up(NewStore& store, ShardId shard) const {
  return replay(store, shard, RaftIndex(UINT64_MAX), [](RaftIndex) { return false; }).status();
}

absl::StatusOr<LogPosition> Source::reach(ShardId shard, RaftIndex applied) const {
  LogPosition position{RaftTerm(), applied};
  if (!continues(shard, applied)) {
    CHASQUI_ASSIGN(snapshot, find_snapshot(shard, {}));
    position = {};
    if (!snapshot.is_empty) {
      CHASQUI_ASSIGN(manifest, backup::read_manifest(history_, snapshot.backup, shard));
      position = last_position(manifest.numbers(), {});
    }
  }
  const auto advance = [&position](RaftIndex index, const ArchivedEntry& entry) {
    position = {RaftTerm(entry.term()), index};
    return true;
  };
  CHASQUI_TRY(backup::read_archive(history_, shard, archive(shard), position.index,
                                   {advance, [](auto&&...) { return false; }}));
  return position.term ? position : LogPosition();
}

absl::Status Source::download_to(const std::string& directory) {
  CHASQUI_TRY(storage::make_directory(directory));
  history_ = history_.with_local_copies(directory);
  std::mutex mutex;
  std::set<std::string> needed;
  const std::vector<ShardId> shards = cells().shards();
  CHASQUI_TRY(for_each_in_parallel(shards.size(), backup::parallel_requests, [&](std::size_t i) {
    const ShardId shard = shards[i];
    CHASQUI_ASSIGN(snapshot, find_snapshot(shard, point_));
    const auto manifest =
        snapshot.is_empty ? backup::format::ShardManifest() : backup::read_manifest(history_, snapshot.backup, shard);
    if (!manifest.ok()) return absl::IsDataLoss(manifest.status()) ? absl::OkStatus() : manifest.status();
    const std::lock_guard lock(mutex);
    for (std::uint64_t chunk = 0; chunk < manifest->chunks() && !snapshot.fault; ++chunk)
      needed.insert(backup::chunk_path(snapshot.backup, shard, manifest->attempt(), chunk));
    for (const backup::Extent& extent : archive(shard).extents) {
      if (extent.is_readable() && extent.last > snapshot.watermark.index && point_.backup == 0)
        needed.insert(extent.path);
    }
    return absl::OkStatus();
  }));
  const std::vector<std::string> paths(needed.begin(), needed.end());
  job_->begin_step("downloading");
  return for_each_in_parallel(paths.size(), backup::parallel_requests, [&](std::size_t i) {
    const absl::StatusOr<std::string> object = history_.get_raw(paths[i]);
    if (absl::IsDataLoss(object.status())) return absl::OkStatus();  // the shard that needs it reports it
    return object.ok() ? job_->progress()(object->size()) : object.status();
  });
}

absl::StatusOr<backup::ShardSnapshot> Source::load(NewStore& store, ShardId shard, const RestorePoint& point) const {
  for (std::uint64_t below = UINT64_MAX;;) {
    CHASQUI_ASSIGN(snapshot, find_snapshot(shard, point, below));
    if (snapshot.is_empty) return snapshot;
    const absl::Status status = store.load(shard, [&](const backup::RowSink& sink) {
      return backup::read_rows(history_, snapshot.backup, shard, job_->progress(), sink);
    });
    CHASQUI_TRY(tolerate(shard, status));
    if (status.ok()) return snapshot;
    below = snapshot.backup;
  }
}

absl::StatusOr<RaftIndex> Source::find_cut(ShardId shard, RaftIndex after) const {
  if (point_.time_ms == INT64_MAX) return RaftIndex(UINT64_MAX);
  backup::RestoreCut cut(archive(shard), point_.time_ms);
  const auto add = [&cut](RaftIndex index, const ArchivedEntry& entry) {
    cut.add(index, entry);
    return true;
  };
  CHASQUI_TRY(backup::read_archive(history_, shard, archive(shard), after, {add, [](auto&&...) { return false; }}));
  return cut.last();
}

absl::StatusOr<std::int64_t> Source::restore(NewStore& store, ShardId shard) const {
  CHASQUI_ASSIGN(snapshot, load(store, shard, point_));
  if (point_.backup != 0) return snapshot.watermark.time_ms;
  if (snapshot.log_time_ms / 1'000 > point_.time_ms / 1'000) {
    job_->warn(absl::StrCat("shard ", shard.value(), " is restored to ", format_time(snapshot.log_time_ms),
                            ", because no earlier snapshot with its archive reaches ", format_time(point_.time_ms)));
  }
  const auto complete_until = [&](RaftIndex applied) {
    return std::min(point_.time_ms, backup::complete_until(archive(shard), snapshot, applied.value(), now().wall));
  };
  CHASQUI_ASSIGN(cut, find_cut(shard, RaftIndex(snapshot.watermark.index)));
  cut = std::min(cut, backup::replay_limit(archive(shard), snapshot, point_.time_ms, now().wall));
  CHASQUI_ASSIGN(has_passed_cut, replay(store, shard, cut,
                                        [&](RaftIndex applied) { return complete_until(applied) == point_.time_ms; }));
  const RaftIndex applied(store.numbers(shard).applied_index());
  std::int64_t until_ms = has_passed_cut ? point_.time_ms : complete_until(applied);
  // The attachments of early entries may be missing.
  if (const RaftIndex reach(archive(shard).reach(snapshot.watermark.index));
      applied > reach && archive(shard).is_early(reach.value() + 1))
    until_ms = complete_until(reach);
  if (until_ms < point_.time_ms && known_damage_.contains(shard) && !job_->args.ignores_damage) {
    return absl::DataLossError(absl::StrCat("shard ", shard.value(), " can be restored only until ",
                                            format_time(until_ms),
                                            ": repair the backup, or pass --ignore-damage to restore the rest"));
  }
  return until_ms;
}

absl::StatusOr<bool> Source::replay(NewStore& store, ShardId shard, RaftIndex cut,
                                    const std::function<bool(RaftIndex)>& suffices) const {
  shard::Machine machine(shard, cells().first_count(), store.state().store);
  const auto write_out = [&] {
    WriteBatch batch;
    machine.write_out(batch, backup::chunk_bytes);
    if (!batch.writes.empty()) store.state().store.write(batch);
  };
  bool has_passed_cut = false;
  backup::ArchiveVisitor visitor;
  visitor.entry = [&](RaftIndex index, const ArchivedEntry& entry) -> absl::StatusOr<bool> {
    has_passed_cut = index > cut && entry.has_command();  // only such an entry has a date
    if (has_passed_cut) return false;
    log::Entry parsed;
    if (!parsed.ParseFromString(entry.command())) parsed.Clear();
    for (const log::Command& command : parsed.commands()) {
      if (command.raise_level().level() > levels::newest)
        return absl::FailedPreconditionError("the archive was written by a newer version: upgrade chasquid");
    }
    if (entry.term() < machine.numbers().applied_term() ||
        machine.apply(index, RaftTerm(entry.term()), entry.has_command(), entry.command()).differs) {
      return absl::DataLossError(absl::StrCat("entry ", index.value(), " of shard ", shard.value(),
                                              " does not continue its snapshot: two copies of a server have written to "
                                              "this archive. Move its folders archive/, log/ and heads/ and its files "
                                              "catalog/head-* away"));
    }
    if (machine.unwritten_bytes() >= backup::chunk_bytes) write_out();
    return true;
  };
  visitor.gap = [&](backup::IndexRange gap, const absl::Status& cause) -> absl::StatusOr<bool> {
    if (suffices(machine.applied_index())) return false;
    CHASQUI_TRY(tolerate(shard, cause));
    job_->report_gap(shard, gap);
    return false;
  };
  CHASQUI_TRY(backup::read_archive(history_, shard, archive(shard), machine.applied_index(), visitor));
  write_out();
  return has_passed_cut;
}

absl::Status Source::load_latest(NewStore& latest, NewStore& restored, ShardId shard) const {
  const std::uint64_t applied = restored.numbers(shard).applied_index();
  CHASQUI_ASSIGN(newest, find_snapshot(shard, {}));
  if (newest.watermark.index > applied) {
    CHASQUI_TRY(load(latest, shard, {}).status());
  } else if (archive(shard).archive_end() > applied) {
    if (applied != 0) CHASQUI_TRY(latest.copy(shard, restored.node().store()));
  } else {
    return absl::OkStatus();
  }
  CHASQUI_TRY(catch_up(latest, shard));
  backup::ArchiveVisitor behind_gap;
  behind_gap.entry = [&](RaftIndex, const ArchivedEntry& entry) {
    log::Entry parsed;
    if (parsed.ParseFromString(entry.command())) apply_restrictions(latest.state(), shard, parsed);
    return true;
  };
  behind_gap.gap = [&](backup::IndexRange gap, const absl::Status& cause) -> absl::StatusOr<bool> {
    CHASQUI_TRY(tolerate(shard, cause));
    job_->report_gap(shard, gap);
    job_->warn(
        absl::StrCat("revocations and deletions within that gap of shard ", shard.value(), " cannot be applied again"));
    return true;
  };
  return backup::read_archive(history_, shard, archive(shard), RaftIndex(latest.numbers(shard).applied_index()),
                              behind_gap);
}

absl::Status Source::try_copy_file(const backup::FileRef& file, const std::string& data_dir) const {
  return import_file(file, data_dir, [&](storage::PartialBlob& blob) {
    return backup::read_file_parts(history_, file, [&](std::string_view bytes) {
      CHASQUI_TRY(blob.append(bytes));
      return job_->progress()(bytes.size());
    });
  });
}

absl::Status Source::copy_file(const backup::FileRef& file, const std::string& data_dir) const {
  absl::Status status = try_copy_file(file, data_dir);
  if (status.ok()) return status;
  const bool is_awaited = backup::fault_of(status).is_missing && file.shard.value() < inventory_.shards.size() &&
                          file.stored_index > archive(file.shard).base() &&
                          archive(file.shard).is_early(file.stored_index);
  if (!absl::IsNotFound(status) && !is_awaited) CHASQUI_TRY(tolerate(status));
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
