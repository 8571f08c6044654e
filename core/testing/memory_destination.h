// One history of a backup destination in memory, for the simulator and for unit tests. It performs the operations of
// core/backup/ that need no server, and restores from what it holds.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/backup/recovery_point.h"
#include "core/backup/survey.h"

namespace chasqui::testing {

class MemoryDestination {
 public:
  struct Object {
    std::string content;                // of a bundle: its table
    std::vector<std::string> segments;  // of a bundle; an extent's offset is the position here
    bool is_damaged = false;
    std::uint64_t write_number = 0;
  };

  std::optional<backup::Layout> marker;
  std::map<std::string, Object> objects;
  std::vector<std::string> other_histories;
  std::vector<backup::format::StreamHead> other_heads;  // of those histories
  std::vector<std::string> successors;
  std::uint64_t writes = 0;
  std::uint64_t requests = 0;
  std::map<std::string, std::uint64_t> versions;  // how often each path was written
  std::uint64_t head_versions_max = UINT64_MAX;   // further writes to a stream's head are refused

  [[nodiscard]] static std::string file_name(const backup::FileRef& file) {
    return absl::StrCat(file.stored_index, "-", absl::BytesToHexString(file.hash));
  }
  [[nodiscard]] static std::string file_path(const backup::FileRef& file, const std::string& suffix) {
    return absl::StrCat(backup::files_folder(file.shard), file_name(file), ".", suffix);
  }

  // Like a directory, it refuses writes without the marker.
  absl::Status put(const std::string& path, Object object) {
    if (!marker) return check_marker();
    if (path.starts_with("catalog/head-") && versions[path] >= head_versions_max)
      return absl::FailedPreconditionError("the object has too many versions");
    ++versions[path];
    object.write_number = ++writes;
    objects[path] = std::move(object);
    return absl::OkStatus();
  }

  [[nodiscard]] absl::StatusOr<const Object*> get(const std::string& path) const {
    const auto found = objects.find(path);
    if (found == objects.end() || found->second.is_damaged) return absl::DataLossError(path);
    return &found->second;
  }

  [[nodiscard]] std::vector<std::string> list(const std::string& folder) const {
    std::vector<std::string> names;
    for (auto at = objects.lower_bound(folder); at != objects.end() && at->first.starts_with(folder); ++at)
      names.push_back(at->first.substr(folder.size()));
    return names;
  }

  [[nodiscard]] absl::StatusOr<backup::format::Segment> segment_of(const backup::Extent& extent) const {
    const absl::StatusOr<const Object*> object = get(extent.path);
    if (!object.ok()) return object.status();
    backup::format::Segment segment;
    const bool is_valid =
        segment.ParseFromString(extent.size_bytes == 0 ? (*object)->content : (*object)->segments.at(extent.offset));
    CHASQUI_ASSERT(is_valid && std::cmp_equal(segment.entries_size(), extent.last - extent.stored_first + 1),
                   "an extent has the entries that it names");
    return segment;
  }

  // Returns nullopt if the operation needs a server.
  [[nodiscard]] std::optional<backup::Result> perform(backup::Operation& operation) {
    backup::Result result;
    ++requests;
    if (std::holds_alternative<backup::OpenHistory>(operation)) {
      if (!marker) {
        result.status = absl::NotFoundError("there is no marker");
        result.names = other_histories;
      }
      result.layout = marker.value_or(backup::Layout::Segments);
    } else if (std::holds_alternative<backup::ReadAllHeads>(operation)) {
      result.heads = other_heads;
    } else if (std::holds_alternative<backup::ListSuccessors>(operation)) {
      result.names = successors;
    } else if (const auto* mark = std::get_if<backup::PutHistoryMarker>(&operation)) {
      marker = mark->layout;
    } else if (const auto* listing = std::get_if<backup::ListObjects>(&operation)) {
      result.names = list(listing->folder);
    } else if (const auto* reading = std::get_if<backup::GetObjects>(&operation)) {
      for (const std::string& path : reading->paths) {
        const absl::StatusOr<const Object*> object = get(path);
        result.contents.push_back(object.ok() ? absl::StatusOr<std::string>((*object)->content) : object.status());
      }
    } else if (auto* writing = std::get_if<backup::PutObject>(&operation)) {
      result.status = put(writing->path, {std::move(writing->content), {}});
    } else if (const auto* table = std::get_if<backup::GetBundleTable>(&operation)) {
      const absl::StatusOr<const Object*> object = get(table->path);
      result.status = object.status();
      if (object.ok() && !result.table.ParseFromString((*object)->content)) result.status = absl::DataLossError("");
    } else if (auto* bundle = std::get_if<backup::PutBundle>(&operation)) {
      result.status = put_bundle(*bundle);
      result.table = bundle->table;
    } else if (const auto* part = std::get_if<backup::GetSegment>(&operation)) {
      absl::StatusOr<backup::format::Segment> segment = segment_of(part->extent);
      result.status = segment.status();
      if (segment.ok()) result.segment = *std::move(segment);
    } else if (const auto* batch = std::get_if<backup::ReadObjects>(&operation)) {
      for (const auto& one : batch->reads)
        result.readings.push_back(std::visit([this](const auto& kind) { return this->read(kind); }, one));
    } else if (const auto* removal = std::get_if<backup::RemoveObject>(&operation)) {
      result.status = check_marker();
      if (marker) objects.erase(removal->path);
    } else if (std::holds_alternative<backup::CheckHistory>(operation)) {
      result.status = check_marker();
    } else {
      --requests;
      return std::nullopt;
    }
    return result;
  }

  // Runs a command's job to its end.
  [[nodiscard]] absl::Status run(backup::Lane& lane, backup::Job job) {
    lane.start({}, std::move(job));
    while (std::optional<backup::Operation> operation = lane.take_operation()) lane.resume({}, *perform(*operation));
    return lane.take_outcome();
  }

  // What a command would find.
  [[nodiscard]] backup::Inventory survey(const backup::Survey::Options& options) {
    const std::uint64_t requests_before = requests;
    backup::Survey survey(options);
    backup::Lane lane;
    const absl::Status outcome = run(lane, survey.update(lane, marker.value_or(backup::Layout::Segments)));
    CHASQUI_ASSERT(outcome.ok(), "a survey fails only if the destination does");
    survey.check_invariants();
    requests = requests_before;
    return survey.inventory();
  }

  // The entries that continue `after` without a gap.
  [[nodiscard]] std::vector<backup::format::Segment::Entry> entries_after(const backup::ShardInventory& shard,
                                                                          std::uint64_t after) const {
    std::vector<backup::format::Segment::Entry> entries;
    for (const backup::Extent& extent : shard.extents) {
      const std::uint64_t next = after + entries.size() + 1;
      if (extent.first > next) break;
      if (extent.is_gap || extent.last < next) continue;
      const absl::StatusOr<backup::format::Segment> segment = segment_of(extent);
      if (!segment.ok()) continue;
      entries.insert(entries.end(), segment->entries().begin() + static_cast<int>(next - extent.first),
                     segment->entries().end());
    }
    return entries;
  }

  // Stores a snapshot with one chunk.
  absl::Status put_snapshot(const backup::PutSnapshot& request, const state::Shard& numbers, const std::string& attempt,
                            const backup::format::Chunk& rows, std::uint64_t size_bytes = 0) {
    backup::format::ShardManifest manifest;
    *manifest.mutable_numbers() = numbers;
    manifest.set_attempt(attempt);
    manifest.set_chunks(1);
    manifest.set_size_bytes(size_bytes);
    manifest.set_time_ms(request.time_ms);
    absl::Status status =
        put(backup::chunk_path(request.backup, request.shard, attempt, 0), {rows.SerializeAsString(), {}});
    status.Update(put(backup::manifest_path(request.backup, request.shard), {manifest.SerializeAsString(), {}}));
    return status;
  }

  // The path of a snapshot's chunk, or of its manifest if that is unreadable.
  [[nodiscard]] std::string chunk_of(std::uint64_t id, ShardId shard) const {
    const absl::StatusOr<const Object*> object = get(backup::manifest_path(id, shard));
    backup::format::ShardManifest manifest;
    if (!object.ok() || !manifest.ParseFromString((*object)->content)) return backup::manifest_path(id, shard);
    return backup::chunk_path(id, shard, manifest.attempt(), 0);
  }

  [[nodiscard]] absl::Status check_marker() const {
    return marker ? absl::OkStatus() : absl::UnavailableError("the history is gone");
  }

  void put_file(const backup::FileRef& file) {
    for (std::uint64_t part = 0; part < backup::parts_of(file); ++part)
      put(file_path(file, absl::StrCat(part)), {}).IgnoreError();
  }

  [[nodiscard]] std::optional<backup::Fault> fault_at(const std::string& path) const {
    return get(path).ok() ? std::nullopt : std::optional(backup::Fault{path, !objects.contains(path)});
  }

  [[nodiscard]] backup::Reading read(const backup::ListObjects& request) const {
    backup::Reading reading;
    reading.names = list(request.folder);
    return reading;
  }

  [[nodiscard]] backup::Reading read(const backup::ReadSnapshot& request) const {
    const std::string path = chunk_of(request.backup, request.shard);
    backup::Reading reading;
    reading.fault = fault_at(path);
    backup::format::Chunk chunk;
    if (reading.fault || !chunk.ParseFromString(objects.at(path).content)) return reading;
    for (int i = 0; i < chunk.keys_size(); ++i) {
      if (const auto file = backup::FileRef::of({chunk.keys(i), chunk.values(i)})) reading.files.push_back(*file);
    }
    return reading;
  }

  [[nodiscard]] backup::Reading read(const backup::ReadArchiveObject& request) const {
    backup::Reading reading;
    for (const auto& [shard, extent] : request.extents) {
      backup::Reading& part = reading.parts.emplace_back();
      part.fault = fault_at(request.path);
      const backup::format::Segment segment = segment_of(extent).value_or(backup::format::Segment());
      std::uint64_t index = extent.first;
      for (const auto& entry : segment.entries()) {
        for (const backup::FileRef& file : backup::files_of_entry(shard, RaftIndex(index++), entry))
          part.files.push_back(file);
      }
    }
    return reading;
  }

  [[nodiscard]] backup::Reading read(const backup::ReadFile& request) const {
    backup::Reading reading;
    for (std::uint64_t part = 0; part < backup::parts_of(request.file) && !reading.fault; ++part)
      reading.fault = fault_at(file_path(request.file, absl::StrCat(part)));
    reading.is_lost = reading.fault && get(file_path(request.file, "lost")).ok();
    if (reading.is_lost) reading.fault.reset();
    return reading;
  }

  void prune(std::uint64_t oldest) {
    if (oldest == 0) return;
    const backup::Inventory inventory = survey({.is_exhaustive = true, .oldest_backup = oldest});
    for (const backup::ShardInventory& shard : inventory.shards) {
      if (shard.is_unused) continue;
      if (shard.snapshots.empty() || shard.snapshots.front().backup != oldest || shard.snapshots.front().fault) return;
    }
    for (const std::string& path : inventory.obsolete) objects.erase(path);
    std::erase_if(objects, [oldest](const auto& object) {
      const std::string& path = object.first;
      const std::uint64_t id = backup::leading_number(std::string_view(path).substr(path.find('/') + 1));
      return (path.starts_with("catalog/") || path.starts_with("shards/") || path.starts_with("rows/")) && id != 0 &&
             id < oldest;
    });
  }

 private:
  absl::Status put_bundle(backup::PutBundle& bundle) {
    std::uint64_t position = 0;
    for (auto& extent : backup::extents_to_store(bundle.table)) {
      if (extent.is_gap()) continue;
      extent.set_offset(position);
      extent.set_size_bytes(1 + bundle.segments.at(position++).size());
    }
    return put(bundle.path, {bundle.table.SerializeAsString(), std::move(bundle.segments)});
  }
};

// Returns an empty string if the operation changes nothing that a restore reads.
[[nodiscard]] inline std::string describe_write(const backup::Operation& operation) {
  if (const auto* put = std::get_if<backup::PutObject>(&operation)) return "writes " + put->path;
  if (const auto* put = std::get_if<backup::PutSnapshot>(&operation))
    return absl::StrCat("writes a snapshot of shard=", put->shard.value(), " to backup ", put->backup);
  if (const auto* prune = std::get_if<backup::PruneBackups>(&operation))
    return absl::StrCat("prunes the backups below ", prune->oldest);
  const auto* bundle = std::get_if<backup::PutBundle>(&operation);
  if (bundle == nullptr) return {};
  std::string text = "writes " + bundle->path;
  for (const auto& extent : bundle->table.extents()) {
    absl::StrAppend(&text, " [shard=", extent.shard(), extent.is_gap() ? " gap " : " entries ", extent.first(), "-",
                    extent.last(), "]");
  }
  for (const auto& extent : bundle->table.early_extents())
    absl::StrAppend(&text, " [shard=", extent.shard(), " early ", extent.first(), "-", extent.last(), "]");
  return text;
}

}  // namespace chasqui::testing
