// Reads the input as the objects of a backup: "NAME\nCONTENT", separated by "\n--\n". They are sealed on demand, so the
// checksums do not hide the parsers behind them.
#include <map>
#include <string>

#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "runtime/backup/catalog.h"
#include "runtime/backup/reader.h"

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
  absl::StatusOr<std::string> get(const std::string& name) override {
    if (!objects_.contains(name)) return absl::NotFoundError(name);
    return seal(name, objects_.at(name), Key());
  }
  absl::StatusOr<std::vector<std::string>> list(const std::string& folder) override {
    std::vector<std::string> names;
    for (const auto& [name, content] : objects_) {
      if (name.starts_with(folder)) names.push_back(name.substr(folder.size()));
    }
    return names;
  }
  absl::Status put(const std::string& name, const std::string& /*bytes*/) override { return remove(name); }
  absl::Status remove(const std::string& name) override { return absl::PermissionDeniedError(name); }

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

void read_history(const Repository& history) {
  const ShardId shard(0);
  const auto ignore = [](auto&&) { return absl::OkStatus(); };
  const std::vector<Backup> backups = list_backups(history).value_or(std::vector<Backup>());
  for (const Backup& backup : backups) {
    std::string previous;
    read_rows(history, backup.id, shard, ignore, [&](const std::vector<Row>& rows) {
      for (const Row& row : rows) {
        CHASQUI_ASSERT(std::exchange(previous, row.key) < row.key, "rows come in key order");
        if (const auto file = FileRef::of(row)) CHASQUI_TRY(read_file_parts(history, *file, ignore));
      }
      return absl::OkStatus();
    }).IgnoreError();
    prune(history, backups, backup.id, true).IgnoreError();
  }
  std::uint64_t last = 0;
  ArchiveVisitor visitor;
  visitor.entry = [&](RaftIndex index, const format::Segment::Entry& entry) {
    CHASQUI_ASSERT(index.value() > last && index.value() == last + 1, "no entry is repeated or silently skipped");
    last = index.value();
    for (const FileRef& file : files_of_entry(shard, index, entry))
      read_file_parts(history, file, ignore).IgnoreError();
    return true;
  };
  visitor.gap = [&](const SegmentName& gap, const absl::Status&) {
    CHASQUI_ASSERT(gap.first == last + 1 && gap.last > last, "a gap follows the last entry");
    last = gap.last;
    return true;
  };
  read_archive(history, read_heads(history).value_or(Heads()), shard, RaftIndex(), visitor).IgnoreError();
}

}  // namespace
}  // namespace chasqui::backup

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace backup = chasqui::backup;
  const std::string input(data, data + size);
  for (const backup::Key& key : {backup::Key(), backup::Key(chasqui::Digest{})}) backup::check_envelope(input, key);
  backup::read_history({std::make_shared<backup::FuzzedDestination>(input), backup::Key()});
  return 0;
}
