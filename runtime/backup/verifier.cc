#include "runtime/backup/verifier.h"

#include <sodium.h>
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/backup/verifier.h"
#include "runtime/backup/bundle.h"
#include "runtime/backup/object_operations.h"
#include "runtime/base/parallel.h"

namespace chasqui::backup {
namespace {

// Turns damage into a fault, and passes other errors on.
absl::Status note_damage(const absl::Status& status, Reading& reading) {
  if (!absl::IsDataLoss(status)) return status;
  reading.fault = fault_of(status);
  return absl::OkStatus();
}

struct ObjectReader {
  const Repository& history;
  const Progress& progress;
  Reading& reading;

  absl::Status operator()(const ListObjects& list) const {
    CHASQUI_ASSIGN(names, history.list(list.folder));
    reading.names = std::move(names);
    return absl::OkStatus();
  }

  absl::Status operator()(const ReadSnapshot& read) const {
    if (!read.checks_rows) {
      absl::StatusOr<std::vector<FileRef>> files = read_file_refs(history, read.backup, read.shard);
      if (!files.ok()) return note_damage(files.status(), reading);
      reading.files = *std::move(files);
      return absl::OkStatus();
    }
    const auto add_files = [this](const std::vector<Row>& rows) {
      for (const Row& row : rows) {
        if (std::optional<FileRef> file = FileRef::of(row)) reading.files.push_back(*std::move(file));
      }
      return absl::OkStatus();
    };
    return note_damage(read_rows(history, read.backup, read.shard, progress, add_files), reading);
  }

  absl::Status operator()(const ReadArchiveObject& read) const {
    const absl::StatusOr<std::string> object = history.get_raw(read.path);
    for (const auto& [shard, extent] : read.extents) {
      Reading& part = reading.parts.emplace_back();
      const absl::StatusOr<format::Segment> segment =
          object.ok() ? segment_in(history, *object, shard, extent) : object.status();
      CHASQUI_TRY(note_damage(segment.status(), part));
      if (!segment.ok()) continue;
      std::uint64_t index = extent.first;
      for (const format::Segment::Entry& entry : segment->entries())
        std::ranges::move(files_of_entry(shard, RaftIndex(index++), entry), std::back_inserter(part.files));
    }
    if (object.ok() && read.extents.front().extent.size_bytes != 0 && !table_in(history, *object, read.path).ok())
      reading.fault = Fault{read.path, false};
    return progress(object.ok() ? object->size() : 0);
  }

  absl::Status operator()(const ReadFile& read) const {
    Digest hash{};
    crypto_generichash_state state;
    crypto_generichash_init(&state, nullptr, 0, hash.size());
    const absl::Status status = read_file_parts(history, read.file, [&](std::string_view bytes) {
      crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
      return progress(bytes.size());
    });
    reading.is_lost = absl::IsNotFound(status);
    if (!status.ok()) return reading.is_lost ? absl::OkStatus() : note_damage(status, reading);
    crypto_generichash_final(&state, hash.data(), hash.size());
    if (view(hash) != read.file.hash)
      reading.fault = Fault{files_folder(read.file.shard) + history.file_name(read.file), false};
    return absl::OkStatus();
  }
};

HistoryAccess access_to(const Repository& history) {
  return {history.layout(), [&history](const FileRef& file) { return history.file_name(file); }, parallel_requests};
}

absl::Status run_reading_job(const Repository& history, Lane& lane, Job job, std::size_t threads,
                             const Progress& progress) {
  lane.start({}, std::move(job));  // these jobs do not look at the time
  while (std::optional<Operation> operation = lane.take_operation()) {
    const auto* batch = std::get_if<ReadObjects>(&*operation);
    lane.resume({}, batch != nullptr ? read_objects(history, *batch, threads, progress)
                                     : perform_on_objects(history, *operation).value());
  }
  return lane.take_outcome();
}

}  // namespace

Result read_objects(const Repository& history, const ReadObjects& batch, std::size_t threads,
                    const Progress& progress) {
  Result result;
  result.readings.resize(batch.reads.size());
  result.status = for_each_in_parallel(batch.reads.size(), threads, [&](std::size_t i) {
    return std::visit(ObjectReader{history, progress, result.readings[i]}, batch.reads[i]);
  });
  return result;
}

absl::StatusOr<Inventory> survey_restorable(const Repository& history) {
  const HistoryAccess access = access_to(history);
  Inventory inventory;
  Lane lane;
  CHASQUI_TRY(run_reading_job(history, lane, survey_restorable(lane, access, inventory), parallel_requests,
                              [](std::uint64_t) { return absl::OkStatus(); }));
  return inventory;
}

absl::StatusOr<Verification> verify_backup(const Repository& history, const VerifyOptions& options) {
  Lane lane;
  Verifier verifier(lane, {access_to(history), options.backup, options.reads_rows, options.reads_files});
  CHASQUI_TRY(run_reading_job(history, lane, verifier.run(), options.threads, options.progress));
  const Findings& found = verifier.findings();
  Verification verification;
  if (!found.fatal.empty()) verification.damage = history.damaged(found.fatal.front());
  for (const Fault& fault : found.copied) {
    verification.other_damage.push_back(
        absl::DataLossError(absl::StrCat(history.damaged(fault).message(), ", but its entries have another copy")));
  }
  for (const Fault& fault : found.other) verification.other_damage.push_back(history.damaged(fault));
  verification.gaps = found.gaps;
  verification.lost_files.assign(verifier.lost_files().begin(), verifier.lost_files().end());
  verification.recorded = found.recorded;
  return verification;
}

}  // namespace chasqui::backup
