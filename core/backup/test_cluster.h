// Archivers of a few processes on plain logs, with a destination in memory. Every operation completes immediately.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "core/backup/archiver.h"
#include "core/base/levels.h"
#include "core/testing/memory_destination.h"
#include "proto/log.pb.h"

namespace chasqui::backup {

// Every process has a replica of every shard. Shard s is led by process s % processes + 1.
class TestCluster {
 public:
  struct Process {
    std::unique_ptr<Archiver> archiver;  // none: it is down, or has no backup destination
    std::string expected_history;
    bool is_newcomer = false;
    std::map<ShardId, std::uint64_t> log_first;  // 0: its log is whole
    std::set<std::string> absent_files;
  };
  static constexpr std::int64_t start_ms = 1'800'000'000'000;

  TestCluster(std::uint64_t process_count, std::uint32_t shard_count)
      : logs(shard_count), cells_(ShardCount{shard_count}) {
    settings.cluster = "test";
    settings.file_name = &testing::MemoryDestination::file_name;
    settings.seat.current = 1;
    identity.set_id(std::string(identity::id_bytes, 'a'));
    settings.shards = {shard_count};
    for (std::uint32_t shard = 0; shard < shard_count; ++shard) leaders.push_back(shard % process_count + 1);
    for (std::uint64_t node = 1; node <= process_count; ++node) start(node);
    append_to_all();
  }

  void start(std::uint64_t node) {
    settings.node = node;
    settings.expected_history = processes[node].expected_history;
    ++settings.nonce;
    processes[node].archiver = std::make_unique<Archiver>(settings);
  }

  void append(std::uint32_t shard, const std::string& file_hash = "") {
    log::Entry entry;
    entry.set_log_time_ms(now.wall.ms);
    if (!file_hash.empty()) {
      log::StoreBlob& blob = *entry.add_commands()->mutable_store_blob();
      blob.set_hash(file_hash);
      blob.set_size_bytes(1);
    }
    logs[shard].push_back({RaftTerm(1), EntryType::Command, std::make_shared<std::string>(entry.SerializeAsString())});
  }
  void append_to_all() {
    for (const ShardId shard : cells_.shards()) append(static_cast<std::uint32_t>(shard.value()));
  }
  // Adds cell 1. Its only shard is the last one in `logs`, and has no leader yet.
  void add_cell() {
    state::Cell cell;
    cell.set_number(1);
    cell.set_shards(1);
    cell.set_founded_ms(now.wall.ms);
    cells_.merge(std::vector{cell});
    logs.resize(cells_.shard_end());
    leaders.resize(logs.size());
  }

  // One interval passes, and each process has a round. The logs then drop all that they may.
  void rounds(int count, bool appends = true) {
    for (int round = 0; round < count; ++round) {
      if (appends) append_to_all();
      now = {now.mono + settings.archive_interval, {now.wall.ms + settings.archive_interval.ns / 1'000'000}};
      for (auto& [node, process] : processes) {
        if (process.archiver) run_round(node, process);
      }
    }
  }

  void check_data(std::uint64_t node) {
    processes.at(node).archiver->check_data(now, request_of(node));
    run_lanes(node, processes.at(node));
  }

  [[nodiscard]] Inventory inventory() { return destination.survey({.is_exhaustive = true, .oldest_backup = 1}); }
  [[nodiscard]] RecoveryPoint point() { return recovery_point(inventory(), now.wall); }
  [[nodiscard]] const Report& report(std::uint64_t node) { return processes.at(node).archiver->report(); }
  // Whether the first snapshot and the archive give each shard's whole log.
  [[nodiscard]] bool has_whole_logs(bool with_early_extents = false) {
    Inventory found = inventory();
    for (const ShardId id : cells_.shards()) {
      const std::size_t shard = id.value();
      if (with_early_extents) found.shards[shard].include_early_extents();
      const std::uint64_t base = found.shards[shard].snapshots.front().watermark.index;
      if (base + destination.entries_after(found.shards[shard], base).size() != logs[shard].size()) return false;
    }
    return true;
  }
  void lose(const std::string& part_of_path) {
    const auto matches = [&](const auto& object) { return object.first.find(part_of_path) != std::string::npos; };
    ASSERT_GT(std::erase_if(destination.objects, matches), 0U) << part_of_path;
  }

  Settings settings;
  identity::Identity identity;
  Now now{{1}, {start_ms}};
  std::uint32_t level = levels::newest;
  std::vector<std::vector<LogEntry>> logs;  // by shard, from index 1
  std::vector<std::uint64_t> leaders;       // by shard; 0: none
  std::map<std::uint64_t, Process> processes;
  testing::MemoryDestination destination;
  bool is_reachable = true;
  std::set<std::uint64_t> accepted_losses;
  std::optional<FileState> bucket_state;  // of every upload, while the attachments' bucket fails or hangs
  int verifications = 0;                  // each pass counts
  std::function<void()> before_snapshot;

 private:
  [[nodiscard]] std::vector<ReplicaPosition> positions(std::uint64_t node) const {
    std::vector<ReplicaPosition> replicas;
    for (const ShardId id : cells_.shards()) {
      const std::size_t shard = id.value();
      const RaftIndex last(logs[shard].size());
      const bool leads = leaders[shard] == node;
      replicas.push_back({NodeId(node),
                          id,
                          last,
                          last,
                          100 * last.value(),
                          {now.wall.ms},
                          HistoryEpoch(1),
                          level,
                          leads,
                          true,
                          std::nullopt});
      if (leads) replicas.back().confirmation = Confirmation{last, now.wall};
    }
    return replicas;
  }

  [[nodiscard]] RoundRequest request_of(std::uint64_t node) const {
    RoundRequest request{positions(node), {}, now.wall, false, {}, processes.at(node).is_newcomer, identity};
    for (const auto& [member, unused] : processes) request.members.insert(member);
    request.has_all_leaders = true;
    request.accepted_losses = accepted_losses;
    return request;
  }

  void run_round(std::uint64_t node, Process& process) {
    process.archiver->request_round(now, request_of(node));
    run_lanes(node, process);
  }

  void run_lanes(std::uint64_t node, Process& process) {
    for (const LaneId lane : {LaneId::Archive, LaneId::Snapshots}) {
      while (std::optional<Operation> operation = process.archiver->take_operation(lane))
        process.archiver->finish(now, lane, perform(node, process, *operation));
    }
    process.archiver->check_invariants();
    for (const auto& [shard, floor] : process.archiver->log_floors())
      process.log_first[shard] = std::max(process.log_first[shard], floor.value());
  }

  Result perform(std::uint64_t node, Process& process, Operation& operation) {
    Result result;
    if (!is_reachable) return {absl::UnavailableError("it is down")};
    if (std::holds_alternative<CheckHistory>(operation)) ++verifications;
    if (std::optional<Result> done = destination.perform(operation)) return *done;
    if (std::holds_alternative<RememberHistory>(operation)) {
      process.expected_history = history_name(HistoryEpoch(1), settings.cluster);
    } else if (std::holds_alternative<ConfirmReplicas>(operation)) {
      result.replicas = positions(node);
      result.cells = cells_.all();
    } else if (const auto* read = std::get_if<ReadLog>(&operation)) {
      result.log_first = std::clamp(process.log_first[read->shard], read->range.first, read->range.last + 1);
      for (std::uint64_t index = result.log_first; index <= read->range.last; ++index)
        result.entries.push_back(logs[read->shard.value()].at(index - 1));
    } else if (const auto* files = std::get_if<PutFiles>(&operation)) {
      for (const PutFiles::File& file : files->files) {
        const bool is_absent = process.absent_files.contains(file.ref.hash) && !file.gives_up;
        result.files.push_back(bucket_state.value_or(is_absent ? FileState::NotHere : FileState::Stored));
        if (result.files.back() == FileState::Stored) destination.put_file(file.ref);
        if (bucket_state == FileState::Unreadable) result.file_error = "the bucket is down";
      }
    } else if (const auto* snapshot = std::get_if<PutSnapshot>(&operation)) {
      if (bucket_state) return {.status = absl::UnavailableError(""), .file_error = "the bucket is down"};
      if (before_snapshot) before_snapshot();
      state::Shard numbers;
      numbers.set_applied_index(logs[snapshot->shard.value()].size());
      numbers.set_log_time_ms(now.wall.ms);
      result.status = destination.put_snapshot(*snapshot, numbers, std::to_string(destination.writes), {});
    } else {
      destination.prune(std::get<PruneBackups>(operation).oldest);
    }
    return result;
  }

  wire::Cells cells_;
};

inline std::set<Holdback::Reason> reasons(const std::vector<Holdback>& holdbacks) {
  std::set<Holdback::Reason> found;
  for (const Holdback& holdback : holdbacks) found.insert(holdback.reason);
  return found;
}

inline void expect_current(TestCluster& cluster) {
  EXPECT_EQ(cluster.point().time_ms, cluster.now.wall.ms);
  EXPECT_EQ(reasons(cluster.point().holdbacks), std::set<Holdback::Reason>());
  // The last process has seen the rounds of all others.
  const Report& report = cluster.report(cluster.processes.rbegin()->first);
  EXPECT_EQ(report.point.time_ms, cluster.now.wall.ms);
  EXPECT_EQ(reasons(report.holdbacks(cluster.now.mono)), std::set<Holdback::Reason>());
}

}  // namespace chasqui::backup
