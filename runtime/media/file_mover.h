// Files that have been here for a while move to the object store, and objects that no conversation has any more go.
//
// An object is named [PREFIX/]CLUSTER/SHARD/HASH/INDEX, INDEX being the log entry that made its row: a name is never
// used for anything else, so any replica that is past that entry and has no such row knows for itself that nobody will
// need the object, however far behind the others are (docs/decisions/0023). It holds the file, and behind that its
// sums.
//
// A process that has verified an object asks the shard to record that in the row (docs/decisions/0073). It deletes its
// own copy once all its rows of the file say so, and it has seen their objects too. For a few minutes, a marker file
// then names the objects, in case another conversation was just getting the file. Below feature level 18, rows record
// nothing, and the marker stays.
//
// The replicas take turns to upload and to look for unused objects, only to save requests. It has a thread of its own.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/io.h"
#include "core/media/shares.h"
#include "runtime/base/shared_placement.h"
#include "runtime/media/direct_sweep.h"
#include "runtime/media/file_rows.h"
#include "runtime/media/file_store.h"
#include "runtime/media/object_files.h"

namespace chasqui {

class FileMover {
 public:
  struct Options {
    std::vector<NodeId> nodes;                   // of this process
    const SharedPlacement* placement = nullptr;  // outlives it; none: the node stands alone
    std::uint64_t keep_local_h = 24;             // that a file stays here after it has come, or was wanted here
    std::uint64_t keep_objects_h = 24;           // that an object stays after its row has gone
    Duration marker_kept = seconds(600);
    std::function<void(std::size_t node, BlobsMoved)> record = {};  // gives the input to the node in that place
  };
  // Both outlive it; `files` has an object store.
  FileMover(const FileStore& files, const FileRows& rows, Options options);
  ~FileMover() { stop(); }
  FileMover(const FileMover&) = delete;
  FileMover& operator=(const FileMover&) = delete;

  void start();
  void stop();
  void look();  // once: what start() does again and again

  // A file that is missing here is in the object store, and from now on known to be. NotFound: it is not. Any other
  // error: nobody knows. Any thread.
  [[nodiscard]] absl::Status learn(const std::string& hash);
  // Whether the record of a moved file lists the object of this row. If it lists only the objects of other rows, the
  // file becomes unreadable when those rows are deleted. Any thread.
  [[nodiscard]] bool has_own_object(const FileRow& row) const;
  // Begins to fetch a file from the object of another row, so that its other rows can get objects of their own.
  // Returns false if no such object is known. Any thread.
  bool bring_back(const std::string& hash) const;

 private:
  struct Source;

  [[nodiscard]] bool goes_on() const { return !is_stopping_ && !is_away_; }
  [[nodiscard]] std::string name_of(const FileRow& row) const;
  // Of all these rows; none if one cannot have an object.
  [[nodiscard]] std::vector<std::string> names_of(const std::vector<FileRow>& rows) const;
  [[nodiscard]] std::vector<NodeId> replicas_of(ShardId shard) const;
  [[nodiscard]] std::size_t place_of(std::size_t node, ShardId shard) const;  // among them

  void move(const std::string& hash);
  [[nodiscard]] bool are_recordable(const std::vector<FileRow>& rows) const;
  void record(const FileRow& row);
  void send_records(std::size_t blobs_min);
  void remove_markers();
  [[nodiscard]] absl::Status settle(const std::string& name, bool may_put, const std::string& hash,
                                    std::unique_ptr<Source>& source);
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Source>> open(const std::string& hash) const;
  [[nodiscard]] absl::Status compare(const std::string& name, const ObjectSeen& seen, const Source& source) const;
  void look_again();
  void collect();
  void collect(std::size_t node, ShardId shard, std::vector<std::string> starts);
  void list(const std::string& folder, const std::string& start, const std::function<bool(const std::string&)>& visit);
  void tell(const absl::Status& failure);

  const FileStore& files_;
  ObjectFiles& objects_;
  const FileRows& rows_;
  const Options options_;
  bool is_away_ = false;           // what is left of this look is for the next one
  bool has_failed_ = false;        // in this look
  bool awaits_permit_ = false;     // so the next look follows soon
  std::string told_;               // the failure that was logged last; empty: all is well
  std::uint64_t files_moved_ = 0;  // in this look
  std::uint64_t bytes_moved_ = 0;
  MonoTime looked_again_at_;  // last
  MonoTime collected_at_;     // likewise
  std::uint64_t turn_ = 0;    // of looks for objects that can go
  media::ShareTurns shares_;
  std::map<std::pair<std::size_t, ShardId>, BlobsMoved> records_;  // not sent yet, by node
  bool has_recorded_ = false;                                      // in this look, so the next one follows soon
  ObjectSweep sweep_;
  std::optional<DirectSweep> direct_sweep_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::atomic<bool> is_stopping_{false};
  std::thread thread_;
};

}  // namespace chasqui
