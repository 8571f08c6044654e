// What a destination really holds, and what can be restored from it (docs/internals/backup.md). This reads every object
// directly, and uses no index, no cache and no survey of core/backup/.
#pragma once

#include "sim/spec/backup/cluster.h"

namespace chasqui::sim::spec::archive {

struct StoredBackup {
  std::int64_t started_ms = 0;
  int cells = 1;
  bool is_complete = false;
  bool is_verified = false;
};

struct StoredSnapshot {
  std::uint64_t backup = 0;
  std::uint64_t index = 0;
  std::int64_t from_ms = 0;   // the earliest time that it restores
  std::int64_t until_ms = 0;  // and the latest one without the archive
  bool is_intact = false;
};

struct StoredRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  std::int64_t time_ms = 0;
  std::string path;
  bool is_gap = false;
};

struct StoredShard {
  std::vector<StoredSnapshot> snapshots;  // oldest first
  std::vector<StoredRange> ranges;        // in readable objects, by first index
  std::vector<StoredRange> early_ranges;
  std::vector<backup::Watermark> watermarks;  // of heads and ranges
  std::uint64_t end = 0;                      // the highest index that anything names, except early ranges
};

class Contents {
 public:
  explicit Contents(const Cluster& cluster);
  // A server looks back only to the newest complete backup.
  void forget_older_backups();

  // The last entry that continues `index` without a hole or a missing attachment.
  [[nodiscard]] std::uint64_t reach(ShardId shard, std::uint64_t index) const;
  // The latest whole second up to `time_ms` to which one shard, or all, can be restored. 0: there is none.
  [[nodiscard]] std::int64_t restorable(ShardId shard, std::int64_t time_ms) const;
  [[nodiscard]] std::int64_t restorable(std::int64_t time_ms = INT64_MAX) const;
  // Whether only a new snapshot or a replica's log can make the shard's last entry restorable.
  [[nodiscard]] bool is_broken(ShardId shard) const;
  [[nodiscard]] bool is_broken() const;
  // The recovery point and its holdbacks, as describe() prints them.
  [[nodiscard]] std::string expected_point() const;
  [[nodiscard]] std::int64_t newest_backup_ms() const;

  std::map<std::uint64_t, StoredBackup> backups;
  std::map<ShardId, StoredShard> shards;

  // By node, run and number. No page lists a bundle whose write seemed to fail.
  std::set<std::array<std::uint64_t, 3>> listed_bundles;

 private:
  struct Writer {
    std::uint64_t run = 0;
    backup::format::StreamHead head;
  };

  void read_object(const std::string& path, const std::string& content);
  void read_page(std::uint64_t node, std::uint64_t run, const backup::format::Page& page);
  void read_head(std::uint64_t node, std::uint64_t run, const backup::format::StreamHead& head);
  void read_snapshot(std::uint64_t id, const StoredBackup& stored, ShardId shard);
  [[nodiscard]] bool has_files(const std::vector<backup::FileRef>& files) const;
  [[nodiscard]] bool is_absent(std::uint64_t node, std::int64_t late_ms) const;

  const Cluster& cluster_;
  std::map<std::uint64_t, Writer> writers_;
};

[[nodiscard]] std::vector<std::uint64_t> numbers_in(const std::string& path);
// The text also tells if a holdback blames an object wrongly.
[[nodiscard]] std::string describe(const backup::RecoveryPoint& point, const MemoryDestination& destination);

}  // namespace chasqui::sim::spec::archive
