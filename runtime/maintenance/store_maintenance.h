// Runs the slow periodic jobs of one store on a background thread, and saves its node's clock record.
//
//   check  verifies the checksums of all files of the store, every scrub_interval_ms or on request, and repairs
//          those whose contents are still in memory
//   watch  looks every five seconds whether another program has deleted or truncated a WAL, and repairs that
//   purge  removes deleted content from logs and tables, every purge_interval_ms
//
// The file MAINTENANCE holds their dates and the clock record. Without it, they count from the store's creation. It
// also holds the progress of a running check or purge, which therefore continues after a restart. All methods belong to
// the reactor's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <string>

#include "core/node.h"
#include "proto/state.pb.h"
#include "runtime/base/io_throttle.h"
#include "runtime/base/worker.h"
#include "storage/maintenance.h"
#include "storage/node_store.h"

namespace chasqui {

[[nodiscard]] ClockRecord saved_clock(const storage::NodeStore& store);

struct AttachmentCheck {
  std::uint64_t bad_files = 0;
  bool is_complete = true;  // false if the object store could not be checked
};

class StoreMaintenance {
 public:
  struct Owner {
    std::function<void(Input)> input;  // for the node
    // Called on the background thread during a requested check.
    std::function<AttachmentCheck(IoThrottle&)> check_attachments;
    // Called before each check or purge. Returns false if a file outside the store would prevent a restart.
    std::function<bool()> check_identity_files;
  };
  // All references outlive it.
  StoreMaintenance(boost::asio::io_context& io, const Limits& limits, storage::NodeStore& store, const Node& node,
                   Owner owner);

  void start();  // after the node's first step
  void stop();   // cancels the running job, and saves the file
  void save();

  void check(bool is_requested);
  void logs_trimmed(const LogsTrimmed& trimmed);
  void compact_log();
  void end_quarantine(bool may_erase);

  [[nodiscard]] const state::Maintenance& record() const { return record_; }

 private:
  void start_due_job();
  void wait(Duration time);
  void watch_files(Duration delay);
  // Runs `job` on the background thread, and then `done` on the reactor's.
  void run(std::function<absl::Status()> job, std::function<void(const absl::Status&)> done);
  // Continues the interrupted job, or else begins one at `began_ms`. The result belongs to the background thread.
  [[nodiscard]] storage::Resumption resume(state::MaintenanceProgress& progress, std::int64_t ended_ms,
                                           std::int64_t began_ms);
  [[nodiscard]] absl::Status verify_files(const storage::Resumption& resumption);
  [[nodiscard]] std::string serialize();

  boost::asio::io_context& io_;
  const Limits& limits_;
  storage::NodeStore& store_;
  const Node& node_;
  Owner owner_;
  state::Maintenance record_;
  bool is_started_ = false;
  std::size_t jobs_ = 0;             // queued or running
  std::int64_t purge_began_ms_ = 0;  // 0: no purge is running
  MonoTime retry_at_;                // after a job has failed
  boost::asio::steady_timer timer_;
  boost::asio::steady_timer watch_timer_{io_};
  IoThrottle throttle_;
  Worker worker_{1, 8};
  Worker writer_{1, 8};
  Worker log_compactor_{1, 1};  // It frees disk space, so it must not wait for a purge.
};

}  // namespace chasqui
