#include "core/backup/file_survey.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/backup/recovery_point.h"

namespace chasqui::backup {
namespace {

bool has_stored_rows(const ShardSnapshot& snapshot) {
  return !snapshot.fault && !snapshot.is_empty;
}

// `damaged` has the objects that a verification has found damaged. Older backups share them.
std::optional<Fault> faulty_part(const HistoryAccess& access, const std::vector<std::string>& names,
                                 const std::set<std::string>& damaged, const FileRef& file) {
  const std::string name = access.file_name(file);
  if (std::ranges::binary_search(names, name + ".lost")) return std::nullopt;
  for (std::uint64_t number = 0; number < parts_of(file); ++number) {
    const std::string part = absl::StrCat(name, ".", number);
    if (!std::ranges::binary_search(names, part)) return Fault{files_folder(file.shard) + part, true};
    if (!damaged.empty() && damaged.contains(files_folder(file.shard) + part))
      return Fault{files_folder(file.shard) + part, false};
  }
  return std::nullopt;
}

// Consumes the listing of the shard's files, and then one reading for each snapshot with stored rows.
void mark_faulty_files(const HistoryAccess& access, const std::set<std::string>& damaged,
                       std::vector<Reading>::const_iterator& next, ShardInventory& shard) {
  const std::vector<std::string>& names = next++->names;
  shard.file_objects = names.size();
  std::uint64_t floor = UINT64_MAX;  // the files of earlier entries may have been pruned
  for (ShardSnapshot& snapshot : shard.snapshots) {
    if (snapshot.watermark.index != 0 || snapshot.is_empty) floor = std::min(floor, snapshot.watermark.index);
    if (!has_stored_rows(snapshot)) continue;
    const Reading& reading = *next++;
    snapshot.fault = reading.fault;
    for (const FileRef& file : reading.files) {
      if (!snapshot.fault) snapshot.fault = faulty_part(access, names, damaged, file);
    }
  }
  for (Extent& extent : shard.extents) {
    // A segment of the first layout does not list its files, but a file's name begins with the index of its entry.
    for (const ShardSnapshot& snapshot : shard.snapshots) {
      if (extent.fault || extent.is_gap || !snapshot.fault || !snapshot.fault->path.starts_with(all_files_folder))
        continue;
      const std::uint64_t index = leading_number(snapshot.fault->path.substr(snapshot.fault->path.rfind('/') + 1));
      if (index > floor && extent.first <= index && index <= extent.last) extent.fault = snapshot.fault;
    }
    for (const FileRef& file : extent.files) {
      if (!extent.fault && file.stored_index > floor) extent.fault = faulty_part(access, names, damaged, file);
    }
  }
}

}  // namespace

// Files are written before what references them, so a listing after the survey shows all of them.
Job survey_with_files(Lane& lane, const HistoryAccess& access, const Survey::Options& options, Inventory& inventory,
                      std::map<ShardId, std::uint64_t> counted) {
  CHASQUI_ASSERT(options.is_exhaustive && access.batch_size > 0, "only an exhaustive survey knows the extents' files");
  Survey survey(options);
  const std::set<ShardId> written_shards;
  CHASQUI_AWAIT_JOB(survey.update(lane, access.layout, written_shards));
  inventory = survey.inventory();
  // A newer backup would have replaced the file, so only the findings about the newest one count.
  const Backup* newest = options.ignores_recorded_damage ? nullptr : inventory.newest_complete();
  std::set<std::string> damaged;
  for (const format::Damage::Item& item : inventory.damage.items()) {
    if (newest != nullptr && item.backup() == newest->id && !item.is_missing()) damaged.insert(item.path());
  }
  for (const format::Damage::Item& item : inventory.damage.items()) counted.erase(ShardId(item.shard()));
  std::vector<ShardId> shards;
  for (const ShardId shard : inventory.shard_ids()) {
    const auto known = counted.find(shard);
    if (known == counted.end()) shards.push_back(shard);
    if (known != counted.end()) inventory.shards[shard.value()].file_objects = known->second;
  }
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
    for (std::size_t i = first; i < end; ++i)
      mark_faulty_files(access, damaged, next, inventory.shards[shards[i].value()]);
  }
  co_return absl::OkStatus();
}

Job survey_restorable(Lane& lane, const HistoryAccess& access, Inventory& inventory) {
  Survey::Options options{.is_exhaustive = true};
  CHASQUI_AWAIT_JOB(survey_with_files(lane, access, options, inventory));
  // The time only breaks ties, which does not change whether there is a point.
  if (inventory.backups.size() < 2 || recovery_point(inventory, {}).time_ms) co_return absl::OkStatus();
  options.oldest_backup = 1;
  CHASQUI_AWAIT_JOB(survey_with_files(lane, access, options, inventory));
  co_return absl::OkStatus();
}

}  // namespace chasqui::backup
