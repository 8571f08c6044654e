// The servers of a backup scenario: real archivers on plain logs. Every process has a replica of every shard.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/backup/archiver.h"
#include "core/testing/memory_destination.h"
#include "sim/draw.h"

namespace chasqui::sim::spec::archive {

using testing::MemoryDestination;

inline constexpr std::int64_t interval_ms = 15'000;
inline constexpr std::uint64_t entry_bytes = 100;
inline constexpr std::uint64_t snapshot_bytes = 1'000;
inline constexpr std::uint64_t every_node = UINT64_MAX;

struct Entry {
  std::int64_t time_ms = 0;
  std::string command;  // empty for an entry of Raft itself
  std::optional<backup::FileRef> file;
};

struct Log {
  std::vector<Entry> entries;
  std::uint64_t leader = 0;  // 0: none

  // The time of the last command up to `index`, or 0.
  [[nodiscard]] std::int64_t time_at(std::uint64_t index) const;
  [[nodiscard]] std::vector<backup::FileRef> files_in(std::uint64_t first, std::uint64_t last) const;
  // A snapshot has only the recent files, as if the others had been deleted.
  [[nodiscard]] std::vector<backup::FileRef> files_of_snapshot(std::uint64_t index) const;
};

struct Process {
  std::uint64_t node = 0;
  std::shared_ptr<backup::Archiver> archiver = {};  // null while it takes no part
  std::optional<backup::format::Binding> binding = {};
  std::map<ShardId, std::uint64_t> log_first = {};
};

// The faults of the servers. A number is that of a node, or 0.
struct ServerFaults {
  bool is_disk_low = false;
  bool is_bucket_down = false;
  std::uint64_t lacks_files = 0;       // or every_node
  std::uint64_t has_damaged_rows = 0;  // in shard 0
};

struct Cluster {
  explicit Cluster(Dice& dice);

  void start(Process& process);
  void add_cell();
  void elect(ShardId shard, std::uint64_t leader);
  // Advances the clock, and appends up to `entries_max` entries to the shards that have a leader.
  void pass_time(Dice& dice, std::int64_t duration_ms, std::uint64_t entries_max);
  [[nodiscard]] backup::RoundRequest request_of(const Process& process) const;
  [[nodiscard]] backup::Result perform(Process& process, backup::Operation& operation, MemoryDestination& target);
  // Runs a whole round on a destination that works. The snapshots' lane stands still.
  void run_archive_round(Process& process, const backup::RoundRequest& request);

  backup::Settings settings;
  identity::Identity identity;
  Now now{{1}, {1'800'000'000'000}};
  std::uint32_t level = 0;
  wire::Cells cells;
  std::map<ShardId, Log> logs;
  std::vector<Process> processes;
  ServerFaults faults;
  MemoryDestination destination;
};

}  // namespace chasqui::sim::spec::archive
