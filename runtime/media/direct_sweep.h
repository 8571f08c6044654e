// Removes the abandoned uploads and the unreferenced objects of direct_objects.h. Used by one thread.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "core/media/retention.h"
#include "runtime/media/direct_objects.h"
#include "runtime/media/file_rows.h"

namespace chasqui {

class DirectSweep {
 public:
  // Calls `visit` with each name below a prefix, without that prefix, until it returns false.
  using List = std::function<void(const std::string& prefix, const std::function<bool(const std::string&)>& visit)>;

  // Both references must outlive it. An object stays for `kept` after it was first found unused.
  DirectSweep(const DirectObjects& direct, const FileRows& rows, Duration kept);

  // Returns the names of the objects that may be removed. `node` is a place in this process.
  [[nodiscard]] std::vector<std::string> pass(std::size_t node, ShardId shard, const List& list);

 private:
  const DirectObjects& direct_;
  const FileRows& rows_;
  const Duration staged_kept_;
  media::DirectCollector collector_;
  std::map<ShardId, std::map<std::string, MonoTime>> staged_since_;
};

}  // namespace chasqui
