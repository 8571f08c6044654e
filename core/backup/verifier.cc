#include "core/backup/verifier.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/backup/damage_record.h"

namespace chasqui::backup {
namespace {

constexpr int passes_max = 6;
constexpr int damage_items_max = 10'000;

format::Damage::Item& add_item(format::Damage& damage, ShardId shard, const Fault& fault) {
  format::Damage::Item& item = *damage.add_items();
  item.set_shard(static_cast<std::uint32_t>(shard.value()));
  item.set_path(fault.path);
  item.set_is_missing(fault.is_missing);
  return item;
}

}  // namespace

Job Verifier::run() {
  std::optional<std::string> previous;
  for (int pass = 0; pass < passes_max; ++pass) {
    CHASQUI_AWAIT_JOB(run_pass());
    CheckHistory check;
    CHASQUI_AWAIT(checked, lane_.perform(check));
    check_invariants();
    const std::string current = verdict();
    // A routine check that has found nothing has no consequences, so it needs no confirmation.
    if (current.empty() && !options_.reads_rows) co_return absl::OkStatus();
    if (std::exchange(previous, current) != current) continue;
    if (!found_.has_backup)
      co_return absl::NotFoundError(absl::StrCat("backup ", options_.backup, " is incomplete or has been removed"));
    format::Damage stored;
    CHASQUI_AWAIT_JOB(read_damage_record(lane_, stored));
    if (stored.SerializeAsString() != inventory_.damage.SerializeAsString()) continue;  // by another verification
    absl::Status recorded = co_await store_record();
    found_.recorded = std::move(recorded);
    co_return absl::OkStatus();
  }
  co_return absl::UnavailableError(absl::StrCat("backup ", options_.backup, " looked different in ", passes_max,
                                                " passes: check that the destination is stable, and verify it again"));
}

Job Verifier::run_pass() {
  const std::string record_before = inventory_.damage.SerializeAsString();
  const Survey::Options scope{.is_exhaustive = true, .oldest_backup = options_.backup, .ignores_recorded_damage = true};
  CHASQUI_AWAIT_JOB(survey_with_files(lane_, options_.access, scope, inventory_, options_.skipped.file_objects));
  if (inventory_.damage.SerializeAsString() != record_before) {  // a new finding may be newer than our reading
    for (const format::Damage::Item& item : inventory_.damage.items()) {
      intact_objects_.erase(item.archive_path());
      if (item.backup() == options_.backup) intact_snapshots_.erase(ShardId(item.shard()));
    }
  }
  const std::vector<ShardId> shards = inventory_.shard_ids();
  found_ = Findings();
  found_.has_backup = !shards.empty() && std::ranges::all_of(shards, [this](ShardId shard) {
    return !inventory_.shards[shard.value()].snapshots.empty() && snapshot(shard).backup == options_.backup;
  });
  if (!found_.has_backup) co_return absl::OkStatus();
  found_.other = inventory_.faults;
  CHASQUI_AWAIT_JOB(read_snapshots());
  CHASQUI_AWAIT_JOB(read_archive());
  for (const ShardId shard : shards) summarize(shard);
  CHASQUI_AWAIT_JOB(complete_record());
  co_return absl::OkStatus();
}

Job Verifier::read_snapshots() {
  std::set<ShardId> suspects;
  for (const format::Damage::Item& item : inventory_.damage.items()) {
    if (item.backup() == options_.backup && !options_.only_writer) suspects.emplace(item.shard());
  }
  std::vector<ShardId> shards = inventory_.shard_ids();
  std::erase_if(shards, [&](ShardId shard) {
    return snapshot(shard).fault || snapshot(shard).is_empty || intact_snapshots_.contains(shard) ||
           !((options_.reads_rows && !options_.skipped.snapshots.contains(shard)) || suspects.contains(shard));
  });
  for (std::size_t done = 0; done < shards.size();) {
    ReadObjects batch;
    for (std::size_t i = done; i < std::min(done + options_.access.batch_size, shards.size()); ++i)
      batch.reads.emplace_back(ReadSnapshot{options_.backup, shards[i], true});
    CHASQUI_AWAIT(read, lane_.perform(batch));
    for (const Reading& reading : read.readings) {
      const ShardId shard = shards.at(done++);
      std::optional<Fault>& fault = snapshot(shard).fault;
      fault = reading.fault;
      if (options_.reads_files || suspects.contains(shard)) CHASQUI_AWAIT_JOB(read_files(reading.files, 0, fault));
      if (!fault) intact_snapshots_.insert(shard);
    }
  }
  co_return absl::OkStatus();
}

std::map<std::string, Verifier::Parts> Verifier::unread_objects(const std::set<std::string>& suspects) {
  std::map<std::string, Parts> objects;
  for (const ShardId id : inventory_.shard_ids()) {
    ShardInventory& shard = inventory_.shards[id.value()];
    for (std::vector<Extent>* extents : {&shard.extents, &shard.early_extents}) {
      for (Extent& extent : *extents) {
        if (extent.is_gap || extent.last <= floor(id)) continue;
        if (is_skipped(extent.path) && (options_.only_writer || !suspects.contains(extent.path))) continue;
        if (options_.intact_objects.contains(extent.path) && !suspects.contains(extent.path))
          intact_objects_.insert(extent.path);
        if (!intact_objects_.contains(extent.path)) objects[extent.path].emplace_back(id, &extent);
      }
    }
  }
  return objects;
}

bool Verifier::is_skipped(const std::string& path) const {
  const std::optional<std::uint64_t> writer = writer_of_bundle(path);
  return options_.only_writer ? writer != options_.only_writer : writer && options_.skipped.writers.contains(*writer);
}

Job Verifier::read_archive() {
  std::set<std::string> suspects;
  for (const format::Damage::Item& item : inventory_.damage.items()) suspects.insert(item.archive_path());
  const std::map<std::string, Parts> objects = unread_objects(suspects);
  for (auto object = objects.begin(); object != objects.end();) {
    ReadObjects batch;
    for (auto next = object; next != objects.end() && batch.reads.size() < options_.access.batch_size; ++next) {
      ReadArchiveObject request{next->first, {}};
      for (const auto& [shard, extent] : next->second) request.extents.push_back({shard, *extent});
      batch.reads.emplace_back(std::move(request));
    }
    CHASQUI_AWAIT(read, lane_.perform(batch));
    for (const Reading& reading : read.readings) {
      const Parts& parts = object->second;
      CHASQUI_ASSERT(reading.parts.size() == parts.size(), "each extent has a result");
      if (reading.fault) found_.other.push_back(*reading.fault);
      bool is_intact = !reading.fault;
      for (std::size_t i = 0; i < parts.size(); ++i) {
        Extent& extent = *parts[i].second;
        if (!extent.fault) extent.fault = reading.parts[i].fault;
        if (!extent.is_early && (options_.reads_files || suspects.contains(extent.path)))
          CHASQUI_AWAIT_JOB(read_files(reading.parts[i].files, floor(parts[i].first) + 1, extent.fault));
        is_intact = is_intact && !extent.fault;
      }
      if (is_intact) intact_objects_.insert(object->first);
      found_.has_faulty_object = found_.has_faulty_object || !is_intact;
      ++object;
    }
  }
  co_return absl::OkStatus();
}

// It stops at the first fault.
Job Verifier::read_files(const std::vector<FileRef>& files, std::uint64_t index_min, std::optional<Fault>& fault) {
  for (auto file = files.begin(); file != files.end() && !fault;) {
    ReadObjects batch;
    std::vector<std::string> hashes;
    for (; file != files.end() && hashes.size() < options_.access.batch_size; ++file) {
      if (file->stored_index < index_min) continue;
      batch.reads.emplace_back(ReadFile{*file});
      hashes.push_back(file->hash);
    }
    CHASQUI_AWAIT(read, lane_.perform(batch));
    for (std::size_t i = 0; i < hashes.size(); ++i) {
      if (read.readings.at(i).is_lost) lost_files_.insert(hashes[i]);
      if (!fault) fault = read.readings[i].fault;
    }
  }
  co_return absl::OkStatus();
}

std::optional<std::uint64_t> Verifier::intact_file_objects(ShardId id) const {
  if (!found_.has_backup || !inventory_.cells.contains(id)) return std::nullopt;
  const ShardInventory& shard = inventory_.shards.at(id.value());
  const auto is_faulty = [](const Extent& extent) { return extent.fault.has_value(); };
  if (shard.snapshots.front().fault || std::ranges::any_of(shard.extents, is_faulty)) return std::nullopt;
  return shard.file_objects;
}

void Verifier::summarize(ShardId id) {
  const ShardInventory& shard = inventory_.shards[id.value()];
  found_.file_objects += shard.file_objects;
  if (const std::optional<Fault>& fault = snapshot(id).fault) {
    found_.fatal.push_back(*fault);
    add_item(found_.record, id, *fault).set_backup(options_.backup);
  }
  // Without the manifest, a missing part of the archive may well have been pruned.
  const bool is_floor_known = !snapshot(id).fault || floor(id) != 0;
  for (const std::vector<Extent>* extents : {&shard.extents, &shard.early_extents}) {
    for (const Extent& extent : *extents) {
      if (!extent.fault || extent.last <= floor(id) || (extent.fault->is_missing && !is_floor_known)) continue;
      // A survey sees by itself that a bundle is missing, and that it is back.
      const bool is_seen_by_surveys = extent.fault->is_missing && extent.fault->path == extent.path;
      if (!is_seen_by_surveys) add_item(found_.record, id, *extent.fault).set_archive_path(extent.path);
      const bool has_copy = shard.reach(std::max(floor(id), extent.first - 1)) >= extent.last;
      if (has_copy && !extent.is_early) found_.copied.push_back(*extent.fault);
      if (!has_copy && extent.is_early) found_.other.push_back(*extent.fault);
    }
  }
  if (!is_floor_known) return;
  bool has_hole = false;
  for (const IndexRange& hole : shard.missing_in(floor(id), shard.archive_end())) {
    const std::optional<Fault> cause = shard.cause_of(id, hole);
    if (cause) found_.fatal.push_back(*cause);
    if (!cause) found_.gaps.emplace_back(id, hole);
    has_hole = has_hole || cause.has_value();
  }
  if (!has_hole) return;
  // Without its index, a damaged bundle has no known extents. A running node may still remember and rely on them.
  for (const Fault& fault : inventory_.faults) {
    if (is_bundle_path(fault.path)) add_item(found_.record, id, fault).set_archive_path(fault.path);
  }
}

// Adds the findings about other backups that still hold.
Job Verifier::complete_record() {
  format::Damage others;
  for (const format::Damage::Item& item : inventory_.damage.items()) {
    const bool exists = std::ranges::count(inventory_.backups, item.backup(), &Backup::id) > 0;
    if (exists && item.backup() != options_.backup) *others.add_items() = item;
  }
  CHASQUI_AWAIT_JOB(drop_returned_objects(lane_, others));
  found_.record.MergeFrom(others);
  auto& items = *found_.record.mutable_items();
  if (items.size() > damage_items_max) items.DeleteSubrange(damage_items_max, items.size() - damage_items_max);
  co_return absl::OkStatus();
}

// It is empty if nothing is wrong, and nothing is recorded.
std::string Verifier::verdict() const {
  if (!found_.has_backup) return "no backup";
  std::string text = found_.record.SerializeAsString();
  if (!inventory_.damage.items().empty()) text += "\nreplaces a record";
  for (const std::vector<Fault>* faults : {&found_.fatal, &found_.copied, &found_.other}) {
    for (const Fault& fault : *faults)
      absl::StrAppend(&text, "\n", fault.path, fault.is_missing ? " missing" : "",
                      faults == &found_.fatal ? " fatal" : "");
  }
  return text;
}

Job Verifier::store_record() {
  PutObject put{damage_path, found_.record.SerializeAsString()};
  if (put.content == inventory_.damage.SerializeAsString()) co_return absl::OkStatus();
  if (put.content.empty()) {
    RemoveObject remove{damage_path};
    CHASQUI_AWAIT(removed, lane_.perform(remove));
  } else {
    CHASQUI_AWAIT(stored, lane_.perform(put));
  }
  co_return absl::OkStatus();
}

void Verifier::check_invariants() const {
  CHASQUI_ASSERT(found_.record.items_size() <= damage_items_max, "the record is bounded");
  CHASQUI_ASSERT(found_.has_backup || found_.record.items().empty(), "a removed backup is not damaged");
  for (const format::Damage::Item& item : found_.record.items()) {
    CHASQUI_ASSERT(item.backup() != options_.backup || !found_.fatal.empty(),
                   "a faulty snapshot fails the verification");
  }
}

}  // namespace chasqui::backup
