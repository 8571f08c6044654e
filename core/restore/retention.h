// Which backups may be pruned.
#pragma once

#include <cstdint>
#include <vector>

namespace chasqui::restore {

struct BackupInfo {
  std::uint64_t id = 0;  // counts up, so the order of backups does not depend on a clock
  std::int64_t started_ms = 0;
  bool is_complete = false;
  bool is_verified = false;
};

// `backups` is sorted by ID. Returns the ID below which all may be removed: that of the newest verified backup that
// starts before the retention period, so every moment of the period stays restorable. 0 if there is none.
[[nodiscard]] inline std::uint64_t oldest_needed(const std::vector<BackupInfo>& backups, std::int64_t now_ms,
                                                 std::int64_t keep_ms) {
  std::uint64_t oldest = 0;
  for (const BackupInfo& backup : backups) {
    if (backup.is_complete && backup.is_verified && backup.started_ms <= now_ms - keep_ms) oldest = backup.id;
  }
  return oldest;
}

}  // namespace chasqui::restore
