// The I/O that the backup's state machines ask for, and the channel through which they ask.
//
// A state machine is a coroutine that awaits one Operation at a time on its Lane. The driver takes the operation,
// performs it for as long as that takes, and resumes the coroutine with the Result. Any operation may fail, and a write
// that has failed may still take effect. Paths are relative to the history that OpenHistory has selected.
#pragma once

#include <coroutine>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "core/api/task.h"
#include "core/backup/inventory.h"
#include "core/base/check.h"
#include "core/base/now.h"
#include "core/log_image.h"
#include "core/node_watch.h"

namespace chasqui::backup {

// Selects the history, and reads its marker: `layout`, NotFound or DataLoss. With NotFound, it also sets
// `has_epoch`, and lists all histories of the destination in `names`.
struct OpenHistory {
  std::string name;
};
struct PutHistoryMarker {
  Layout layout = Layout::Segments;
};
// Durably records on this node's own disk that the destination holds the history.
struct RememberHistory {};
// `heads`: the newest of each node in every history of the destination. It needs no selected history.
struct ReadAllHeads {};
// `names`: of the records in successors_folder() of the selected history, sorted.
struct ListSuccessors {};

struct ListObjects {  // `names`: sorted, relative to the folder, including those in subfolders
  std::string folder;
};
struct GetObjects {  // `contents`: one for each path, which is DataLoss if the object is missing or damaged
  std::vector<std::string> paths;
};
struct PutObject {
  std::string path;
  std::string content;
};
struct GetBundleTable {  // `table`, or DataLoss
  std::string path;
};
// Writes one object. `segments` has one element for each extent of the table that is not a gap. The result's `table`
// has their offsets and sizes. A table has either early extents or others.
struct PutBundle {
  std::string path;
  format::BundleTable table;
  std::vector<std::string> segments;
};
[[nodiscard]] inline auto& extents_to_store(format::BundleTable& table) {
  return table.early_extents().empty() ? *table.mutable_extents() : *table.mutable_early_extents();
}
struct GetSegment {  // `segment`: the entries from `stored_first` on, or DataLoss
  ShardId shard;
  Extent extent;
};

// Steps ConfirmLeadership at all core nodes, waits briefly for the confirmations, and returns `replicas`. The stores
// then contain the rows up to each applied index. It also returns `cells`: the founded ones, as read after that.
struct ConfirmReplicas {};
// `log_first` and `entries`: about `bytes_max` of the committed entries in the range, from the first that the log still
// has. `log_first` is above the range if it has none.
struct ReadLog {
  NodeId node;
  ShardId shard;
  IndexRange range;
  std::uint64_t bytes_max = 0;
};
// Uploads attachments, waits for a bounded time, and returns their `files` states. Pending uploads continue.
struct PutFiles {
  struct File {
    FileRef ref;
    bool gives_up = false;  // if this node does not have the file, it is recorded as lost and counts as stored
  };
  std::vector<File> files;
};
// Unreadable: the server's disk or object store has failed, as `file_error` describes.
enum class FileState : std::uint8_t { Stored, Pending, NotHere, Unreadable };

// Writes a replica's rows, the files that the destination lacks and those in `damaged_paths`, and finally the manifest.
// If it fails because an attachment is unreadable, it also sets `file_error`.
struct PutSnapshot {
  NodeId node;
  ShardId shard;
  std::uint64_t backup = 0;
  std::int64_t time_ms = 0;  // for the manifest
  std::vector<std::string> damaged_paths;
};

struct CheckHistory {};  // fails unless the destination shows the history's marker now
struct RemoveObject {
  std::string path;
};
struct ReadSnapshot {  // `files`: those that its rows reference
  std::uint64_t backup = 0;
  ShardId shard;
  bool checks_rows = false;  // otherwise only the rows of the files are read
};
struct ReadArchiveObject {  // `parts`: one for each extent, with the files of its entries. `fault` is that of the
                            // table.
  std::string path;
  std::vector<GetSegment> extents;
};
struct ReadFile {  // checks the hash, or sets `is_lost` if the backup records that the server did not have the file
  FileRef file;
};
// Reads and checks objects, possibly in parallel. `readings` has one element for each, and damage is not a failure.
struct ReadObjects {
  using Read = std::variant<ListObjects, ReadSnapshot, ReadArchiveObject, ReadFile>;
  std::vector<Read> reads;
};
struct Reading {
  std::optional<Fault> fault;
  std::vector<std::string> names;
  std::vector<FileRef> files;
  std::vector<Reading> parts;
  bool is_lost = false;
};

struct PruneBackups {  // removes the backups below `oldest`, and what only they need
  std::uint64_t oldest = 0;
  std::uint64_t verified = 0;  // the backup whose verification has led to this
};

using Operation = std::variant<OpenHistory, PutHistoryMarker, RememberHistory, ListObjects, GetObjects, PutObject,
                               GetBundleTable, PutBundle, GetSegment, ConfirmReplicas, ReadLog, PutFiles, PutSnapshot,
                               CheckHistory, RemoveObject, ReadObjects, PruneBackups, ReadAllHeads, ListSuccessors>;

// Each operation names the members that it sets.
struct Result {
  absl::Status status;
  Layout layout = Layout::Segments;
  bool has_epoch = false;  // a restore from this destination has begun the history
  std::vector<std::string> names = {};
  std::vector<absl::StatusOr<std::string>> contents = {};
  format::BundleTable table = {};
  format::Segment segment = {};
  std::vector<ReplicaPosition> replicas = {};
  std::vector<state::Cell> cells = {};
  std::uint64_t log_first = 0;
  std::vector<LogEntry> entries = {};
  std::vector<FileState> files = {};
  std::string file_error = {};
  std::vector<Reading> readings = {};
  std::vector<format::StreamHead> heads = {};
};

using Job = api::Task<absl::Status>;

// Runs one job at a time.
class Lane {
 public:
  Lane() = default;
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;

  // For the driver. After start() and resume(), the lane either has an operation or has finished.
  void start(Now now, Job job) {
    CHASQUI_ASSERT(!is_running(), "a lane runs one job at a time");
    now_ = now;
    job_ = std::move(job);
    job_.frame().resume();
  }
  [[nodiscard]] bool is_running() const { return static_cast<bool>(waiting_); }
  [[nodiscard]] std::optional<Operation> take_operation() { return std::exchange(operation_, std::nullopt); }
  void resume(Now now, Result result) {
    CHASQUI_ASSERT(is_running() && !operation_, "a result belongs to an operation that was taken");
    now_ = now;
    result_ = std::move(result);
    std::exchange(waiting_, nullptr).resume();
  }
  [[nodiscard]] absl::Status take_outcome() {
    CHASQUI_ASSERT(!is_running() && job_.frame().done(), "only a finished job has an outcome");
    return job_.await_resume();
  }

  // For the job: `Result result = co_await lane.perform(named_operation);`, with the precautions of task.h.
  struct Awaiter : std::suspend_always {
    explicit Awaiter(Lane& of) : lane(of) {}
    void await_suspend(std::coroutine_handle<> job) const { lane.waiting_ = job; }
    [[nodiscard]] Result await_resume() const { return std::move(lane.result_); }
    Lane& lane;
  };
  // It moves from `operation`.
  template <class Kind>
  [[nodiscard]] Awaiter perform(Kind& operation) {
    CHASQUI_ASSERT(!operation_ && !is_running(), "a job awaits one operation at a time");
    operation_.emplace(std::move(operation));
    return Awaiter(*this);
  }
  [[nodiscard]] Awaiter list(const std::string& folder) {
    ListObjects operation{folder};
    return perform(operation);
  }
  [[nodiscard]] Awaiter get(const std::vector<std::string>& paths) {
    GetObjects operation{paths};
    return perform(operation);
  }
  [[nodiscard]] Awaiter put(const std::string& path, const std::string& content) {
    PutObject operation{path, content};
    return perform(operation);
  }
  [[nodiscard]] Now now() const { return now_; }  // when the last operation ended

 private:
  Now now_;
  std::coroutine_handle<> waiting_;
  std::optional<Operation> operation_;
  Result result_;
  Job job_;
};

}  // namespace chasqui::backup

// Awaits a Job, and ends the calling one if it has failed.
#define CHASQUI_AWAIT_JOB(job)                  \
  do {                                          \
    absl::Status job_status = co_await (job);   \
    if (!job_status.ok()) co_return job_status; \
  } while (false)

// Declares `name` as the Result of an operation, and ends the job if the operation has failed.
#define CHASQUI_AWAIT(name, awaiter)                                                            \
  ::chasqui::backup::Result name = co_await (awaiter); /* NOLINT(bugprone-macro-parentheses) */ \
  if (!name.status.ok()) co_return name.status         // NOLINT(bugprone-macro-parentheses)
