// Decides how long the log on disk keeps applied entries for replicas that still lack them (consensus.md, Catching up).
//
// Each compaction adds one segment, and segments are dropped whole, oldest first. Memory therefore does not grow with
// the retained log, and a restart need not read it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/log_image.h"
#include "core/replica/log_tail.h"

namespace chasqui::replica {

// For how long entries are retained after their compaction.
struct RetentionPolicy {
  Duration absent_max{};       // for any replica
  Duration catching_up_max{};  // for one that responds to this leader, even while it copies the shard or its log
};

class LogRetention {
 public:
  static constexpr std::size_t segments_max = 64;
  static constexpr std::uint64_t entry_overhead_bytes = 32;  // of its row on disk

  struct Need {
    RaftIndex after;  // A replica lacks the later entries.
    bool is_catching_up = false;
  };

  // Removes the entries that are only retained from `image`, and returns what is known about them.
  [[nodiscard]] static RetainedLog split_off(ReplicaImage& image);

  void reset(RetainedLog log);
  // Adds the entries up to `last`, which a synced snapshot covers and `tail` still has.
  void extend(const LogTail& tail, RaftIndex last, WallTime now);
  // Drops the oldest segments unless the policy keeps them. A need that can no longer be met keeps nothing.
  void release(WallTime now, const RetentionPolicy& policy, std::span<const Need> needs);
  // Returns the new contents of the log's row, if they have changed since the last call.
  [[nodiscard]] std::shared_ptr<const RetainedLog> take_change();

  // The leader has announced the lowest need. Followers retain the log too, because one of them may lead next.
  void hear_floor(RaftIndex floor);
  // The announced need, as far as this replica could meet it at the time. Everything is needed until the first one.
  [[nodiscard]] RaftIndex floor() const { return floor_; }

  [[nodiscard]] const RetainedLog& log() const { return log_; }
  [[nodiscard]] RaftIndex base() const { return log_.base; }
  [[nodiscard]] std::uint64_t bytes() const;
  void check_invariants(const LogTail& tail, RaftIndex snapshot_index) const;

 private:
  void merge_closest_segments();

  RetainedLog log_;
  bool has_changed_ = false;
  std::optional<RaftIndex> announced_;
  RaftIndex floor_;
};

}  // namespace chasqui::replica
