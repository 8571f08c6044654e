// How the nodes of a parallel restore or a recovery communicate through a directory or bucket
// (docs/internals/backup.md).
//
// Each start of a node's command writes an *entry*. A *run* is one attempt by one set of entries. A run ends when a
// node starts again or a result is published, and its waiting steps then return Aborted. No node takes part in the same
// run twice, so no object of a run ever changes.
//
// An exchange that fails or lacks this node's entry is retried for 30 s. The step then returns Unavailable.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/process_numbers.h"
#include "core/restore/operations.h"

namespace chasqui::restore::parallel {

struct Settings {
  ProcessId self;
  std::set<ProcessId> all;        // the lowest one coordinates
  std::vector<ProcessId> owners;  // by shard: the node that reconciles it
  std::string request;            // describes everything on which the nodes must agree
  std::string nonce;              // random bytes that identify this start
  std::string source;             // the backup's location, for errors
  Coverage coverage;              // of the survey at this start
  bool resumes = false;           // the data directory holds an unfinished attempt at this restore
  // The operator may repeat a recovery with fewer nodes. Entries with another request are then waited out, and the
  // result of any request counts.
  bool is_recovery = false;
  // A round of the reconciliation cannot be suspended. When its updates for one node reach `outbox_bytes_max`, they
  // are passed to `put_now`, which returns once it has performed the operation.
  std::size_t outbox_bytes_max = 0;
  std::function<absl::Status(const PutObjects&)> put_now;
};

// Turns a failure into Unavailable, after which the data directory keeps its progress for another start.
[[nodiscard]] absl::Status resumable(const absl::Status& status);

class Exchange {
 public:
  enum class Phase : std::uint8_t { Loaded, Uploaded };
  using Receive = std::function<void(const exchange::Update&)>;

  Exchange(const Settings& settings, Channel& channel);

  [[nodiscard]] bool is_coordinator() const { return settings_.self == coordinator(); }
  [[nodiscard]] std::string entry_path() const { return "entered/" + entry_; }
  [[nodiscard]] const std::optional<Summary>& published() const { return published_; }
  [[nodiscard]] std::uint64_t run() const { return run_; }
  [[nodiscard]] bool has_run_ended() const { return published_ || newest_run_ != run_; }
  // After begin_run(): what each node of the run found in the backup when it started.
  [[nodiscard]] const std::map<ProcessId, Coverage>& coverages() const { return entered_; }

  Step enter();
  // Fails if this node has already finished a restore here, unless it resumes that restore.
  Step refuse_repetition();
  Step begin_run();  // waits until all nodes have entered

  // Waits until all nodes have reached the phase. Only the coordinator gets `parts`.
  Step gather(Phase phase, const Summary& own, std::vector<Summary>& parts);
  // Waits until all nodes have reported the end of `step`, and returns all reports.
  Step share(const std::string& step, const exchange::Report& own, std::map<ProcessId, exchange::Report>& all);
  Step share_plan(Summary& plan);       // the coordinator writes it, and the others receive it
  Step publish(const Summary& result);  // the others wait until the run has ended

  void send(ProcessId to, const exchange::Update& update);  // the next end_round() returns its errors
  // Waits until all nodes have ended this round, and passes on their updates. `receive` may call send().
  Step end_round(const Receive& receive);

  Step finish();  // waits until all nodes have called it for the published result

  void check_invariants() const;

 private:
  struct Outbox {
    std::string bytes;  // of an Updates message
    std::uint64_t parts = 0;
  };
  // The backoff of a loop that waits for other nodes.
  struct Wait {
    const char* activity;
    MonoTime notice_at;
    Duration pause = milliseconds(20);
  };
  using Names = std::vector<std::string>;
  using Present = std::set<ProcessId> (*)(const Names&);

  [[nodiscard]] ProcessId coordinator() const { return *settings_.all.begin(); }
  [[nodiscard]] std::string inbox_of(ProcessId process) const;
  [[nodiscard]] Object take_part(ProcessId to, bool is_last);
  [[nodiscard]] absl::Status note_entries(const Names& names);

  // With `expected`, a listing that lacks this name counts as a failure.
  Step retry(const Operation& operation, const std::string* expected = nullptr);
  Step list(const std::string& folder, Names& names);
  Step put(const std::string& path, const google::protobuf::MessageLite& message);
  Step read(const std::string& path, google::protobuf::MessageLite& message);
  Step list_entries(Names& names);
  Step poll();  // updates entered_, newest_run_ and published_
  Step pause(Wait& wait, const std::set<ProcessId>& wanted, const std::set<ProcessId>& found);
  Step wait_in_run(const char* activity, const std::set<ProcessId>& wanted, const std::string& folder, Present present,
                   Names& names);

  const Settings& settings_;
  Channel& channel_;
  const std::string request_;  // its hash
  const std::string entry_;
  std::map<ProcessId, Coverage> entered_;  // the nodes that have exactly one entry, with this request
  std::set<ProcessId> dissenters_;         // those with another request
  std::uint64_t newest_run_ = 0;           // of the last listing in which all nodes had entered
  std::uint64_t run_ = 0;                  // in which this node takes part
  std::uint64_t round_ = 0;
  std::map<ProcessId, Outbox> outboxes_;
  absl::Status send_status_;
  std::optional<Summary> published_;  // never changes once it is set
};

}  // namespace chasqui::restore::parallel
