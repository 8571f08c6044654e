#include "core/backup/file_survey.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace chasqui::backup {
namespace {

bool has_stored_rows(const ShardSnapshot& snapshot) {
  return !snapshot.fault && !snapshot.is_empty;
}

std::optional<Fault> missing_part(const HistoryAccess& access, const std::vector<std::string>& names,
                                  const FileRef& file) {
  const std::string name = access.file_name(file);
  if (std::ranges::binary_search(names, name + ".lost")) return std::nullopt;
  for (std::uint64_t number = 0; number < parts_of(file); ++number) {
    const std::string part = absl::StrCat(name, ".", number);
    if (!std::ranges::binary_search(names, part)) return Fault{files_folder(file.shard) + part, true};
  }
  return std::nullopt;
}

// Consumes the listing of the shard's files, and then one reading for each snapshot with stored rows.
void mark_missing_files(const HistoryAccess& access, std::vector<Reading>::const_iterator& next,
                        ShardInventory& shard) {
  const std::vector<std::string>& names = next++->names;
  shard.file_objects = names.size();
  std::uint64_t floor = UINT64_MAX;  // the files of earlier entries may have been pruned
  for (ShardSnapshot& snapshot : shard.snapshots) {
    if (snapshot.watermark.index != 0 || snapshot.is_empty) floor = std::min(floor, snapshot.watermark.index);
    if (!has_stored_rows(snapshot)) continue;
    const Reading& reading = *next++;
    snapshot.fault = reading.fault;
    for (const FileRef& file : reading.files) {
      if (!snapshot.fault) snapshot.fault = missing_part(access, names, file);
    }
  }
  for (Extent& extent : shard.extents) {
    for (const FileRef& file : extent.files) {
      if (!extent.fault && file.stored_index > floor) extent.fault = missing_part(access, names, file);
    }
  }
}

}  // namespace

// Files are written before what references them, so a listing after the survey shows all of them.
Job survey_with_files(Lane& lane, const HistoryAccess& access, const Survey::Options& options, Inventory& inventory) {
  CHASQUI_ASSERT(options.is_exhaustive && access.batch_size > 0, "only an exhaustive survey knows the extents' files");
  Survey survey(options);
  const std::set<ShardId> written_shards;
  CHASQUI_AWAIT_JOB(survey.update(lane, access.layout, written_shards));
  inventory = survey.inventory();
  const std::vector<ShardId> shards = inventory.shard_ids();
  for (std::size_t first = 0; first < shards.size(); first += access.batch_size) {
    const std::size_t end = std::min(first + access.batch_size, shards.size());
    ReadObjects batch;
    for (std::size_t i = first; i < end; ++i) {
      batch.reads.emplace_back(ListObjects{files_folder(shards[i])});
      for (const ShardSnapshot& snapshot : inventory.shards[shards[i].value()].snapshots) {
        if (has_stored_rows(snapshot)) batch.reads.emplace_back(ReadSnapshot{snapshot.backup, shards[i], false});
      }
    }
    const std::size_t count = batch.reads.size();
    CHASQUI_AWAIT(read, lane.perform(batch));
    CHASQUI_ASSERT(read.readings.size() == count, "each read has a result");
    auto next = read.readings.cbegin();
    for (std::size_t i = first; i < end; ++i) mark_missing_files(access, next, inventory.shards[shards[i].value()]);
  }
  co_return absl::OkStatus();
}

Job survey_restorable(Lane& lane, const HistoryAccess& access, Inventory& inventory) {
  Survey::Options options{.is_exhaustive = true};
  CHASQUI_AWAIT_JOB(survey_with_files(lane, access, options, inventory));
  const auto lacks_snapshot = [](const ShardInventory& shard) {
    return !shard.is_unused && shard.newest_intact_snapshot() == nullptr;
  };
  if (inventory.backups.size() < 2 || std::ranges::none_of(inventory.shards, lacks_snapshot))
    co_return absl::OkStatus();
  options.oldest_backup = 1;
  CHASQUI_AWAIT_JOB(survey_with_files(lane, access, options, inventory));
  co_return absl::OkStatus();
}

}  // namespace chasqui::backup
