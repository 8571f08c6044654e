// Removes the abandoned uploads and the unreferenced objects of direct_objects.h. Used by one thread.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "core/media/retention.h"
#include "runtime/media/direct_objects.h"
#include "runtime/media/file_rows.h"
#include "runtime/media/object_sweep.h"

namespace chasqui {

class DirectSweep {
 public:
  // Both references must outlive it. An object stays for `kept` after it was first found unused.
  DirectSweep(const DirectObjects& direct, const FileRows& rows, Duration kept);

  // Returns the names of the objects that may be removed. `node` is a place in this process.
  [[nodiscard]] std::vector<std::string> pass(std::size_t node, ShardId shard, const SweepListing& listing);

 private:
  const DirectObjects& direct_;
  const FileRows& rows_;
  const Duration staged_kept_;
  media::DirectCollector collector_;
  std::map<ShardId, std::map<std::string, MonoTime>> staged_since_;
  std::map<ShardId, std::set<media::DirectCollector::Object>> waiting_;  // found in earlier shares
};

}  // namespace chasqui
