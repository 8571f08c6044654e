#include "runtime/media/object_audit.h"

#include <algorithm>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "core/media/shares.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"

namespace chasqui {
namespace {

constexpr std::size_t remembered_losses_max = 1'000;
constexpr std::size_t audit_batch_rows_max = 50'000;

}  // namespace

std::optional<StoredObject> ObjectAudit::object_for(const FileRow& row) const {
  if (!row.direct_id.empty())
    return StoredObject{row, files_.direct->name_of({row.shard, row.hash, row.size_bytes, row.direct_id})};
  if (files_.blobs->has(row.hash)) return std::nullopt;
  if (row.is_moved) return StoredObject{row, files_.objects->name_of(row.shard, row.hash, row.stored)};
  const absl::StatusOr<storage::MovedBlob> moved = files_.blobs->moved(row.hash);
  if (!moved.ok()) return std::nullopt;  // FileKeeper reports that.
  const std::string ending =
      absl::StrCat("/", row.shard.value(), "/", absl::BytesToHexString(row.hash), "/", row.stored.value());
  for (const std::string& name : moved->objects) {
    if (name.ends_with(ending)) return StoredObject{row, name};
  }
  return std::nullopt;
}

bool ObjectAudit::is_referenced(const StoredObject& object) const {
  const FileRow& row = object.row;
  return object.is_direct() ? rows_.has_direct_row(row.node, row.shard, row.hash, row.direct_id)
                            : rows_.has_row(row.node, row.shard, row.hash, row.stored) && object_for(row).has_value();
}

void ObjectAudit::forget_unreferenced() {
  std::erase_if(lost_, [this](const auto& entry) { return !is_referenced(entry.second.object); });
}

absl::Status ObjectAudit::run(std::uint64_t read_bytes, const PayForBytes& pay) {
  return check_replicas(read_bytes, std::nullopt, pay);
}

absl::Status ObjectAudit::run_share(std::vector<std::uint8_t> first_bytes, const PayForBytes& pay) {
  return check_replicas(0, std::move(first_bytes), pay);
}

absl::Status ObjectAudit::check_replicas(std::uint64_t read_bytes, const Share& share, const PayForBytes& pay) {
  coverage_ = {};
  budget_bytes_ = read_bytes;
  first_unread_.reset();
  for (const auto& [name, loss] : std::map(lost_)) CHASQUI_TRY(settle(loss.object, pay));
  const std::uint64_t unremembered_before = std::exchange(unremembered_, 0);
  for (std::size_t node = 0; node < rows_.nodes(); ++node) {
    std::vector<ShardId> shards = rows_.shards(node);
    std::ranges::sort(shards);
    for (const ShardId shard : shards) CHASQUI_TRY(check_replica(node, shard, share, pay));
  }
  if (share && lost_.size() == remembered_losses_max) unremembered_ = std::max(unremembered_, unremembered_before);
  if (read_bytes > 0) read_from_ = first_unread_.value_or(Position());
  return absl::OkStatus();
}

absl::Status ObjectAudit::check_file(const std::string& hash, const PayForBytes& pay) {
  for (const FileRow& row : rows_.including_direct(hash)) {
    const std::optional<StoredObject> object = object_for(row);
    if (object && !lost_.contains(object->name) && lost_.size() < remembered_losses_max)
      CHASQUI_TRY(settle(*object, pay));
  }
  return absl::OkStatus();
}

// A copy that replaces the replica interrupts the scan, so the new rows are checked from the beginning.
absl::Status ObjectAudit::check_replica(std::size_t node, ShardId shard, const Share& share, const PayForBytes& pay) {
  for (const Coverage before = coverage_;; coverage_ = before) {
    const RowScan snapshot = rows_.snapshot(node);
    for (const media::Slice slice : media::slices_of(shard, share, snapshot))
      CHASQUI_TRY(check_rows(node, shard, snapshot, slice, pay));
    if (!snapshot.was_replaced(shard)) return absl::OkStatus();
    rows_.wait_for_replacement(node);
  }
}

// The rows are in the order of their hashes, so a large shard is divided by the hashes' first digits.
absl::Status ObjectAudit::check_rows(std::size_t node, ShardId shard, const RowScan& snapshot,
                                     std::optional<std::uint8_t> first_byte, const PayForBytes& pay) {
  const auto scan = [&](const std::function<void(const media::Reference&)>& visit) {
    return media::scan_slice(shard, first_byte, snapshot, visit);
  };
  std::size_t count = 0;
  // The scrub reports a damaged replica, whose rows are no evidence against the bucket.
  if (!scan([&count](const media::Reference&) { ++count; })) return absl::OkStatus();
  std::size_t hash_digits = first_byte ? 2 : 0;
  for (; count > audit_batch_rows_max; count /= 16) ++hash_digits;

  absl::Status status;
  std::vector<StoredObject> batch;
  std::string batch_digits;
  const auto add = [&](const media::Reference& row) {
    if (!status.ok()) return;
    const std::string digits = absl::BytesToHexString(row.hash).substr(0, hash_digits);
    if (std::exchange(batch_digits, digits) != digits) status = check_batch(std::exchange(batch, {}), hash_digits, pay);
    if (auto object = object_for(FileRow::of(node, shard, row))) batch.push_back(*std::move(object));
  };
  if (!scan(add) && !snapshot.was_replaced(shard))
    return absl::InternalError(absl::StrCat("the file references of shard ", shard.value(), " cannot be read"));
  return status.ok() ? check_batch(std::move(batch), hash_digits, pay) : status;
}

absl::Status ObjectAudit::check_batch(std::vector<StoredObject> objects, std::size_t hash_digits,
                                      const PayForBytes& pay) {
  if (objects.empty()) return absl::OkStatus();
  std::ranges::sort(objects, {}, [](const StoredObject& object) { return std::tie(object.row.hash, object.name); });
  std::map<std::string, std::uint64_t> unlisted;
  std::set<std::string> prefixes;
  for (const StoredObject& object : objects) {
    unlisted.merge(object.sizes_by_name());
    prefixes.insert(object.name.substr(0, object.name.rfind(absl::BytesToHexString(object.row.hash)) + hash_digits));
  }
  for (const std::string& prefix : prefixes) CHASQUI_TRY(subtract_listing(files_.objects->store(), prefix, unlisted));

  const bool is_reader = owner_.is_reader(objects.front().row.node, objects.front().row.shard);
  for (const StoredObject& object : objects) {
    if (is_reader) ++coverage_.listed;
    if (lost_.contains(object.name)) continue;
    const bool is_suspect = unlisted.contains(object.name) || unlisted.contains(object.name + ".sums");
    if (!is_suspect && !(is_reader && takes_turn(object))) continue;
    CHASQUI_TRY(settle(object, pay));
    if (is_reader && !lost_.contains(object.name)) ++coverage_.read;
  }
  return absl::OkStatus();
}

bool ObjectAudit::takes_turn(const StoredObject& object) {
  const FileRow& row = object.row;
  Position position{row.node, row.shard, row.hash, object.name};
  if (position < read_from_ || first_unread_) return false;
  if (budget_bytes_ == 0) {
    first_unread_ = std::move(position);
    return false;
  }
  budget_bytes_ -= std::min(budget_bytes_, std::max(row.size_bytes, read_cost_bytes_min));
  return true;
}

absl::Status ObjectAudit::settle(const StoredObject& object, const PayForBytes& pay) {
  ObjectStore& store = files_.objects->store();
  absl::Status found = inspect_object(store, object, pay);
  if (!found.ok() && !absl::IsDataLoss(found)) return found;
  const bool was_known = lost_.erase(object.name) > 0;
  if (found.ok() || !is_referenced(object)) return absl::OkStatus();

  absl::Status repair = rewrite_object(files_, object, [&](const FileSink& sink) {
    return owner_.read_backup(object.row, [&](std::string_view bytes) {
      return pay(0) ? sink(bytes) : absl::CancelledError("the server is shutting down");
    });
  });
  if (repair.ok()) repair = inspect_object(store, object, pay);
  if (absl::IsCancelled(repair)) return repair;
  if (!was_known) ++files_.objects->counts().failures;
  if (repair.ok()) {
    ++files_.objects->counts().repaired;
    logging::log(logging::Level::Warn, "a lost attachment was put back from the backup",
                 {{"reason", std_view(found.message())}});
  } else if (lost_.size() == remembered_losses_max) {
    ++unremembered_;
  } else {
    const std::string description = absl::StrCat(found.message(), ", and cannot be put back: ", repair.message());
    lost_[object.name] = {object, description};
    if (!was_known) logging::log(logging::Level::Error, "an attachment is lost", {{"reason", description}});
  }
  return absl::OkStatus();
}

}  // namespace chasqui
