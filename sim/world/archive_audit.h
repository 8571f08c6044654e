// Compares what the archivers do and believe with the objects that the destination really holds (I54). It reads those
// objects itself, without core/backup/.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/backup/archiver.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class ArchiveAudit : public Part {
 public:
  using Part::Part;

  void started(std::uint32_t process, const backup::Settings& settings);
  void check_operation(std::uint32_t process, backup::LaneId lane, const backup::Operation& operation, WallTime clock);
  void check_round(std::uint32_t process, const backup::Archiver& archiver, Now clock);
  // What a process has yet to learn or to do; empty if nothing.
  [[nodiscard]] std::string unsettled() const;
  // Removes and damages objects one at a time, and puts each back.
  void check_surveys() const;

 private:
  struct Run {
    backup::Settings settings;
    std::set<std::string> done = {};                       // work that must not be repeated
    std::map<std::uint64_t, std::uint64_t> written = {};   // the last archived index of each shard
    std::map<std::uint64_t, std::uint64_t> previous = {};  // the same as of the last check of the floors
    std::uint64_t rounds = 0;
    bool needs_snapshot = false;
    std::string lag = {};
  };

  void require(bool holds, const std::string& subject, const char* problem) const;
  [[nodiscard]] bool has_clock_faults() const;
  // The start time of each backup that has this marker.
  [[nodiscard]] std::map<std::uint64_t, std::int64_t> markers(const std::string& state) const;
  void check_dates(const backup::Operation& operation, WallTime clock);
  void check_pruning(const Run& run, const backup::PruneBackups& prune, WallTime clock) const;
  [[nodiscard]] std::string lag_of(const Run& run, const backup::Report& report, WallTime clock) const;
  void check_survey(const backup::Inventory& intact, const std::string& harmed) const;

  std::map<std::uint32_t, Run> runs_;                                          // by process
  std::map<std::uint64_t, std::map<std::uint64_t, std::int64_t>> applied_ms_;  // by shard and index
};

}  // namespace chasqui::sim
