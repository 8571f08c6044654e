// What should be here is here, and what nobody wants goes: the files of a process are compared with what its nodes'
// stores say, when it starts and each hour, and read through within six days. Of a large shard, each hour covers
// one share (core/media/shares.h), and the first bytes of the hashes that were missing before.
//
// A file that is missing, or found damaged, is looked for in the object store, if there is one, and wanted from the
// other replicas. core/media/retention.h decides which files are removed. On a thread of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/bounds.h"
#include "core/io.h"
#include "core/media/shares.h"
#include "runtime/base/io_throttle.h"
#include "runtime/base/shared_placement.h"
#include "runtime/base/worker.h"
#include "runtime/media/file_mover.h"
#include "runtime/media/file_rows.h"
#include "runtime/media/file_store.h"

namespace chasqui {

class FileKeeper {
 public:
  struct Kept {
    NodeId node;
    std::function<void(BlobWanted)> want;        // any thread
    std::function<void(ShardId)> has_all_files;  // likewise
  };
  // `placement` outlives it. `mover`: nullptr if there is no object store.
  FileKeeper(FileStore& files, const FileRows& rows, FileMover* mover, std::vector<Kept> nodes,
             const SharedPlacement& placement, const Limits& limits = {})
      : files_(files),
        rows_(rows),
        mover_(mover),
        nodes_(std::move(nodes)),
        placement_(placement),
        throttle_(limits.scrub_bytes_per_s) {}
  void stop() {
    is_stopping_ = true;
    throttle_.cancel();
    worker_.stop();
  }

  // Begins a look in the background, unless one is under way. `hour`: since whenever; in each some files are read.
  void look(std::uint64_t hour, const ErasurePermit& permit = {});
  // Likewise, but it only deletes unreferenced files.
  void begin_sweep(const ErasurePermit& permit) {
    (void)worker_.submit([this, permit] { sweep(permit); });
  }
  // Reads all files on the calling thread. Returns how many are damaged or missing; those are fetched again.
  [[nodiscard]] std::uint64_t check_all(IoThrottle& throttle) const;
  // The part of a look that requests the missing files. Returns their number. No look may run beside it.
  [[nodiscard]] std::uint64_t compare_due(std::uint64_t hour);
  [[nodiscard]] std::uint64_t missing() const { return missing_; }  // at the last look
  // Soon; any thread. `is_question`: has_all_files() is called if none is missing.
  void look_at(std::size_t node, ShardId shard, bool is_question = false);

 private:
  struct Missing {
    std::uint64_t count = 0;
    std::set<std::uint8_t> first_bytes;  // of their hashes

    void add(const std::string& hash) {
      ++count;
      first_bytes.insert(static_cast<std::uint8_t>(hash[0]));
    }
  };
  using Findings = std::map<std::pair<std::size_t, ShardId>, Missing>;  // by replica
  using Share = std::optional<std::vector<std::uint8_t>>;

  void look_at_owed();
  // Requests the missing files and returns them, or nullopt if the shard's references cannot be verified.
  // If `share` is given, it covers only the hashes of a large shard that have these first bytes.
  [[nodiscard]] std::optional<Missing> compare(std::size_t node, ShardId shard, const Share& share = {}) const;
  // Of a replica that is in `earlier`, it covers only the first bytes listed there.
  [[nodiscard]] Findings compare_replicas(const Findings& earlier) const;
  [[nodiscard]] static std::uint64_t count_missing(const Findings& findings);
  [[nodiscard]] std::uint64_t compare_all() const;
  void read_through(std::uint64_t hour);
  void sweep(const ErasurePermit& permit);

  FileStore& files_;
  const FileRows& rows_;
  FileMover* const mover_;
  const std::vector<Kept> nodes_;
  const SharedPlacement& placement_;
  std::mutex mutex_;
  std::map<std::pair<std::size_t, ShardId>, bool> owed_;  // to be looked at; true: it was asked
  std::atomic<bool> is_stopping_{false};
  std::atomic<std::uint64_t> missing_{0};
  std::optional<std::uint64_t> hour_read_;
  media::ShareTurns turns_;
  Findings last_findings_;
  media::FileSweep sweep_;
  IoThrottle throttle_;
  Worker worker_{1, 1};
};

}  // namespace chasqui
