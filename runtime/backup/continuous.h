// Drives the Archiver of a process (core/backup/archiver.h), and reports its state.
//
// The archiver runs on a thread of its own, and so does each of its lanes, so a slow or unreachable destination never
// delays chat. All functions may be called from any thread, and only finish() blocks.
#pragma once

#include <boost/json/object.hpp>
#include <condition_variable>
#include <mutex>
#include <optional>

#include "core/backup/archiver.h"
#include "core/backup/round_pace.h"
#include "runtime/backup/server_operations.h"

namespace chasqui::backup {

class ContinuousBackup {
 public:
  ContinuousBackup(const Config& config, Repository root, std::uint64_t process, Server server,
                   const format::Binding& binding);
  ~ContinuousBackup();  // cancels all work
  ContinuousBackup(const ContinuousBackup&) = delete;
  ContinuousBackup& operator=(const ContinuousBackup&) = delete;

  void request_round(RoundRequest request);
  void check_data(RoundRequest request);
  [[nodiscard]] std::optional<format::Hold> hold() const;
  // Call it at intervals of between_checks(), always on the same thread.
  [[nodiscard]] bool wants_extra_round();
  [[nodiscard]] Duration between_checks() const { return pace_.between_checks(); }
  // After the core nodes have stopped: archives what they have applied, and waits up to 2 s for that.
  void finish(RoundRequest request);

  // Whether the destination must already hold this server's history.
  [[nodiscard]] bool expects_history() const { return operations_.expects_history(); }
  [[nodiscard]] OtherBackups other_backups() const;
  [[nodiscard]] boost::json::object describe() const;  // the recovery point, for `cluster status`
  void add_stats(boost::json::object& stats) const;

 private:
  // On the archiver's thread.
  void take_request();
  void follow_archiver();
  void log_report(const Report& report);

  [[nodiscard]] Report report() const;
  [[nodiscard]] std::int64_t age_ms(const Report& report) const;

  const Config config_;
  const Server server_;
  const MonoTime started_;
  ServerOperations operations_;
  RoundPace pace_;

  // The archiver's thread.
  Archiver archiver_;
  std::optional<ArchiveProgress> progress_;  // as the core nodes know it
  std::map<ShardId, RaftIndex> floors_;      // as the logs know them
  std::uint64_t version_ = 0;                // of the archiver, when both were last updated
  std::uint64_t logged_failures_ = 0;
  std::uint64_t logged_gaps_ = 0;
  MonoTime next_failure_warning_;
  MonoTime next_holdback_warning_ = MonoTime::never();  // never: nothing holds the recovery point back
  bool has_warned_ = false;

  mutable std::mutex mutex_;  // for the members below
  std::condition_variable idle_;
  std::optional<RoundRequest> request_;
  bool is_check_queued_ = false;
  bool is_archiving_ = false;
  Report report_;

  Worker archive_lane_{1, 1};
  Worker snapshot_lane_{1, 2};
  Worker archiver_thread_{1, 5};  // one request, one check and one result of each lane can wait
};

}  // namespace chasqui::backup
