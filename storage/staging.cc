#include "storage/staging.h"

#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "storage/durable_file.h"
#include "storage/fields.h"
#include "storage/range_removal.h"

namespace chasqui::storage {
namespace {

constexpr auto compaction_waited_for = std::chrono::seconds(20);  // a busy store may never be without one
// They land in level 0 if a range deletion of an older version lies directly below, so few are ingested at a time.
constexpr std::size_t tables_per_ingestion = 3;
constexpr std::uint64_t intent_bytes_max = 64 << 20;

absl::Status checked(const rocksdb::Status& status) {
  return status.ok() ? absl::OkStatus() : from_rocksdb("cannot install a snapshot from another replica", status);
}

std::string encode_intent(const state::StagedReplacement& intent) {
  const std::string message = intent.SerializeAsString();
  std::string bytes;
  put_number<4>(bytes, crc32c(message));
  return bytes + message;
}

bool decode_intent(std::string_view bytes, state::StagedReplacement& intent) {
  FieldReader reader(bytes);
  const std::uint64_t crc = reader.number<4>();
  return reader.ok() && crc == crc32c(reader.rest()) && intent.ParseFromString(std::string(reader.rest())) &&
         intent.begin() < intent.end();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Staging>> Staging::open(RocksDb& rocks, std::string directory,
                                                       MarkInstalling mark_installing) {
  std::unique_ptr<Staging> staging(new Staging(rocks, std::move(directory), std::move(mark_installing)));
  if (auto status = staging->finish_interrupted_replacement(); !status.ok()) return status;
  std::error_code error;
  std::filesystem::remove_all(staging->directory_, error);
  if (error) return io_error("cannot empty", staging->directory_, error.value());
  if (auto status = make_directory(staging->directory_); !status.ok()) return status;
  return staging;
}

absl::Status Staging::finish_interrupted_replacement() {
  if (!mark_installing_) return absl::OkStatus();
  const std::string path = path_of(staging_intent_file);
  const absl::StatusOr<std::string> bytes = read_file(path, intent_bytes_max);
  if (absl::IsNotFound(bytes.status())) return mark_installing_(false);
  if (!bytes.ok()) return bytes.status();
  const auto damaged = [this](const std::string& what) {
    return absl::DataLossError(absl::StrCat("cannot finish installing a snapshot from ", directory_, ": ", what,
                                            ". Do not restart the node on this store: use a new --data-dir"));
  };
  state::StagedReplacement intent;
  if (!decode_intent(*bytes, intent)) return damaged(path + " is damaged");
  std::vector<std::string> tables(intent.tables().begin(), intent.tables().end());
  if (!intent.local_table().empty()) tables.push_back(intent.local_table());
  for (const std::string& name : tables) {
    if (!std::filesystem::exists(path_of(name))) return damaged(name + " is missing");
    if (auto status = verify_table(name); !status.ok()) return status;
  }
  return replace(intent);
}

absl::Status Staging::begin_table(StreamId id, Stream& stream) {
  stream.tables.push_back(absl::StrCat(id.value(), "-", stream.tables.size(), ".sst"));
  stream.writing = std::make_unique<rocksdb::SstFileWriter>(rocksdb::EnvOptions(),
                                                            rocks_.db().GetOptions(rocks_.state()), rocks_.state());
  return checked(stream.writing->Open(path_of(stream.tables.back())));
}

// The table is verified now, because the rows that it replaces are gone by the time it is ingested.
absl::Status Staging::end_table(Stream& stream) {
  if (stream.writing == nullptr) return absl::OkStatus();
  const rocksdb::Status status = stream.writing->Finish();
  stream.writing.reset();
  return status.ok() ? verify_table(stream.tables.back()) : checked(status);
}

absl::Status Staging::verify_table(const std::string& name) const {
  rocksdb::SstFileReader reader{rocksdb::Options()};
  const rocksdb::Status status = reader.Open(path_of(name));
  return checked(status.ok() ? reader.VerifyChecksum() : status);
}

absl::Status Staging::add(StreamId id, std::span<const Row> rows) {
  Stream& stream = streams_[id];
  for (const Row& row : rows) {
    if (stream.writing == nullptr) {
      if (auto status = begin_table(id, stream); !status.ok()) return status;
    }
    if (auto status = checked(stream.writing->Put(slice(row.key), slice(row.value))); !status.ok()) return status;
  }
  const bool is_full = stream.writing != nullptr && stream.writing->FileSize() >= 2 * rocks_.sizing().table_file_bytes;
  return is_full ? end_table(stream) : absl::OkStatus();
}

absl::Status Staging::ingest(StreamId id, const std::string& begin, const std::string& end,
                             std::span<const Row> local) {
  CHASQUI_ASSERT(mark_installing_ != nullptr, "only the store's own staging directory is checked for an intent");
  Stream& stream = streams_[id];
  if (auto status = end_table(stream); !status.ok()) return status;
  state::StagedReplacement intent;
  intent.set_begin(begin);
  intent.set_end(end);
  intent.mutable_tables()->Add(stream.tables.begin(), stream.tables.end());
  if (!local.empty()) {
    if (auto status = add(id, local); !status.ok()) return status;
    if (auto status = end_table(stream); !status.ok()) return status;
    intent.set_local_table(stream.tables.back());
  }
  if (auto status = sync_directory(directory_); !status.ok()) return status;
  if (auto status = mark_installing_(true); !status.ok()) return status;
  if (auto status = write_file(directory_, staging_intent_file, encode_intent(intent)); !status.ok()) return status;
  if (auto status = replace(intent); !status.ok()) return status;
  drop(id);
  return absl::OkStatus();
}

// After a failure the gate stays closed, because the process is about to end.
absl::Status Staging::replace(const state::StagedReplacement& intent) {
  rocks_.gate().begin(intent.begin(), intent.end());
  if (auto status = remove_range(rocks_, intent.begin(), intent.end()); !status.ok()) return status;
  const std::vector<std::string> tables(intent.tables().begin(), intent.tables().end());
  for (std::span<const std::string> left(tables); !left.empty();) {
    const std::size_t count = std::min(left.size(), tables_per_ingestion);
    wait_for_room_in_level_0(count);
    if (auto status = ingest_tables(left.first(count)); !status.ok()) return status;
    left = left.subspan(count);
  }
  // It overlaps one of the others, and RocksDB would put tables that overlap within one call into level 0.
  if (!intent.local_table().empty()) {
    if (auto status = ingest_tables({&intent.local_table(), 1}); !status.ok()) return status;
  }
  std::error_code error;
  std::filesystem::remove(path_of(staging_intent_file), error);
  if (error) return io_error("cannot remove", path_of(staging_intent_file), error.value());
  if (auto status = sync_directory(directory_); !status.ok()) return status;
  rocks_.gate().finish();
  return mark_installing_(false);
}

// People's writes are refused when level 0 has too many files (Sizing). Room is left for one ordinary flush.
void Staging::wait_for_room_in_level_0(std::size_t added_files) const {
  if (!rocks_.compacts()) return;
  const Sizing& sizing = rocks_.sizing();
  const int files_max = std::max(sizing.level_0_behind_files - 2 - static_cast<int>(added_files),
                                 sizing.level_0_compact_files - 1);  // fewer are not compacted
  const auto until = std::chrono::steady_clock::now() + compaction_waited_for;
  while (rocks_.level_0_files(rocks_.state()) > files_max && std::chrono::steady_clock::now() < until)
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
}

absl::Status Staging::ingest_into_empty_range(StreamId id) {
  Stream& stream = streams_[id];
  if (auto status = end_table(stream); !status.ok() || stream.tables.empty()) return status;
  if (auto status = ingest_tables(stream.tables); !status.ok()) return status;
  drop(id);
  return absl::OkStatus();
}

// RocksDB takes a second link to each table, so that a replacement can be repeated from the first.
absl::Status Staging::ingest_tables(std::span<const std::string> names) {
  std::vector<std::string> links;
  for (const std::string& name : names) {
    const std::string& link = links.emplace_back(path_of(name) + ".link");
    std::error_code error;
    std::filesystem::remove(link, error);
    std::filesystem::create_hard_link(path_of(name), link, error);
    if (error) return io_error("cannot create the link", link, error.value());
  }
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.failed_move_fall_back_to_copy = false;
  options.write_global_seqno = false;
  // Hiding the tables from open snapshots takes a sequence number, and RocksDB would later rewrite them only to remove
  // it. The gate protects those readers instead.
  options.snapshot_consistency = false;
  return checked(rocks_.db().IngestExternalFile(rocks_.state(), links, options));
}

void Staging::drop(StreamId id) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  found->second.writing.reset();  // an unfinished file is of no use to anybody
  for (const std::string& name : found->second.tables) {
    std::error_code ignored;
    std::filesystem::remove(path_of(name), ignored);
  }
  streams_.erase(found);
}

}  // namespace chasqui::storage
