// Finds the objects of moved attachments that no row needs any more. core/media/retention.h decides which may go.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/media/file_rows.h"
#include "runtime/media/object_files.h"

namespace chasqui {

// How one pass of a sweep lists a shard's objects.
struct SweepListing {
  // Calls `visit` with each name below `folder` that begins with `start`, without the folder, until it returns false.
  std::function<void(const std::string& folder, const std::string& start,
                     const std::function<bool(const std::string&)>& visit)>
      list;
  // The first digits of the hashes in this pass's share (core/media/shares.h), or one empty string for all.
  std::vector<std::string> starts;

  [[nodiscard]] bool is_whole() const { return starts.size() == 1 && starts.front().empty(); }
};

class ObjectSweep {
 public:
  // Both references must outlive it. An object stays for `kept` after it was first found unused.
  ObjectSweep(const ObjectFiles& objects, const FileRows& rows, Duration kept)
      : objects_(objects), rows_(rows), collector_(kept) {}

  // Returns the names of the objects that may be removed. `node` is a place in this process.
  [[nodiscard]] std::vector<std::string> pass(std::size_t node, ShardId shard, const SweepListing& listing);

 private:
  const ObjectFiles& objects_;
  const FileRows& rows_;
  media::ObjectCollector collector_;
  std::map<ShardId, std::set<media::ObjectCollector::Object>> waiting_;  // found in earlier shares
};

}  // namespace chasqui
