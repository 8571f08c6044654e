#include "runtime/backup/verifier.h"

#include <sodium.h>
#include <algorithm>
#include <map>
#include <mutex>

#include "absl/strings/str_cat.h"
#include "runtime/backup/bundle.h"
#include "runtime/backup/object_operations.h"
#include "runtime/base/parallel.h"

namespace chasqui::backup {
namespace {

constexpr int damage_items_max = 10'000;

std::optional<Fault> missing_part(const Repository& history, const std::vector<std::string>& names,
                                  const FileRef& file) {
  const std::string name = history.file_name(file);
  if (std::ranges::binary_search(names, name + ".lost")) return std::nullopt;
  for (std::uint64_t number = 0; number < parts_of(file); ++number) {
    const std::string part = absl::StrCat(name, ".", number);
    if (!std::ranges::binary_search(names, part)) return Fault{files_folder(file.shard) + part, true};
  }
  return std::nullopt;
}

// Files are written before what references them, so a listing after the survey shows all of them.
absl::Status mark_missing_files(const Repository& history, ShardId id, ShardInventory& shard) {
  CHASQUI_ASSIGN(names, history.list(files_folder(id)));
  shard.file_objects = names.size();
  std::uint64_t floor = UINT64_MAX;  // the files of earlier entries may have been pruned
  for (ShardSnapshot& snapshot : shard.snapshots) {
    if (snapshot.watermark.index != 0 || snapshot.is_empty) floor = std::min(floor, snapshot.watermark.index);
    if (snapshot.fault || snapshot.is_empty) continue;
    const absl::StatusOr<std::vector<FileRef>> files = read_file_refs(history, snapshot.backup, id);
    if (absl::IsDataLoss(files.status())) {
      snapshot.fault = fault_of(files.status());
      continue;
    }
    CHASQUI_TRY(files.status());
    for (const FileRef& file : *files) {
      if (!snapshot.fault) snapshot.fault = missing_part(history, names, file);
    }
  }
  for (Extent& extent : shard.extents) {
    for (const FileRef& file : extent.files) {
      if (!extent.fault && file.stored_index > floor) extent.fault = missing_part(history, names, file);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Inventory> survey_with_files(const Repository& history, const Survey::Options& options,
                                            std::size_t threads) {
  CHASQUI_ASSIGN(inventory, run_survey(history, options));
  const std::vector<ShardId> shards = inventory.shard_ids();
  CHASQUI_TRY(for_each_in_parallel(shards.size(), threads, [&](std::size_t i) {
    return mark_missing_files(history, shards[i], inventory.shards[shards[i].value()]);
  }));
  return std::move(inventory);
}

class Verifier {
 public:
  Verifier(const Repository& history, const VerifyOptions& options, Inventory inventory)
      : history_(history), options_(options), inventory_(std::move(inventory)) {
    for (const format::Damage::Item& item : inventory_.damage.items()) {
      suspects_.insert(item.archive_path());
      if (item.backup() == options.backup) suspect_shards_.emplace(item.shard());
    }
  }

  absl::StatusOr<Verification> run() {
    absl::Status not_found =
        absl::NotFoundError(absl::StrCat("backup ", options_.backup, " is incomplete or has been removed"));
    if (inventory_.shards.empty()) return not_found;  // no backup has a readable marker
    std::map<std::string, Parts> by_path;
    const std::vector<ShardId> shards = inventory_.shard_ids();
    for (const ShardId id : shards) {
      ShardInventory& shard = inventory_.shards[id.value()];
      if (shard.snapshots.empty() || shard.snapshots.front().backup != options_.backup) return not_found;
      for (Extent& extent : shard.extents) {
        if (extent.is_readable() && extent.last > floor(id)) by_path[extent.path].emplace_back(id, &extent);
      }
    }
    CHASQUI_TRY(
        for_each_in_parallel(shards.size(), options_.threads, [&](std::size_t i) { return read_snapshot(shards[i]); }));
    const std::vector<std::pair<std::string, Parts>> objects(by_path.begin(), by_path.end());
    CHASQUI_TRY(for_each_in_parallel(objects.size(), options_.threads, [&](std::size_t i) {
      return read_archive_object(objects[i].first, objects[i].second);
    }));
    if (options_.intact_objects != nullptr) *options_.intact_objects = std::move(intact_);
    for (const ShardId shard : shards) summarize(shard);
    for (const Fault& fault : inventory_.faults) found_.other_damage.push_back(history_.damaged(fault));
    found_.recorded = record();
    return std::move(found_);
  }

 private:
  using Parts = std::vector<std::pair<ShardId, Extent*>>;

  [[nodiscard]] ShardSnapshot& snapshot(ShardId shard) { return inventory_.shards[shard.value()].snapshots.front(); }
  [[nodiscard]] std::uint64_t floor(ShardId shard) { return snapshot(shard).watermark.index; }

  // Turns damage into a fault, and passes other errors on.
  [[nodiscard]] static absl::Status note(const absl::Status& status, std::optional<Fault>& fault) {
    if (!absl::IsDataLoss(status)) return status;
    fault = fault_of(status);
    return absl::OkStatus();
  }

  absl::Status read_file(const FileRef& file) {
    Digest hash{};
    crypto_generichash_state state;
    crypto_generichash_init(&state, nullptr, 0, hash.size());
    const absl::Status status = read_file_parts(history_, file, [&](std::string_view bytes) {
      crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
      return options_.progress(bytes.size());
    });
    if (absl::IsNotFound(status)) {
      const std::lock_guard lock(mutex_);
      found_.lost_files.push_back(file.hash);
      return absl::OkStatus();
    }
    CHASQUI_TRY(status);
    crypto_generichash_final(&state, hash.data(), hash.size());
    if (view(hash) == file.hash) return absl::OkStatus();
    return history_.damaged(files_folder(file.shard) + history_.file_name(file), "is altered");
  }

  absl::Status read_snapshot(ShardId shard) {
    const bool is_suspect = suspect_shards_.contains(shard);
    if (snapshot(shard).fault || snapshot(shard).is_empty || !(options_.reads_rows || is_suspect))
      return absl::OkStatus();
    const auto read_files = [&](const std::vector<Row>& rows) {
      for (const Row& row : rows) {
        const std::optional<FileRef> file = FileRef::of(row);
        if (file && (options_.reads_files || is_suspect)) CHASQUI_TRY(read_file(*file));
      }
      return absl::OkStatus();
    };
    return note(read_rows(history_, options_.backup, shard, options_.progress, read_files), snapshot(shard).fault);
  }

  absl::Status read_extent(const absl::StatusOr<std::string>& object, ShardId shard, const Extent& extent) {
    CHASQUI_TRY(object.status());
    CHASQUI_ASSIGN(segment, segment_in(history_, *object, shard, extent));
    if (!options_.reads_files && !suspects_.contains(extent.path)) return absl::OkStatus();
    std::uint64_t index = extent.first;
    for (const format::Segment::Entry& entry : segment.entries()) {
      for (const FileRef& file : files_of_entry(shard, RaftIndex(index++), entry)) {
        if (file.stored_index > floor(shard)) CHASQUI_TRY(read_file(file));
      }
    }
    return absl::OkStatus();
  }

  absl::Status read_archive_object(const std::string& path, const Parts& parts) {
    const bool is_known = options_.intact_objects != nullptr && options_.intact_objects->contains(path);
    absl::Status table;
    if (!is_known || suspects_.contains(path)) {
      const absl::StatusOr<std::string> object = history_.get_raw(path);
      for (const auto& [shard, extent] : parts) CHASQUI_TRY(note(read_extent(object, shard, *extent), extent->fault));
      if (object.ok() && parts.front().second->size_bytes != 0) table = table_in(history_, *object, path).status();
      CHASQUI_TRY(options_.progress(object.ok() ? object->size() : 0));
    }
    const std::lock_guard lock(mutex_);
    if (!table.ok()) found_.other_damage.push_back(table);
    if (std::ranges::none_of(parts, [](const auto& part) { return part.second->fault.has_value(); }))
      intact_.insert(path);
    return absl::OkStatus();
  }

  format::Damage::Item& add_item(ShardId shard, const Fault& fault) {
    format::Damage::Item& item = *damage_.add_items();
    item.set_shard(static_cast<std::uint32_t>(shard.value()));
    item.set_path(fault.path);
    item.set_is_missing(fault.is_missing);
    return item;
  }

  void summarize(ShardId id) {
    const ShardInventory& shard = inventory_.shards[id.value()];
    found_.file_objects += shard.file_objects;
    if (const std::optional<Fault>& fault = snapshot(id).fault) {
      found_.damage.Update(history_.damaged(*fault));
      add_item(id, *fault).set_backup(options_.backup);
    }
    for (const Extent& extent : shard.extents) {
      if (!extent.fault || extent.last <= floor(id)) continue;
      // A survey sees by itself that a bundle is missing, and that it is back.
      const bool is_seen_by_surveys = extent.fault->is_missing && extent.fault->path == extent.path;
      if (!is_seen_by_surveys) add_item(id, *extent.fault).set_archive_path(extent.path);
      if (shard.reach(std::max(floor(id), extent.first - 1)) >= extent.last)
        found_.other_damage.push_back(absl::DataLossError(
            absl::StrCat(history_.damaged(*extent.fault).message(), ", but its entries have another copy")));
    }
    for (const IndexRange& hole : shard.missing_in(floor(id), shard.archive_end())) {
      const std::optional<Fault> cause = shard.cause_of(id, hole);
      if (cause) found_.damage.Update(history_.damaged(*cause));
      if (!cause) found_.gaps.emplace_back(id, hole);
    }
  }

  absl::Status record() {
    for (const format::Damage::Item& item : inventory_.damage.items()) {
      const bool exists = std::ranges::count(inventory_.backups, item.backup(), &Backup::id) > 0;
      if (exists && item.backup() != options_.backup) *damage_.add_items() = item;
    }
    auto& items = *damage_.mutable_items();
    if (items.size() > damage_items_max) items.DeleteSubrange(damage_items_max, items.size() - damage_items_max);
    const std::string content = damage_.SerializeAsString();
    if (content == inventory_.damage.SerializeAsString()) return absl::OkStatus();
    return items.empty() ? history_.remove(damage_path) : history_.put(damage_path, content);
  }

  const Repository& history_;
  const VerifyOptions& options_;
  Inventory inventory_;
  std::set<std::string> suspects_;    // archive objects with recorded damage
  std::set<ShardId> suspect_shards_;  // likewise, the snapshots of this backup
  format::Damage damage_;
  std::mutex mutex_;  // for the two members below
  std::set<std::string> intact_;
  Verification found_;
};

}  // namespace

absl::StatusOr<Inventory> survey_restorable(const Repository& history) {
  CHASQUI_ASSIGN(recent, survey_with_files(history, {.is_exhaustive = true}, parallel_requests));
  const auto lacks_snapshot = [](const ShardInventory& shard) {
    return !shard.is_unused && shard.newest_intact_snapshot() == nullptr;
  };
  if (recent.backups.size() < 2 || std::ranges::none_of(recent.shards, lacks_snapshot)) return std::move(recent);
  return survey_with_files(history, {.is_exhaustive = true, .oldest_backup = 1}, parallel_requests);
}

absl::StatusOr<Verification> verify_backup(const Repository& history, const VerifyOptions& options) {
  const Survey::Options scope{.is_exhaustive = true, .oldest_backup = options.backup, .ignores_recorded_damage = true};
  CHASQUI_ASSIGN(inventory, survey_with_files(history, scope, options.threads));
  return Verifier(history, options, std::move(inventory)).run();
}

}  // namespace chasqui::backup
