// Reads and verifies the snapshots, the archive and the files of one history. Damage is reported as DataLoss.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "proto/log.pb.h"
#include "runtime/backup/repository.h"

namespace chasqui::backup {

// Receives the size of each piece of work, and may sleep. An error cancels the job.
using Progress = std::function<absl::Status(std::uint64_t bytes)>;
using RowSink = std::function<absl::Status(const std::vector<Row>&)>;

[[nodiscard]] absl::StatusOr<format::ShardManifest> read_manifest(const Repository& history, std::uint64_t backup,
                                                                  ShardId shard);
// Verifies the rows as a shard move does. The caller must discard them if the result is an error.
[[nodiscard]] absl::Status read_rows(const Repository& history, std::uint64_t backup, ShardId shard,
                                     const Progress& progress, const RowSink& sink);
// The caller checks the hash. NotFound: the backup records that the server did not have the file.
[[nodiscard]] absl::Status read_file_parts(const Repository& history, const FileRef& file,
                                           const std::function<absl::Status(std::string_view)>& sink);

using Heads = std::map<ShardId, format::Heads::Head>;
[[nodiscard]] absl::StatusOr<Heads> read_heads(const Repository& history);

struct ArchiveVisitor {
  // Returns false to stop.
  std::function<absl::StatusOr<bool>(RaftIndex, const format::Segment::Entry&)> entry;
  // `cause` is OK if the server recorded the gap, and otherwise describes the damage.
  std::function<absl::StatusOr<bool>(const SegmentName& gap, const absl::Status& cause)> gap;
};
// Visits each archived entry above `after` once, in order.
[[nodiscard]] absl::Status read_archive(const Repository& history, const Heads& heads, ShardId shard, RaftIndex after,
                                        const ArchiveVisitor& visitor);

// The files that an entry stores.
[[nodiscard]] std::vector<FileRef> files_of_entry(ShardId shard, RaftIndex index, const format::Segment::Entry& entry);

}  // namespace chasqui::backup
