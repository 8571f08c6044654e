// A backup scenario alternates between faults and recovery. Monitor checks every round meanwhile.
#include "sim/spec/scenario.h"

#include "core/base/digest.h"
#include "core/base/levels.h"
#include "sim/spec/backup/commands.h"
#include "sim/spec/backup/impostors.h"
#include "sim/spec/backup/monitor.h"
#include "sim/spec/backup/takeover.h"
#include "sim/spec/mismatch.h"

namespace chasqui::sim::spec::archive {
namespace {

using backup::LaneId;

enum class DestinationState : std::uint8_t { Works, Fails, Hangs, Unmounted, Flaky };

class BackupRunner {
 public:
  BackupRunner(const Scenario& scenario, Outcome& outcome) : scenario_(scenario), outcome_(outcome) {}

  void run() {
    timeline_.uninformed_until_ms = now_ms() + interval_ms;  // The first round finds no marker.
    end_faults();
    run_rounds(1);
    while (outcome_.requests < scenario_.requests) {
      if (outcome_.requests > 1 && dice_.chance(200'000)) {
        lose_object_unobserved();
      } else {
        for (std::uint64_t left = dice_.roll(1, 3); left > 0; --left) {
          disturb();
          run_rounds(dice_.log_roll(1, 16));
        }
      }
      recover();
      check_healthy_destination();
      run_rounds(dice_.log_roll(2, 30));
    }
  }

  [[nodiscard]] std::string position() const {
    return absl::StrCat("backup round ", outcome_.requests, node_ == 0 ? "" : absl::StrCat(" of node ", node_));
  }

 private:
  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now.wall.ms; }
  [[nodiscard]] bool is_informed() const { return now_ms() > timeline_.uninformed_until_ms; }

  template <class... Parts>
  void trace(const Parts&... parts) const {
    if (scenario_.trace) scenario_.trace(absl::StrCat(position(), " at ", now_ms(), ": ", parts...));
  }

  void start(Process& process) {
    cluster_.start(process);
    monitors_.erase(process.node);
    monitors_.try_emplace(process.node, cluster_, timeline_, process.node);
  }

  void disturb() {
    timeline_.faults_changed_ms = now_ms();
    timeline_.is_fault_active = true;
    Process& process = any_of(dice_, cluster_.processes);
    const ShardId shard = any_of(dice_, cluster_.logs).first;
    const std::pair<const char*, std::function<void()>> disturbances[] = {
        {"the destination fails", [&] { state_ = DestinationState::Fails; }},
        {"the destination hangs", [&] { state_ = DestinationState::Hangs; }},
        {"the destination is unmounted", [&] { state_ = DestinationState::Unmounted; }},
        {"the destination is flaky", [&] { state_ = DestinationState::Flaky; }},
        {"the disks are nearly full", [&] { cluster_.faults.is_disk_low = true; }},
        {"the bucket fails", [&] { cluster_.faults.is_bucket_down = true; }},
        {"the node lacks new files", [&] { cluster_.faults.lacks_files = process.node; }},
        {"all nodes lack new files", [&] { cluster_.faults.lacks_files = every_node; }},
        {"the node has damaged rows", [&] { cluster_.faults.has_damaged_rows = process.node; }},
        {"the node stops archiving", [&] { process.archiver.reset(); }},
        {"the node restarts", [&] { start(process); }},
        {"the node leads the shard", [&] { cluster_.elect(shard, process.node); }},
        {"the shard has no leader", [&] { cluster_.elect(shard, 0); }},
        {"the traffic changes", [&] { entries_max_ = dice_.log_roll(1, 20); }},
        {"the cluster is upgraded, or grows", [&] { upgrade(); }},
        {"objects are harmed", [&] { harm_objects(); }},
        {"the destination returns to an older copy", [&] { roll_back_destination(); }}};
    const auto& [description, apply] = any_of(dice_, disturbances);
    trace(description, " (node ", process.node, ", shard ", shard.value(), ")");
    apply();
  }

  void upgrade() {
    if (std::exchange(cluster_.level, levels::newest) == levels::newest && cluster_.cells.all().size() < 3)
      cluster_.add_cell();
    timeline_.uninformed_until_ms = INT64_MAX;  // The commands learn of it from the next successful round.
  }

  void harm(const std::string& path, bool removes) {
    trace(path, removes ? " is lost" : " is damaged");
    cluster_.destination.objects.at(path).is_damaged = true;
    if (removes) cluster_.destination.objects.erase(path);
    timeline_.harmed_ms = now_ms();
    timeline_.uninformed_until_ms = INT64_MAX;
  }

  void harm_objects() {
    if (dice_.chance(200'000)) cluster_.destination.marker.reset();
    for (std::uint64_t left = dice_.log_roll(1, 6); left > 0 && cluster_.destination.list("catalog/").size() > 1;
         --left) {
      const std::string path = choose_object(cluster_.destination, dice_);
      harm(path, dice_.chance(500'000));
    }
    timeline_.uninformed_until_ms = INT64_MAX;
    needs_operator_ = true;
  }

  void roll_back_destination() {
    // Only the heads of streams reveal it at once.
    if (cluster_.destination.marker != backup::Layout::Bundles) return;
    const MemoryDestination copy = cluster_.destination;
    run_rounds(dice_.log_roll(1, 12));
    trace("the copy is put back");
    cluster_.destination = copy;
    timeline_.harmed_ms = now_ms();
    timeline_.uninformed_until_ms = INT64_MAX;
  }

  // The nodes must notice and repair this without `backup verify`. They have listed every attachment before.
  void lose_object_unobserved() {
    const std::uint64_t entries_max = std::exchange(entries_max_, 0);
    run_rounds(2);
    entries_max_ = entries_max;
    const std::string path = choose_object(cluster_.destination, dice_);
    harm(path, true);
    // Nothing lists the attachments of a segment of the first layout, and only a verification writes its marker.
    needs_operator_ =
        (path.starts_with("files/") && !cluster_.destination.list("log/").empty()) || path.ends_with(".verified");
  }

  void end_faults() {
    trace("all faults end");
    state_ = DestinationState::Works;
    cluster_.faults = {};
    timeline_.is_fault_active = false;
    timeline_.faults_changed_ms = timeline_.disturbed_ms = now_ms();
    for (Process& process : cluster_.processes) {
      if (!process.archiver) start(process);
    }
    for (const auto& [shard, log] : cluster_.logs) {
      if (log.leader == 0) cluster_.elect(shard, 1);
    }
  }

  // Returns an empty string if the destination is healthy, and every node knows it.
  [[nodiscard]] std::string unsettled() const {
    const Contents contents(cluster_);
    if (std::string point = contents.expected_point(); point != absl::StrCat(now_ms()))
      return "the recovery point is " + point;
    const StoredBackup& newest = contents.backups.rbegin()->second;
    if (!newest.is_verified || milliseconds(now_ms() - newest.started_ms) > cluster_.settings.snapshot_interval)
      return "there is no recent verified backup";
    for (const Process& process : cluster_.processes) {
      const backup::Report& report = process.archiver->report();
      if (!report.holdbacks(cluster_.now.mono).empty() || report.point.time_ms < now_ms() - interval_ms ||
          report.newest_backup_ms != newest.started_ms)
        return absl::StrCat("node ", process.node, " reports ", describe(report.point, cluster_.destination), ", ",
                            report.archive_error.ToString(), ", ", report.snapshot_error.ToString());
    }
    return {};
  }

  // A round lists two folders. Only a verification finds damage.
  [[nodiscard]] std::int64_t rounds_to_notice_harm() const {
    std::set<std::string> folders;
    for (const std::string& path : cluster_.destination.list("archive/"))
      folders.insert(path.substr(0, path.rfind('/')));
    const std::int64_t rounds = std::ssize(cluster_.logs) + 2 + std::ssize(folders) / 2;
    return rounds + (needs_operator_ ? cluster_.settings.verify_interval.ns / milliseconds(interval_ms).ns : 0);
  }

  void recover() {
    constexpr std::int64_t rounds_to_repair = 12;
    end_faults();
    const std::int64_t to_notice = timeline_.harmed_ms >= recovered_ms_ ? rounds_to_notice_harm() : 1;
    for (std::int64_t round = 1;; ++round) {
      timeline_.disturbed_ms = now_ms();
      run_rounds(1);
      if (needs_operator_ && round % 4 == 1) verify(cluster_.destination, dice_);
      if (round <= to_notice) continue;
      const std::string problem = unsettled();
      if (problem.empty()) break;
      require(round < to_notice + rounds_to_repair, round, " rounds after the last fault, ", problem);
    }
    trace("all is well again");
    recovered_ms_ = timeline_.uninformed_until_ms = timeline_.disturbed_ms = now_ms();
    needs_operator_ = false;
  }

  void check_healthy_destination() {
    const std::optional<backup::Findings> found = verify(cluster_.destination, dice_);
    require(found && found->fatal.empty(), "`verify` fails");
    check_impostor(cluster_, dice_);
    if (has_harmed_objects()) return;
    check_takeover(cluster_, dice_);
    require(found->copied.empty() && found->other.empty(), "`verify` warns although no object is harmed");
    for (int left = 4; left > 0; --left) check_harmed_object(cluster_, dice_);
  }

  // They go with the last backup that needs them.
  [[nodiscard]] bool has_harmed_objects() const { return timeline_.harmed_ms != 0; }

  void run_rounds(std::uint64_t count) {
    for (; count > 0; --count) {
      ++outcome_.requests;
      if (timeline_.is_fault_active) timeline_.disturbed_ms = now_ms();
      cluster_.pass_time(dice_, 1'000, entries_max_ / 4);
      if (timeline_.is_fault_active && dice_.chance(100'000)) run_round(any_of(dice_, cluster_.processes), true);
      cluster_.pass_time(dice_, interval_ms - 1'000, entries_max_);
      for (Process& process : cluster_.processes) run_round(process, false);
      if (!is_informed() || has_harmed_objects() || !dice_.chance(timeline_.is_fault_active ? 150'000 : 20'000))
        continue;
      check_list(cluster_, dice_);
      check_restores(cluster_, dice_);
    }
  }

  void run_round(Process& process, bool is_extra) {
    if (!process.archiver) return;
    node_ = process.node;
    Monitor& monitor = monitors_.at(node_);
    monitor.begin_round(is_extra);
    backup::RoundRequest request = cluster_.request_of(process);
    for (const auto& [shard, log] : cluster_.logs) {
      if (is_extra) request.urgent.insert(shard);
    }
    process.archiver->request_round(cluster_.now, std::move(request));
    if (state_ == DestinationState::Hangs) {
      monitor.check_hanging_round();
    } else {
      if (monitor.hangs()) {  // The requested round must follow at once.
        (void)process.archiver->take_operation(LaneId::Archive);
        process.archiver->finish(cluster_.now, LaneId::Archive,
                                 {absl::DeadlineExceededError("the request has timed out")});
        monitor.time_out();
      }
      run_lane(process, LaneId::Archive);
    }
    process.archiver->check_invariants();
    for (const auto& [shard, floor] : process.archiver->log_floors())
      process.log_first[shard] = std::max(process.log_first[shard], floor.value());
    node_ = 0;
  }

  void run_lane(Process& process, LaneId lane) {
    Monitor& monitor = monitors_.at(node_);
    backup::Archiver& archiver = *process.archiver;
    while (std::optional<backup::Operation> operation = archiver.take_operation(lane)) {
      ++outcome_.node_steps;
      outcome_.hash = xxh3_64(absl::StrCat(outcome_.hash, operation->index()));
      if (const std::string write = scenario_.trace ? testing::describe_write(*operation) : ""; !write.empty())
        trace("it ", write);
      monitor.check_operation(*operation);
      backup::Result result = perform(process, *operation);
      // The newest archived entry, which a start compares with the log, may have been pruned.
      if (!std::holds_alternative<backup::GetSegment>(*operation) || !absl::IsDataLoss(result.status))
        monitor.note_result(result);
      archiver.finish(cluster_.now, lane, std::move(result));
    }
    if (lane == LaneId::Snapshots) return monitor.end_snapshot_lane();
    monitor.end_archive_lane(dice_.chance(timeline_.is_fault_active ? 400'000 : 100'000));
    if (archiver.report().archive_error.ok()) run_lane(process, LaneId::Snapshots);
  }

  backup::Result perform(Process& process, backup::Operation& operation) {
    if (state_ == DestinationState::Unmounted) {
      MemoryDestination mount_point;
      backup::Result result = cluster_.perform(process, operation, mount_point);
      require(!mount_point.marker, "it writes to a bare mount point");
      return result;
    }
    if (state_ == DestinationState::Fails || (state_ == DestinationState::Flaky && dice_.chance(60'000))) {
      if (state_ == DestinationState::Flaky) timeline_.uninformed_until_ms = INT64_MAX;
      if (state_ == DestinationState::Flaky && dice_.chance(500'000))
        (void)cluster_.perform(process, operation, cluster_.destination);
      trace("the operation fails");
      return {absl::UnavailableError("the destination has failed")};
    }
    const auto* prune = std::get_if<backup::PruneBackups>(&operation);
    if (prune == nullptr || prune->oldest == 0) return cluster_.perform(process, operation, cluster_.destination);
    const Contents before(cluster_);
    cluster_.destination.prune(prune->oldest);
    // Pruning waits while the oldest backup to keep is faulty. An attachment may have been damaged before that began.
    backup::format::Damage damage;
    if (const auto record = cluster_.destination.get(backup::damage_path); record.ok())
      damage.ParseFromString((*record)->content);
    const bool is_faulty = std::ranges::count(damage.items(), prune->oldest, &backup::format::Damage::Item::backup) > 0;
    if (is_informed() && !is_faulty && before.backups.at(prune->oldest).started_ms > timeline_.harmed_ms) {
      check_pruned(cluster_, before, prune->oldest);
      const auto is_left = [](const auto& object) {
        return object.first == backup::damage_path || (object.second.is_damaged && !object.first.starts_with("files/"));
      };
      if (std::ranges::none_of(cluster_.destination.objects, is_left)) timeline_.harmed_ms = 0;
    }
    return {};
  }

  const Scenario& scenario_;
  Outcome& outcome_;
  Dice dice_{scenario_.seed, Concern::Scenario, 2};
  Cluster cluster_{dice_};
  Timeline timeline_;
  std::map<std::uint64_t, Monitor> monitors_;
  DestinationState state_ = DestinationState::Works;
  std::uint64_t entries_max_ = 6;  // in one interval
  std::uint64_t node_ = 0;         // whose round is running
  std::int64_t recovered_ms_ = 1;
  bool needs_operator_ = false;
};

}  // namespace

Outcome run(const Scenario& scenario) {
  Outcome outcome;
  BackupRunner runner(scenario, outcome);
  try {
    runner.run();
  } catch (const Mismatch& mismatch) {
    outcome.failure = runner.position() + ": " + mismatch.what;
  }
  return outcome;
}

}  // namespace chasqui::sim::spec::archive
