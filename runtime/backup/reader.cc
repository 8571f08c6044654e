#include "runtime/backup/reader.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/state_verifier.h"
#include "core/wire/row_checksums.h"
#include "runtime/base/status_macros.h"

namespace chasqui::backup {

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
  for (std::uint64_t part = 0; part < file.parts(); ++part) {
    const absl::StatusOr<std::string> bytes = history.get(absl::StrCat(path, ".", part));
    if (absl::IsDataLoss(bytes.status()) && history.get(path + ".lost").ok())
      return absl::NotFoundError("the server did not have it");
    CHASQUI_TRY(bytes.status());
    CHASQUI_TRY(sink(*bytes));
  }
  return absl::OkStatus();
}

absl::StatusOr<Heads> read_heads(const Repository& history) {
  CHASQUI_ASSIGN(nodes, history.list("heads/"));
  Heads newest;
  for (const std::string& node : nodes) {
    auto heads = history.read<format::Heads>("heads/" + node);
    if (!heads.ok()) heads = history.read<format::Heads>("heads/" + node);  // its node may just have replaced it
    CHASQUI_TRY(heads.status());
    for (const format::Heads::Head& head : heads->heads()) {
      format::Heads::Head& known = newest[ShardId(head.shard())];
      if (std::pair(head.index(), head.time_ms()) > std::pair(known.index(), known.time_ms())) known = head;
    }
  }
  return newest;
}

absl::Status read_archive(const Repository& history, const Heads& heads, ShardId shard, RaftIndex after,
                          const ArchiveVisitor& visitor) {
  CHASQUI_ASSIGN(segments, history.segments(shard));
  std::uint64_t next = after.value() + 1;
  absl::Status damage;
  const auto skip_to = [&](std::uint64_t last) {
    const SegmentName gap{std::exchange(next, last + 1), last, false};
    std::uint64_t unrecorded = gap.first;
    for (const SegmentName& known : segments) {
      if (known.is_gap && known.first <= unrecorded) unrecorded = std::max(unrecorded, known.last + 1);
    }
    if (unrecorded <= gap.last) damage.Update(history.damaged(gap.path(shard), "is missing"));
    return visitor.gap(gap, std::exchange(damage, {}));
  };
  std::uint64_t end = heads.contains(shard) ? heads.at(shard).index() : 0;
  for (const SegmentName& name : segments) {  // they overlap after a change of leader
    end = std::max(end, name.last);
    if (name.is_gap || name.last < next) continue;
    auto segment = history.read<format::Segment>(name.path(shard));
    if (segment.ok() && std::cmp_not_equal(segment->entries_size(), name.last - name.first + 1))
      segment = history.damaged(name.path(shard), "is altered");
    if (absl::IsDataLoss(segment.status())) {
      damage.Update(segment.status());
      continue;
    }
    CHASQUI_TRY(segment.status());
    absl::StatusOr<bool> continues = name.first > next ? skip_to(name.first - 1) : true;
    damage = absl::OkStatus();
    for (auto i = static_cast<int>(next - name.first); i < segment->entries_size() && continues.value_or(false); ++i) {
      continues = visitor.entry(RaftIndex(next++), segment->entries(i));
    }
    if (!continues.value_or(false)) return continues.status();
  }
  return end >= next ? skip_to(end).status() : absl::OkStatus();
}

std::vector<FileRef> files_of_entry(ShardId shard, RaftIndex index, const format::Segment::Entry& entry) {
  std::vector<FileRef> files;
  log::Entry parsed;
  if (!parsed.ParseFromString(entry.command())) return files;
  for (const log::Command& command : parsed.commands()) {
    const log::StoreBlob& blob = command.store_blob();
    if (blob.hash().size() == std::tuple_size_v<Digest>)
      files.push_back({shard, index.value(), blob.hash(), blob.size_bytes()});
  }
  return files;
}

}  // namespace chasqui::backup
