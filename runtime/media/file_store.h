// The files of a process, whichever of its nodes they are for.
#pragma once

#include <memory>
#include <string>

#include "runtime/base/dependency_health.h"
#include "runtime/media/direct_objects.h"
#include "runtime/media/object_files.h"
#include "storage/blob_files.h"
#include "storage/uploads.h"

namespace chasqui {

struct FileStore {
  std::unique_ptr<storage::BlobFiles> blobs;
  std::unique_ptr<storage::Uploads> uploads;
  std::string pulled;                     // folder of what comes from other nodes
  std::unique_ptr<ObjectFiles> objects;   // what has moved; nullptr: there is no object store
  std::unique_ptr<DirectObjects> direct;  // null if `objects` is
  DependencyHealth* health = nullptr;     // null if failed writes are not reported

  // Here or, if it has moved, in the object store. nullptr: neither.
  [[nodiscard]] std::shared_ptr<const storage::BlobReader> read(const std::string& hash) const;
  // Whether bytes of this file have recently come from another node or the object store. It reads the disk.
  [[nodiscard]] bool is_arriving(const std::string& hash) const;
  // Such a file is given to nobody, and wanted from other nodes again.
  void discard_damaged(const std::string& hash) const;
  // Takes the outcome of a write to these folders, and reports it if the folders are at fault. Returns `outcome.ok()`.
  bool check_write(const absl::Status& outcome) const;
};

}  // namespace chasqui
