#include <gtest/gtest.h>

#include "core/restore/restore.h"
#include "core/restore/retention.h"

namespace chasqui::restore {
namespace {

TEST(Retention, the_whole_period_stays_restorable) {
  const std::vector<BackupInfo> backups{{1, 100, true, true}, {2, 200, true, true}, {3, 300, true, true}};
  EXPECT_EQ(oldest_needed(backups, 350, 100), 2U);
  EXPECT_EQ(oldest_needed(backups, 350, 300), 0U);
}

TEST(Retention, no_clock_removes_the_newest_verified_backup) {
  const std::vector<BackupInfo> backups{
      {1, 900, true, true}, {2, 200, true, true}, {3, 300, true, false}, {4, 5, false, false}};
  for (const std::int64_t now_ms : {0, 250, 1'000, 2'000'000'000}) EXPECT_LE(oldest_needed(backups, now_ms, 0), 2U);
}

TEST(Epoch, it_rises_with_any_clock) {
  EXPECT_EQ(next_epoch(HistoryEpoch(1), {7'000}), HistoryEpoch(7));
  EXPECT_EQ(next_epoch(HistoryEpoch(7), {-1}), HistoryEpoch(8));
  EXPECT_LT(next_epoch(HistoryEpoch(7), {INT64_MAX}), HistoryEpoch(UINT32_MAX));
}

}  // namespace
}  // namespace chasqui::restore
