// The settings of one process's Archiver, and what its driver passes in before each round.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/backup/inventory.h"
#include "core/base/now.h"
#include "core/identity/copies.h"
#include "core/node_watch.h"
#include "proto/identity.pb.h"

namespace chasqui::backup {

struct Settings {
  std::uint64_t node = 0;  // the process
  std::string cluster;
  ShardCount shards;
  std::uint64_t nonce = 0;  // random for each start
  identity::Seat seat;
  std::optional<format::Member> member;  // for the heads
  std::optional<format::Hold> hold;      // from an earlier run
  bool checks_at_start = false;          // the driver calls Archiver::check_data()

  FileNamer file_name;

  Duration archive_interval = seconds(15);
  Duration snapshot_interval = seconds(86'400);
  Duration verify_interval = seconds(3'600);
  std::int64_t keep_ms = 7 * 86'400'000LL;
  // The history that the destination must already hold, or any_history (history_guard.h). Empty: none.
  std::string expected_history;
  bool is_destination_changed = false;  // the data directory has run with another one, or with none

  std::uint64_t bundle_bytes = 8 << 20;          // a round with more entries writes several bundles
  std::uint64_t page_bytes = 256 << 10;          // a page with larger tables is closed early, which bounds the head
  std::uint64_t head_writes_max = 512;           // a new stream follows, because a versioned bucket keeps every write
  std::size_t retained_intervals_max = 240;      // how long the logs keep entries that cannot be archived
  std::uint64_t retained_bytes_max = 256 << 20;  // and how many; a restart loads them into memory
};

struct RoundRequest {
  std::vector<ReplicaPosition> replicas;  // of all core nodes of the process
  std::set<std::uint64_t> members;        // the processes that should take part
  WallTime confirmed_time;                // pruning goes by it, so a clock that jumps ahead removes nothing
  bool is_disk_low = false;
  // Shards to archive from this process even if it does not lead them: after ArchiveWanted, and all at shutdown.
  std::set<ShardId> urgent;
  // The process has joined, or its disk was replaced, so the cluster may have been backed up before it came.
  bool is_newcomer = false;
  std::optional<identity::Identity> identity = {};  // nullopt until the cluster has admitted the process
  bool has_all_leaders = false;                     // its core nodes know a leader for every shard
  bool is_last = false;                             // its core nodes have stopped
  std::set<std::uint64_t> accepted_losses = {};     // the tokens of the holds that the operator has ended
};

}  // namespace chasqui::backup
