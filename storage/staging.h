// Stages another replica's rows in table files beside the store, and then replaces a key range with them.
//
//   <store>/staging/<stream>-<n>.sst   the staged rows
//   <store>/staging/INTENT             a state.StagedReplacement, while a range is being replaced
//
// A replacement empties the range first (range_removal.h), so that the tables land on the last level without being
// rewritten. That takes several steps, which the intent makes atomic: a crash before it is written leaves the old rows,
// and open() repeats all steps after a later one. Readers are kept out meanwhile (replacement_gate.h).
//
// Use it from one thread at a time. Failures are those of the store (failure.h).
#pragma once

#include <rocksdb/sst_file_writer.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/store.h"
#include "proto/state.pb.h"
#include "storage/rocks_db.h"

namespace chasqui::storage {

inline constexpr char staging_intent_file[] = "INTENT";

class Staging {
 public:
  // Durably records whether an intent may exist, so that versions that would ignore it refuse the store.
  using MarkInstalling = std::function<absl::Status(bool)>;

  // Finishes an interrupted replacement, and then empties or creates `directory`. `rocks` outlives the result.
  static absl::StatusOr<std::unique_ptr<Staging>> open(RocksDb& rocks, std::string directory,
                                                       MarkInstalling mark_installing);

  // Another instance in a subdirectory, for ingest_into_empty_range() on another thread.
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Staging>> fork(const std::string& name) const {
    return open(rocks_, directory_ + "/" + name, nullptr);
  }

  // Keys ascend over all calls for one stream.
  absl::Status add(StreamId stream, std::span<const Row> rows);
  // Durably replaces all rows of the range with those that were added, and with `local`, which ascends too and shares
  // no key with them. It waits for all snapshots from RocksStore::snapshot(), so the calling thread must hold none.
  absl::Status ingest(StreamId stream, const std::string& begin, const std::string& end, std::span<const Row> local);
  // Cheaper than ingest(), for a range that has never had a row.
  absl::Status ingest_into_empty_range(StreamId stream);
  void drop(StreamId stream);  // if it is there

 private:
  struct Stream {
    std::vector<std::string> tables;                  // their file names
    std::unique_ptr<rocksdb::SstFileWriter> writing;  // the last of them, unless it is finished
  };

  Staging(RocksDb& rocks, std::string directory, MarkInstalling mark_installing)
      : rocks_(rocks), directory_(std::move(directory)), mark_installing_(std::move(mark_installing)) {}
  [[nodiscard]] std::string path_of(const std::string& name) const { return directory_ + "/" + name; }
  absl::Status begin_table(StreamId id, Stream& stream);
  absl::Status end_table(Stream& stream);
  [[nodiscard]] absl::Status verify_table(const std::string& name) const;
  absl::Status finish_interrupted_replacement();
  absl::Status replace(const state::StagedReplacement& intent);
  absl::Status ingest_tables(std::span<const std::string> names);
  void wait_for_room_in_level_0(std::size_t added_files) const;

  RocksDb& rocks_;
  const std::string directory_;
  const MarkInstalling mark_installing_;
  std::map<StreamId, Stream> streams_;
};

}  // namespace chasqui::storage
