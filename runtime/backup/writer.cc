#include "runtime/backup/writer.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "absl/strings/cord.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/shard/state_verifier.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "storage/format.h"

namespace chasqui::backup {
namespace {

constexpr const char* unreadable_payload = "chasqui/backup-unreadable-file";

}  // namespace

bool is_unreadable_file(const absl::Status& status) {
  return status.GetPayload(unreadable_payload).has_value();
}

absl::StatusOr<format::ShardManifest> scan_shard(const storage::RocksStore& store, ShardId shard, const RowSink& sink) {
  const auto snapshot = store.snapshot_for_scans();
  const std::string local = keys::ingested(shard);
  shard::StateVerifier verifier;
  RangeRead range{keys::shard_begin(shard), keys::shard_end(shard), 10'000, 256 << 10};
  for (bool more = true; more;) {
    CHASQUI_ASSIGN(page, store.read_in_bulk(*snapshot, range));
    more = page.more;
    if (more) range.begin = page.rows.back().key + '\0';
    std::erase_if(page.rows, [&local](const Row& row) { return row.key == local; });
    for (const Row& row : page.rows) verifier.add(row.key, row.value);
    CHASQUI_TRY(sink(page.rows));
  }
  const peer::ReplicaScan scan = verifier.finish();
  if (!shard::is_complete_copy(scan)) {
    return absl::DataLossError(
        absl::StrCat("this replica of shard ", shard.value(),
                     " is incomplete or damaged: use another node, and run chasqui cluster verify"));
  }
  format::ShardManifest manifest;
  *manifest.mutable_numbers() = scan.numbers();
  *manifest.mutable_found() = scan.found();
  return manifest;
}

absl::Status write_rows(const Repository& history, std::uint64_t backup, const storage::RocksStore& store,
                        ShardId shard, const Progress& progress, std::optional<std::int64_t> time_ms,
                        const std::function<absl::Status(const FileRef&)>& on_file) {
  // After a change of leader, two nodes can upload the same shard at once.
  const std::string attempt = absl::BytesToHexString(storage::random_store_id().substr(0, 6));
  std::string pending;  // concatenated Chunk messages are one Chunk
  std::uint64_t chunks = 0;
  std::uint64_t size_bytes = 0;
  const auto flush = [&] {
    absl::Status status = history.put(chunk_path(backup, shard, attempt, chunks++), pending);
    pending.clear();
    return status;
  };
  format::Chunk page;
  bool has_passed_files = false;
  const auto add = [&](const std::vector<Row>& rows) {
    std::uint64_t bytes = 0;
    page.Clear();
    for (const Row& row : rows) {
      page.add_keys(row.key);
      page.add_values(row.value);
      bytes += row.key.size() + row.value.size();
      if (const std::optional<FileRef> file = FileRef::of(row)) {
        if (on_file) CHASQUI_TRY(on_file(*file));
        size_bytes += file->size_bytes;
      }
    }
    size_bytes += bytes;
    page.AppendToString(&pending);
    // The chunk with the last file reference stays small, because listing and pruning read it.
    const bool ends_files = !rows.empty() && rows.back().key >= keys::blob_end(shard) && !has_passed_files;
    has_passed_files = has_passed_files || ends_files;
    if (pending.size() >= chunk_bytes || ends_files) CHASQUI_TRY(flush());
    return progress(bytes);
  };
  CHASQUI_ASSIGN(manifest, scan_shard(store, shard, add));
  if (!pending.empty()) CHASQUI_TRY(flush());
  manifest.set_attempt(attempt);
  manifest.set_chunks(chunks);
  manifest.set_size_bytes(size_bytes);
  if (time_ms) manifest.set_time_ms(*time_ms);
  return history.put(manifest_path(backup, shard), manifest.SerializeAsString());
}

absl::Status Writer::write_snapshot(std::uint64_t backup, const storage::RocksStore& store, ShardId shard,
                                    std::optional<std::int64_t> time_ms,
                                    const std::vector<std::string>& damaged_paths) {
  CHASQUI_ASSIGN(existing, history_.list(files_folder(shard)));
  for (const std::string& path : damaged_paths) {
    if (!path.starts_with(files_folder(shard))) continue;
    const std::string name = path.substr(files_folder(shard).size());
    const std::string stem = file_stem(name);  // a verification names only the first faulty part
    std::erase_if(existing, [&stem](const std::string& part) { return part.starts_with(stem); });
  }
  return write_rows(history_, backup, store, shard, progress_, time_ms,
                    [&](const FileRef& file) { return write_file(file, existing, true); });
}

absl::StatusOr<std::shared_ptr<const storage::BlobReader>> Writer::open_file(const FileRef& file) {
  const std::string& hash = file.hash;
  if (!file.direct_id.empty() && !files_.blobs->has(hash)) {
    if (!files_.direct)
      return absl::FailedPreconditionError("an attachment is in an object store: set media.object_store again");
    return files_.direct->reader({file.shard, hash, file.size_bytes, file.direct_id});
  }
  for (bool is_first = true;; is_first = false, std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    auto reader = files_.blobs->read(hash);
    if (auto moved = !reader.ok() && files_.objects ? files_.objects->reader(hash) : nullptr) return moved;
    if (!reader.ok() && file.is_moved && !files_.objects)
      return absl::FailedPreconditionError("an attachment is in an object store: set media.object_store again");
    if (!reader.ok() && files_.objects && is_first) {  // A log entry does not say whether its file has moved since.
      auto object =
          files_.objects->open({file.shard, hash, file.size_bytes, RaftIndex(file.is_moved ? file.stored_index : 0)});
      if (object.ok() || file.is_moved || !absl::IsNotFound(object.status())) return object;
    }
    if (!absl::IsNotFound(reader.status()) || --waits_left_ < 0) return reader;
    CHASQUI_TRY(progress_(0));
  }
}

absl::Status Writer::write_file(const FileRef& file, const std::vector<std::string>& existing, bool records_loss) {
  const std::string folder = files_folder(file.shard);
  const std::string name = history_.file_name(file);
  absl::StatusOr<std::shared_ptr<const storage::BlobReader>> reader;
  std::string bytes;
  for (std::uint64_t number = 0; number < parts_of(file); ++number) {
    const std::string part = absl::StrCat(name, ".", number);
    if (std::ranges::binary_search(existing, part)) continue;
    if (!reader.ok()) reader = open_file(file);
    absl::Status read = reader.ok() ? (*reader)->read(number * chunk_bytes, chunk_bytes, bytes) : reader.status();
    if (absl::IsNotFound(read) || absl::IsDataLoss(read)) {  // one lost file must not prevent all backups
      if (!records_loss) return absl::NotFoundError(read.message());
      ++lost_files_;
      logging::log(logging::Level::Error, "an attachment is lost, so the backup continues without it",
                   {{"file", absl::BytesToHexString(file.hash)}, {"error", std::string(read.message())}});
      return history_.put(folder + name + ".lost", "");
    }
    if (!read.ok()) {
      read.SetPayload(unreadable_payload, absl::Cord());
      return read;
    }
    CHASQUI_TRY(history_.put(folder + part, bytes));
    if (const absl::Status stored = verifies_files_ ? history_.get(folder + part).status() : absl::OkStatus();
        !stored.ok()) {
      history_.remove(folder + part).IgnoreError();
      return stored;
    }
    CHASQUI_TRY(progress_(bytes.size()));
  }
  return std::ranges::binary_search(existing, name + ".lost") ? history_.remove(folder + name + ".lost")
                                                              : absl::OkStatus();
}

}  // namespace chasqui::backup
