// An operator who runs `backup verify` again and again beside the nodes, and sometimes kills it. For I54, the findings
// of the command and the nodes are compared with what has really happened to the destination.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "core/backup/verifier.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Verifications : public Part {
 public:
  using Part::Part;

  void start();  // with each fault of the destination; only the first call has an effect
  // A fault has removed or damaged the object.
  void harmed(const std::string& path) { harmed_.insert(path); }
  // Before any verifier's operation reaches the real destination.
  void check_write(const backup::Operation& operation) const;
  // The nodes read most objects only once, so a loss is settled only after the command has found a backup intact.
  [[nodiscard]] std::string unsettled() const;

 private:
  struct Command {
    explicit Command(backup::Verifier::Options options)
        : backup_id(options.backup), verifier(lane, std::move(options)) {}

    std::uint64_t backup_id = 0;
    backup::Lane lane;
    backup::Verifier verifier;
    Time started_at = 0;
    std::set<std::string> intact;  // the objects, at its start
    std::set<std::string> faulty;  // faulty_parts(), at its start
  };

  void run_command();
  void step();
  void end_command();
  // The snapshots and extents of a backup that the record must name.
  [[nodiscard]] std::set<std::string> faulty_parts(std::uint64_t id) const;
  void check_verdict() const;
  [[nodiscard]] std::uint64_t draw(std::uint64_t count);

  std::unique_ptr<Command> command_;
  std::set<std::string> harmed_;
  Time intact_at_ = -1;  // the start of the last command that has found the newest backup intact
  std::uint64_t draws_ = 0;
  bool has_started_ = false;
};

}  // namespace chasqui::sim
