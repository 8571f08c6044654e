#include "storage/staging.h"

#include <rocksdb/write_batch.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "storage/durable_file.h"

namespace chasqui::storage {
namespace {

constexpr std::uint64_t file_bytes_max = 64 << 20;
constexpr auto compaction_waited_for = std::chrono::seconds(20);  // a busy store may never be without one

absl::Status checked(const rocksdb::Status& status) {
  return status.ok() ? absl::OkStatus() : from_rocksdb("cannot install a snapshot from another replica", status);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Staging>> Staging::open(RocksDb& rocks, std::string directory) {
  std::error_code error;
  std::filesystem::remove_all(directory, error);
  if (error) return io_error("cannot empty", directory, error.value());
  if (auto status = make_directory(directory); !status.ok()) return status;
  return std::unique_ptr<Staging>(new Staging(rocks, std::move(directory)));
}

absl::Status Staging::begin_file(StreamId id, Stream& stream) {
  stream.files.push_back(absl::StrCat(directory_, "/", id.value(), "-", stream.made++, ".sst"));
  stream.writing = std::make_unique<rocksdb::SstFileWriter>(rocksdb::EnvOptions(),
                                                            rocks_.db().GetOptions(rocks_.state()), rocks_.state());
  return checked(stream.writing->Open(stream.files.back()));
}

absl::Status Staging::end_file(Stream& stream) {
  if (stream.writing == nullptr) return absl::OkStatus();
  const rocksdb::Status status = stream.writing->Finish();
  stream.writing.reset();
  return checked(status);
}

absl::Status Staging::add(StreamId id, std::span<const Row> rows) {
  Stream& stream = streams_[id];
  for (const Row& row : rows) {
    if (stream.writing == nullptr) {
      if (auto status = begin_file(id, stream); !status.ok()) return status;
    }
    if (auto status = checked(stream.writing->Put(slice(row.key), slice(row.value))); !status.ok()) return status;
  }
  const bool full = stream.writing != nullptr && stream.writing->FileSize() >= file_bytes_max;
  return full ? end_file(stream) : absl::OkStatus();
}

// People's writes are refused when level 0 has too many files (Sizing). Room is left for one ordinary flush.
void Staging::wait_for_room_in_level_0(std::size_t added_files) const {
  const Sizing& sizing = rocks_.sizing();
  const int files_max = std::max(sizing.level_0_behind_files - 2 - static_cast<int>(added_files),
                                 sizing.level_0_compact_files - 1);  // fewer are not compacted
  const auto until = std::chrono::steady_clock::now() + compaction_waited_for;
  std::string files;
  while (rocks_.db().GetProperty(rocks_.state(), rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &files) &&
         std::stoi(files) > files_max && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

bool Staging::has_in_memory(const std::string& begin, const std::string& end) const {
  const rocksdb::Slice upper = slice(end);
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  options.iterate_upper_bound = &upper;
  const std::unique_ptr<rocksdb::Iterator> at(rocks_.db().NewIterator(options, rocks_.state()));
  at->Seek(slice(begin));
  return at->Valid() || !at->status().ok();
}

absl::Status Staging::erase(const std::string& begin, const std::string& end, std::span<const Row> local) {
  rocksdb::WriteBatch batch;
  rocksdb::Status status = batch.DeleteRange(rocks_.state(), slice(begin), slice(end));
  for (const Row& row : local) {
    if (status.ok()) status = batch.Put(rocks_.state(), slice(row.key), slice(row.value));
  }
  CHASQUI_ASSERT(status.ok(), "a batch in memory takes every row");
  wait_for_room_in_level_0(1);
  rocksdb::WriteOptions options;
  options.disableWAL = true;  // as all writes of the state
  status = rocks_.db().Write(options, &batch);
  return checked(status.ok() ? rocks_.db().Flush(rocksdb::FlushOptions(), rocks_.state()) : status);
}

absl::Status Staging::ingest(StreamId id, const std::string& begin, const std::string& end,
                             std::span<const Row> local) {
  if (!streams_.contains(id)) return erase(begin, end, local);
  Stream& stream = streams_[id];
  if (auto status = end_file(stream); !status.ok()) return status;
  const std::vector<std::string> rows = std::move(stream.files);
  stream.files.clear();
  if (auto status = begin_file(id, stream); !status.ok()) return status;
  if (auto status = checked(stream.writing->DeleteRange(slice(begin), slice(end))); !status.ok()) return status;
  if (auto status = end_file(stream); !status.ok()) return status;
  std::vector<std::string> files = stream.files;
  files.insert(files.end(), rows.begin(), rows.end());
  stream.files.insert(stream.files.end(), rows.begin(), rows.end());
  if (!local.empty()) {
    if (auto status = begin_file(id, stream); !status.ok()) return status;
    files.push_back(stream.files.back());
    if (auto status = add(id, local); !status.ok()) return status;
    if (auto status = end_file(stream); !status.ok()) return status;
  }
  // What is in memory of the range would be flushed during the ingestion, and every write would wait for it. No flush
  // without need: its file has rows of all shards, and the next compaction writes all of level 1 again.
  const bool flushes = has_in_memory(begin, end);
  wait_for_room_in_level_0(files.size() + (flushes ? 1 : 0));
  rocksdb::Status status = flushes ? rocks_.db().Flush(rocksdb::FlushOptions(), rocks_.state()) : rocksdb::Status();
  if (!status.ok()) return checked(status);
  return ingest_files(id, files);
}

absl::Status Staging::ingest_into_empty_range(StreamId id) {
  Stream& stream = streams_[id];
  if (auto status = end_file(stream); !status.ok() || stream.files.empty()) return status;
  return ingest_files(id, stream.files);
}

absl::Status Staging::ingest_files(StreamId id, const std::vector<std::string>& files) {
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.failed_move_fall_back_to_copy = false;
  options.verify_checksums_before_ingest = true;
  options.write_global_seqno = false;
  const rocksdb::Status status = rocks_.db().IngestExternalFile(rocks_.state(), files, options);
  if (!status.ok()) return checked(status);
  drop(id);
  return absl::OkStatus();
}

void Staging::drop(StreamId id) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  found->second.writing.reset();  // an unfinished file is of no use to anybody
  for (const std::string& file : found->second.files) {
    std::error_code ignored;
    std::filesystem::remove(file, ignored);
  }
  streams_.erase(found);
}

}  // namespace chasqui::storage
