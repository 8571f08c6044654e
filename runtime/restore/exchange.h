// The directory or bucket through which the processes of a parallel restore communicate (docs/internals/backup.md).
//
// A *run* is one attempt by one set of process starts. When any process is started again, the others' calls return
// Aborted, and they begin a new run. The first process ends the last run by publishing its result. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/process_numbers.h"
#include "proto/restore.pb.h"
#include "runtime/restore/job.h"
#include "runtime/restore/source.h"

namespace chasqui::restore {

class Exchange {
 public:
  // `request` describes everything on which the processes must agree.
  Exchange(Job& job, backup::Repository folder, ProcessId self, std::set<ProcessId> all, const std::string& request);

  [[nodiscard]] const backup::Repository& folder() const { return folder_; }
  [[nodiscard]] bool is_first() const { return self_ == *all_.begin(); }
  [[nodiscard]] std::uint64_t run() const { return run_; }

  // Announces this start. Unless it `resumes`, it refuses a folder in which this node has already finished a restore.
  [[nodiscard]] absl::Status enter(bool resumes, const Coverage& coverage);
  [[nodiscard]] absl::StatusOr<std::optional<exchange::Summary>> result() const;
  [[nodiscard]] absl::Status begin_run();  // waits until all processes have entered
  // What each process found in the backup when it was started.
  [[nodiscard]] absl::StatusOr<std::map<ProcessId, Coverage>> coverages() const;

  // Each process contributes a summary. The first one combines them, and all return the outcome.
  using Combine = std::function<absl::StatusOr<exchange::Summary>(const std::vector<exchange::Summary>&)>;
  [[nodiscard]] absl::StatusOr<exchange::Summary> agree(const exchange::Summary& own, const Combine& combine);
  // Likewise, and the outcome becomes result(). It returns Aborted if that appears while this process waits.
  [[nodiscard]] absl::Status publish(const exchange::Summary& own, const Combine& combine);

  // Errors are returned by the next end_round().
  void send(ProcessId to, const exchange::Update& update);
  // Waits until all processes have ended this round, and passes on their updates. `receive` may call send().
  [[nodiscard]] absl::Status end_round(const std::function<void(const exchange::Update&)>& receive);

  [[nodiscard]] absl::Status finish();  // waits until all processes have called it

 private:
  struct Outbox {
    std::string bytes;  // of an Updates message
    std::uint64_t parts = 0;
  };
  using Present = std::function<absl::StatusOr<std::set<ProcessId>>()>;

  // Returns the processes whose current start has the same request, and the run that they would form.
  [[nodiscard]] absl::StatusOr<std::set<ProcessId>> entered(std::uint64_t& run) const;
  [[nodiscard]] absl::StatusOr<std::set<ProcessId>> listed(const std::string& folder) const;
  [[nodiscard]] absl::Status check_run() const;
  [[nodiscard]] absl::Status wait_for(const char* step, const std::set<ProcessId>& wanted, const Present& present);
  [[nodiscard]] absl::Status wait_in_run(const char* step, const std::set<ProcessId>& wanted, const Present& present);
  [[nodiscard]] absl::StatusOr<exchange::Summary> gather(const char* step, const std::string& outcome_folder,
                                                         const exchange::Summary& own, const Combine& combine);
  [[nodiscard]] std::string inbox_of(ProcessId process, std::uint64_t round) const;
  [[nodiscard]] absl::Status flush(ProcessId to, Outbox& outbox, bool is_last) const;

  Job& job_;
  const backup::Repository folder_;
  const ProcessId self_;
  const std::set<ProcessId> all_;
  const std::string request_;  // its hash
  std::uint64_t run_ = 0;
  std::uint64_t round_ = 0;
  std::map<ProcessId, Outbox> outboxes_;
  absl::Status send_status_;
};

}  // namespace chasqui::restore
