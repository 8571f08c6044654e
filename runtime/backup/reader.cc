#include "runtime/backup/reader.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/state_verifier.h"
#include "core/wire/row_checksums.h"
#include "runtime/backup/bundle.h"
#include "runtime/backup/object_operations.h"
#include "runtime/base/parallel.h"
#include "runtime/base/status_macros.h"

namespace chasqui::backup {
namespace {

// Reads the segments of one shard's extents, which are requested in ascending order.
class SegmentReader {
 public:
  SegmentReader(const Repository& history, ShardId shard, const std::vector<Extent>& extents)
      : history_(history), shard_(shard), extents_(extents) {}

  absl::StatusOr<format::Segment> read(const Extent& extent) {
    if (!history_.reads_ahead()) return read_segment(history_, shard_, extent);
    const auto index = static_cast<std::size_t>(&extent - extents_.data());
    if (index >= first_ + segments_.size()) {
      first_ = index;
      segments_.assign(std::min(parallel_requests, extents_.size() - index), format::Segment());
      (void)for_each_in_parallel(segments_.size(), parallel_requests, [this](std::size_t i) {
        if (!extents_[first_ + i].is_gap) segments_[i] = read_segment(history_, shard_, extents_[first_ + i]);
        return absl::OkStatus();
      });
    }
    return std::move(segments_[index - first_]);
  }

 private:
  const Repository& history_;
  const ShardId shard_;
  const std::vector<Extent>& extents_;
  std::size_t first_ = 0;  // the extent of segments_[0]
  std::vector<absl::StatusOr<format::Segment>> segments_;
};

}  // namespace

absl::StatusOr<format::ShardManifest> read_manifest(const Repository& history, std::uint64_t backup, ShardId shard) {
  CHASQUI_ASSIGN(manifest, history.read<format::ShardManifest>(manifest_path(backup, shard)));
  if (manifest.numbers().feature_level() > levels::newest) {
    return absl::FailedPreconditionError(
        absl::StrCat("backup ", backup, " was made by a newer version: upgrade chasquid"));
  }
  if (manifest.attempt().find('/') != std::string::npos)
    return history.damaged(manifest_path(backup, shard), "is altered");
  return manifest;
}

absl::Status read_rows(const Repository& history, std::uint64_t backup, ShardId shard, const Progress& progress,
                       const RowSink& sink) {
  CHASQUI_ASSIGN(manifest, read_manifest(history, backup, shard));
  shard::StateVerifier verifier;
  std::string previous;
  for (std::uint64_t number = 0; number < manifest.chunks(); ++number) {
    const std::string path = chunk_path(backup, shard, manifest.attempt(), number);
    CHASQUI_ASSIGN(chunk, history.read<format::Chunk>(path));
    if (chunk.keys_size() != chunk.values_size()) return history.damaged(path, "cannot be decoded");
    std::vector<Row> rows;
    rows.reserve(static_cast<std::size_t>(chunk.keys_size()));
    std::uint64_t bytes = 0;
    for (int i = 0; i < chunk.keys_size(); ++i) {
      const Row& row = rows.emplace_back(Row{std::move(*chunk.mutable_keys(i)), std::move(*chunk.mutable_values(i))});
      if (row.key <= previous || keys::shard_of(row.key) != shard) return history.damaged(path, "has misplaced rows");
      previous = row.key;
      verifier.add(row.key, row.value);
      bytes += row.key.size() + row.value.size();
    }
    CHASQUI_TRY(sink(rows));
    CHASQUI_TRY(progress(bytes));
  }
  const peer::ReplicaScan scan = verifier.finish();
  const bool matches = wire::same_checksums(scan.found(), manifest.found()) &&
                       scan.numbers().SerializeAsString() == manifest.numbers().SerializeAsString();
  return matches && shard::is_complete_copy(scan)
             ? absl::OkStatus()
             : history.damaged(manifest_path(backup, shard), "does not match the shard's rows");
}

absl::Status read_file_parts(const Repository& history, const FileRef& file,
                             const std::function<absl::Status(std::string_view)>& sink) {
  const std::string path = files_folder(file.shard) + history.file_name(file);
  for (std::uint64_t part = 0; part < parts_of(file); ++part) {
    const absl::StatusOr<std::string> bytes = history.get(absl::StrCat(path, ".", part));
    if (absl::IsDataLoss(bytes.status())) {
      absl::Status lost = history.get(path + ".lost").status();
      if (lost.ok()) return absl::NotFoundError("the server did not have it");
      if (!absl::IsDataLoss(lost)) return lost;
    }
    CHASQUI_TRY(bytes.status());
    CHASQUI_TRY(sink(*bytes));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<FileRef>> read_file_refs(const Repository& history, std::uint64_t backup, ShardId shard) {
  CHASQUI_ASSIGN(manifest, read_manifest(history, backup, shard));
  std::vector<FileRef> files;
  for (std::uint64_t number = 0; number < manifest.chunks(); ++number) {
    CHASQUI_ASSIGN(chunk, history.read<format::Chunk>(chunk_path(backup, shard, manifest.attempt(), number)));
    for (int i = 0; i < std::min(chunk.keys_size(), chunk.values_size()); ++i) {
      if (chunk.keys(i) >= keys::blob_end(shard)) return files;
      if (std::optional<FileRef> file = FileRef::of({chunk.keys(i), chunk.values(i)})) files.push_back(*file);
    }
  }
  return files;
}

absl::Status read_archive(const Repository& history, ShardId shard, const ShardInventory& archive, RaftIndex after,
                          const ArchiveVisitor& visitor) {
  std::uint64_t reached = after.value();
  absl::Status damage;
  const auto skip_to = [&](std::uint64_t last) {
    const IndexRange gap{std::exchange(reached, last) + 1, last};
    if (const std::optional<Fault> cause = archive.cause_of(shard, gap)) damage.Update(history.damaged(*cause));
    return visitor.gap(gap, std::exchange(damage, {}));
  };
  SegmentReader reader(history, shard, archive.extents);
  // Extents overlap after a change of leader. One with a recorded fault is tried too, because it may have been
  // repaired.
  for (const Extent& extent : archive.extents) {
    if (extent.is_gap || extent.last <= reached) continue;
    const absl::StatusOr<format::Segment> segment = reader.read(extent);
    if (absl::IsDataLoss(segment.status())) {
      damage.Update(segment.status());
      continue;
    }
    CHASQUI_TRY(segment.status());
    absl::StatusOr<bool> continues = extent.first - 1 > reached ? skip_to(extent.first - 1) : true;
    damage = absl::OkStatus();
    for (auto i = static_cast<int>(reached + 1 - extent.first);
         i < segment->entries_size() && continues.value_or(false); ++i) {
      continues = visitor.entry(RaftIndex(++reached), segment->entries(i));
    }
    if (!continues.value_or(false)) return continues.status();
  }
  const std::uint64_t end = archive.archive_end();
  return end > reached ? skip_to(end).status() : absl::OkStatus();
}

}  // namespace chasqui::backup
