// Reads the input as the objects of a backup: "NAME\nCONTENT", separated by "\n--\n". They are sealed on demand, so the
// checksums do not hide the parsers behind them.
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/backup/recovery_point.h"
#include "core/base/check.h"
#include "runtime/backup/bundle.h"
#include "runtime/backup/catalog.h"
#include "runtime/backup/object_operations.h"
#include "runtime/backup/verifier.h"

namespace chasqui::backup {
namespace {

class FuzzedDestination final : public Destination {
 public:
  explicit FuzzedDestination(const std::string& input) {
    for (const absl::string_view object : absl::StrSplit(input, "\n--\n")) {
      const std::pair<std::string, std::string> named = absl::StrSplit(object, absl::MaxSplits('\n', 1));
      objects_.insert(named);
    }
  }
  absl::StatusOr<std::string> get(const std::string& name, const std::string& /*required*/) override {
    if (!objects_.contains(name)) return absl::NotFoundError(name);
    return seal(name, objects_.at(name), Key());
  }
  // Every extent of a bundle is the segment of shard 0 that begins at entry `offset`.
  absl::StatusOr<std::string> get_range(const std::string& name, std::uint64_t offset, std::uint64_t /*bytes*/,
                                        const std::string& /*required*/) override {
    if (!objects_.contains(name)) return absl::NotFoundError(name);
    return seal(absl::StrCat(name, "#0-", offset), objects_.at(name), Key());
  }
  absl::StatusOr<std::vector<std::string>> list(const std::string& folder, const std::string& /*required*/) override {
    std::vector<std::string> names;
    for (const auto& [name, content] : objects_) {
      if (name.starts_with(folder)) names.push_back(name.substr(folder.size()));
    }
    return names;
  }
  absl::Status put(const std::string& name, const std::string& /*bytes*/, const std::string& /*required*/) override {
    return remove(name, "");
  }
  absl::Status remove(const std::string& name, const std::string& /*required*/) override {
    return absl::PermissionDeniedError(name);
  }

 private:
  std::map<std::string, std::string> objects_;
};

void check_envelope(const std::string& input, const Key& key) {
  std::string sealed = seal("name", input, key);
  CHASQUI_ASSERT(unseal("name", sealed, key).value() == input, "an object reads back");
  sealed[xxh3_64(input) % sealed.size()] ^= 1;
  CHASQUI_ASSERT(!unseal("name", sealed, key).ok(), "an altered object is rejected");
  std::string forged = input;
  for (int shift = 0; shift < 64; shift += 8) forged += static_cast<char>((xxh3_64("name") ^ xxh3_64(input)) >> shift);
  CHASQUI_ASSERT(!unseal("name", forged, key).ok() || !key, "an encrypted object cannot be forged");
}

void read_snapshots(const Repository& history, const std::vector<Backup>& backups) {
  const auto ignore = [](auto&&) { return absl::OkStatus(); };
  for (const Backup& backup : backups) {
    std::string previous;
    read_rows(history, backup.id, ShardId(0), ignore, [&](const std::vector<Row>& rows) {
      for (const Row& row : rows) {
        CHASQUI_ASSERT(std::exchange(previous, row.key) < row.key, "rows come in key order");
        if (const auto file = FileRef::of(row)) CHASQUI_TRY(read_file_parts(history, *file, ignore));
      }
      return absl::OkStatus();
    }).IgnoreError();
  }
  if (backups.empty() || backups.back().cells.shard_end() > 4) return;  // more only take longer
  prune(history, backups.front().id, true).IgnoreError();
  verify_backup(history, {backups.front().id, true, true, 1, ignore}).IgnoreError();
}

void read_entries(const Repository& history, const ShardInventory& archive) {
  std::uint64_t last = 0;
  ArchiveVisitor visitor;
  visitor.entry = [&](RaftIndex index, const format::Segment::Entry&) {
    CHASQUI_ASSERT(index.value() > last && index.value() == last + 1, "no entry is repeated or silently skipped");
    last = index.value();
    return true;
  };
  visitor.gap = [&](IndexRange gap, const absl::Status&) {
    CHASQUI_ASSERT(gap.first == last + 1 && gap.last > last, "a gap follows the last entry");
    last = gap.last;
    return true;
  };
  read_archive(history, ShardId(0), archive, RaftIndex(), visitor).IgnoreError();
}

void read_history(const Repository& history, const std::string& input) {
  table_in(history, input, "bundle").IgnoreError();
  for (const bool is_exhaustive : {false, true}) {  // as a server, and as a command
    const auto inventory = run_survey(history, {.is_exhaustive = is_exhaustive, .shards = {2}});
    if (!inventory.ok()) continue;
    const WallTime now{1'800'000'000'000};
    const std::optional<std::int64_t> point = recovery_point(*inventory, now).time_ms;
    for (const ShardInventory& shard : inventory->shards)
      CHASQUI_ASSERT(!point || choose_snapshot(shard, *point, UINT64_MAX, now), "the recovery point has its snapshots");
    if (!is_exhaustive) continue;
    read_snapshots(history, inventory->backups);
    read_entries(history, inventory->shards.front());
  }
}

}  // namespace
}  // namespace chasqui::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace backup = chasqui::backup;
  const std::string input(data, data + size);
  for (const backup::Key& key : {backup::Key(), backup::Key(chasqui::Digest{})}) backup::check_envelope(input, key);
  backup::read_history({std::make_shared<backup::FuzzedDestination>(input), backup::Key()}, input);
  return 0;
}
