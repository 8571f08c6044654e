// Checks a complete backup and the archive behind it, and records the findings in the history.
//
// The destination can be away, pruned or repaired while it is read. A verdict therefore needs two consecutive passes
// that agree, with the history's marker present after each. A later pass surveys the history again, but does not read
// what was found intact. The only write is the last step, so a verification can be abandoned at any time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/backup/file_survey.h"

namespace chasqui::backup {

struct Findings {
  bool has_backup = false;
  std::vector<Fault> fatal;                          // each would stop a restore
  std::vector<Fault> copied;                         // archive objects whose entries have another copy
  std::vector<Fault> other;                          // objects that the recovery point does not need
  std::vector<std::pair<ShardId, IndexRange>> gaps;  // that the server has recorded
  std::uint64_t file_objects = 0;                    // of all attachments in the history
  bool has_faulty_object = false;                    // among the archive objects that were read
  format::Damage record;                             // what `catalog/damage` should contain
  absl::Status recorded;                             // whether it does
};

class Verifier {
 public:
  // What other nodes have found intact (shares.h). Whatever the record names is read nevertheless.
  struct Skipped {
    std::set<ShardId> snapshots;                    // their rows
    std::map<ShardId, std::uint64_t> file_objects;  // the attachments of these shards, which have so many objects
    std::set<std::uint64_t> writers;                // the bundles of these nodes
  };
  struct Options {
    HistoryAccess access;
    std::uint64_t backup = 0;
    // Without these, only the presence is checked. Whatever the record names is read in any case.
    bool reads_rows = true;
    bool reads_files = true;
    std::set<std::string> intact_objects = {};  // of an earlier verification; they are not read again
    Skipped skipped = {};
    std::optional<std::uint64_t> only_writer = {};  // If set, only that node's bundles are read.
  };
  Verifier(Lane& lane, Options options) : lane_(lane), options_(std::move(options)) {}

  // Call it once. An error means that there is no verdict: NotFound if the backup is incomplete or has been removed.
  Job run();
  // Instead of run(): one pass, which gives no verdict and writes nothing.
  Job inspect() { return run_pass(); }

  [[nodiscard]] const Findings& findings() const { return found_; }
  [[nodiscard]] const std::set<std::string>& lost_files() const {
    return lost_files_;
  }  // hashes that the server lacked
  [[nodiscard]] const std::set<std::string>& intact_objects() const { return intact_objects_; }  // of the archive
  // The number of the shard's attachment objects, or nullopt if its snapshot or one of its entries has a fault.
  [[nodiscard]] std::optional<std::uint64_t> intact_file_objects(ShardId shard) const;
  void check_invariants() const;

 private:
  using Parts = std::vector<std::pair<ShardId, Extent*>>;  // of one archive object

  [[nodiscard]] ShardSnapshot& snapshot(ShardId shard) { return inventory_.shards[shard.value()].snapshots.front(); }
  [[nodiscard]] std::uint64_t floor(ShardId shard) { return snapshot(shard).watermark.index; }
  Job run_pass();
  Job read_snapshots();
  [[nodiscard]] std::map<std::string, Parts> unread_objects(const std::set<std::string>& suspects);
  [[nodiscard]] bool is_skipped(const std::string& path) const;
  Job read_archive();
  Job read_files(const std::vector<FileRef>& files, std::uint64_t index_min, std::optional<Fault>& fault);
  void summarize(ShardId id);
  Job complete_record();
  [[nodiscard]] std::string verdict() const;  // equal for passes that agree
  Job store_record();

  Lane& lane_;
  const Options options_;
  Inventory inventory_;  // of the current pass
  Findings found_;       // in the current pass
  std::set<ShardId> intact_snapshots_;
  std::set<std::string> intact_objects_;
  std::set<std::string> lost_files_;
};

}  // namespace chasqui::backup
