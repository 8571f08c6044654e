// Divides the verification of a backup among the nodes (docs/decisions/0074-divided-maintenance.md).
//
// A node's share is the shards that it leads, and the archive objects that it has written. It reports the result in
// `checks/BACKUP-NODE`. The coordinator's Verifier skips what a report calls intact, and reads everything else. So one
// node still gives the verdict and records damage, and a missing or wrong report only costs work.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/backup/settings.h"
#include "core/backup/verifier.h"

namespace chasqui::backup {

using ShareReports = std::map<std::uint64_t, format::ShareReport>;  // by node

// Leaves out the reports that are damaged, or that describe another backup with the same ID.
Job read_share_reports(Lane& lane, const Backup& backup, ShareReports& reports);
Job remove_older_share_reports(Lane& lane, std::uint64_t backup);

// Whether a finished check has covered the shard, with either result.
[[nodiscard]] bool is_reported(const ShareReports& reports, ShardId shard);
// What a verification may skip. Only the snapshots' rows count in reports that were finished before `since_ms`.
[[nodiscard]] Verifier::Skipped intact_shares(const ShareReports& reports, std::int64_t since_ms);

// Checks this node's share: the snapshots' rows once, and the rest in every Settings::verify_interval.
class ShareCheck {
 public:
  ShareCheck(const Settings& settings, Lane& lane) : settings_(settings), lane_(lane) {}

  // Does the work that is due. While it reads snapshots, it stores its progress and returns about once a minute.
  // `backup` is complete, and `shards` are all of its shards.
  Job run(const Backup& backup, Layout layout, const std::set<ShardId>& shards, const std::set<ShardId>& led);
  void check_invariants() const;

 private:
  Job read_snapshots(const Backup& backup, const std::set<ShardId>& led, bool& is_done);
  Job check_presence(Layout layout, const std::set<ShardId>& shards, const std::set<ShardId>& led);
  Job store();

  const Settings& settings_;
  Lane& lane_;
  format::ShareReport report_;
  bool is_stored_ = true;
  std::set<ShardId> faulty_snapshots_;
  std::set<std::string> intact_objects_;
  MonoTime check_at_;
};

}  // namespace chasqui::backup
