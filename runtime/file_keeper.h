// What should be here is here, and what nobody wants goes: the files of a process are compared with what its nodes'
// stores say, when it starts and each hour, and read through within two weeks.
//
// A file that is missing, or found damaged, is looked for in the object store, if there is one, and wanted from the
// other replicas. One that no row names is removed after a day. On a thread of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/io.h"
#include "runtime/file_mover.h"
#include "runtime/file_rows.h"
#include "runtime/file_store.h"
#include "runtime/shared_placement.h"
#include "runtime/worker.h"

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
             const SharedPlacement& placement)
      : files_(files), rows_(rows), mover_(mover), nodes_(std::move(nodes)), placement_(placement) {}
  void stop() {
    is_stopping_ = true;
    worker_.stop();
  }

  // Begins a look in the background, unless one is under way. `hour`: since whenever; in each some files are read.
  void look(std::uint64_t hour);
  // Soon; any thread. `is_question`: has_all_files() is called if none is missing.
  void look_at(std::size_t node, ShardId shard, bool is_question = false);

 private:
  void look_at_owed();
  bool compare(std::size_t node, ShardId shard) const;  // true: none is missing
  void read_through(std::uint64_t hour) const;
  [[nodiscard]] absl::Status read_whole(const std::string& hash) const;

  FileStore& files_;
  const FileRows& rows_;
  FileMover* const mover_;
  const std::vector<Kept> nodes_;
  const SharedPlacement& placement_;
  std::mutex mutex_;
  std::map<std::pair<std::size_t, ShardId>, bool> owed_;  // to be looked at; true: it was asked
  std::atomic<bool> is_stopping_{false};
  Worker worker_{1, 1};
};

}  // namespace chasqui
