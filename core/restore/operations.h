// The I/O that a node of a parallel restore or a recovery asks for, and the channel through which it asks.
//
// Paths are relative to the exchange. Any operation may fail, and a write that has failed may still take effect. An
// exchange that is not mounted looks empty, and loses what is written to it. A write with `required` must therefore
// fail unless that object exists.
#pragma once

#include <coroutine>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "core/api/task.h"
#include "core/restore/coverage.h"
#include "core/restore/restore.h"
#include "proto/restore.pb.h"

namespace chasqui::restore::parallel {

using exchange::Summary;

struct Object {
  std::string path;
  std::string content;
};

struct ListObjects {  // `names`: sorted, and relative to the folder
  std::string folder;
};
struct GetObject {  // `content`, or DataLoss if the object is missing or damaged
  std::string path;
};
struct PutObjects {                 // in any order
  std::span<const Object> objects;  // valid until the operation has finished
  std::string required;
};
struct RemoveObject {
  std::string path;
};
struct Pause {
  Duration duration;
};
struct ShowNotice {
  std::string text;
};

struct SurveyBackup {};  // `coverage`; later loads use this survey
// Replaces the work stores with this node's shards from the backup, and copies their attachments. Returns `summary`,
// and `state`, which stays valid until the next LoadShards or WriteStores.
struct LoadShards {};
struct ClaimHistory {  // `epoch`: an unused one above `highest`. `identity`: 16 random bytes
  HistoryEpoch highest;
};
struct PreparePlan {  // `plan`, for the loaded shards
  Summary agreed;
};
struct UploadShards {  // writes the reconciled shards to the exchange, under `agreed.run()`
  Summary agreed;
  std::string required;
};
struct WriteStores {  // durably fills the data directory with the shards of `published.run()`
  Summary published;
};

using Operation = std::variant<ListObjects, GetObject, PutObjects, RemoveObject, Pause, ShowNotice, SurveyBackup,
                               LoadShards, ClaimHistory, PreparePlan, UploadShards, WriteStores>;

// Each operation names the members that it sets.
struct Result {
  absl::Status status;
  std::vector<std::string> names;
  std::string content;
  Coverage coverage;
  Summary summary;
  const State* state = nullptr;
  HistoryEpoch epoch;
  std::string identity;
  Plan plan;
};

using Step = api::Task<absl::Status>;

// Holds the one operation for which a coroutine waits.
class Channel {
 public:
  explicit Channel(MonoTime now) : now_(now) {}

  [[nodiscard]] const Operation* operation() const { return operation_; }
  void resume(MonoTime now, Result result) {
    CHASQUI_ASSERT(operation_ != nullptr, "a result belongs to an operation");
    now_ = now;
    result_ = std::move(result);
    operation_ = nullptr;
    std::exchange(waiting_, nullptr).resume();
  }

  struct Awaiter : std::suspend_always {
    explicit Awaiter(Channel& of) : channel(of) {}
    void await_suspend(std::coroutine_handle<> step) const { channel.waiting_ = step; }
    [[nodiscard]] absl::Status await_resume() const { return channel.result_.status; }
    Channel& channel;
  };
  // `operation` must be a named variable (task.h).
  [[nodiscard]] Awaiter perform(const Operation& operation) {
    CHASQUI_ASSERT(operation_ == nullptr, "a node awaits one operation at a time");
    operation_ = &operation;
    return Awaiter(*this);
  }
  Awaiter perform(Operation&&) = delete;

  // These two describe the last operation.
  [[nodiscard]] Result& result() { return result_; }
  [[nodiscard]] MonoTime now() const { return now_; }

 private:
  MonoTime now_;
  const Operation* operation_ = nullptr;
  std::coroutine_handle<> waiting_;
  Result result_;
};

}  // namespace chasqui::restore::parallel

// Awaits a Step or an operation, and ends the calling Step if it has failed.
#define CHASQUI_AWAIT_STEP(step)                  \
  do {                                            \
    absl::Status step_status = co_await (step);   \
    if (!step_status.ok()) co_return step_status; \
  } while (false)
