// Runs the continuous backup (core/backup/) in each process, as runtime/backup/ does, against a destination that fails,
// hangs, is swapped or loses objects. Active only in plans with the knob `archive_ms`.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "core/backup/archiver.h"
#include "core/node.h"
#include "core/testing/memory_destination.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

// The `object` of a Destination item.
enum class DestinationFault : std::uint8_t {
  Fails,
  Hangs,
  Unmounted,
  Flaky,
  LosesObjects,
  DamagesObjects,
  OlderCopy,
  Blinks,          // a verifier's read finds nothing, and no error shows that the destination was away
  BucketFails,     // the nodes cannot read attachments
  LimitsVersions,  // a head is refused after `size` + 4 writes, until all heals
  DamagesBriefly,  // the objects are put back at the end
};

class Archives : public Part {
 public:
  Archives(Course& course, Parts& world);

  [[nodiscard]] bool is_on() const { return interval_ != 0; }
  [[nodiscard]] bool takes_part(const VirtualNode& node) const;
  [[nodiscard]] Time interval() const { return interval_; }

  void started(const VirtualNode& node);
  void crashed(const VirtualNode& node);
  void wanted(const VirtualNode& node, ShardId shard);
  // Keeps what the archiver wants kept, as storage::Log does.
  void retain(const VirtualNode& node, LogAppend& append) const;
  void schedule(Time delay, std::function<void()> step);
  [[nodiscard]] backup::Result perform_for_command(backup::Operation& operation);
  void step_due(std::uint64_t token);

  void begin_fault(const Item& item);
  void end_fault(const Item& item);
  void heal();

  // What each running archiver reports, by process.
  [[nodiscard]] std::map<std::uint32_t, const backup::Report*> reports() const;
  [[nodiscard]] testing::MemoryDestination& destination() { return destination_; }  // even while it is unmounted
  [[nodiscard]] Time last_loss() const { return last_loss_; }                       // of objects; -1: none were lost
  [[nodiscard]] bool has_had_fault() const { return has_had_fault_; }

 private:
  struct Process {
    std::unique_ptr<backup::Archiver> archiver;  // none: it is down
    std::uint64_t life = 0;
    backup::format::Binding binding;  // on its disk
    std::map<ShardId, RaftIndex> floors;
    std::optional<ArchiveProgress> progress;
    std::set<ShardId> wanted;
    std::vector<ReplicaPosition> confirmed = {};  // in the current round
  };
  using Finish = std::function<void(backup::Result)>;

  // Runs `step` after `delay`, unless the process has crashed by then. A pause postpones it.
  void later(std::uint32_t process, Time delay, std::function<void()> step);
  [[nodiscard]] bool is_active(DestinationFault fault) { return faulty_until_[fault] > now(); }
  [[nodiscard]] Time draw_ms(std::uint64_t least, std::uint64_t most);
  [[nodiscard]] Now clock_of(std::uint32_t process) const;
  [[nodiscard]] backup::Settings settings_of(std::uint32_t process) const;
  [[nodiscard]] std::vector<ReplicaPosition> positions(std::uint32_t process) const;
  void request_round(std::uint32_t process, bool repeats);
  void check_data(std::uint32_t process);  // repeats itself until the data is trusted
  void follow_archiver(std::uint32_t process);

  void harm_objects(const Item& item);
  void record_loss();
  void harm(const std::string& path);

  // archive_operations.cc
  [[nodiscard]] bool blinks(std::uint32_t reader, const backup::Operation& operation);
  void perform(std::uint32_t process, const std::shared_ptr<backup::Operation>& operation, const Finish& finish);
  void wait_for_rows(std::uint32_t process, const backup::PutSnapshot& put, RaftIndex index, const Finish& finish);
  void perform_with_faults(std::uint32_t process, const std::shared_ptr<backup::Operation>& operation,
                           const Finish& finish);
  void confirm_replicas(std::uint32_t process, int attempts_left, const Finish& finish);
  [[nodiscard]] backup::Result read_log(const backup::ReadLog& read) const;
  [[nodiscard]] backup::Result perform_on(testing::MemoryDestination& target, std::uint32_t process,
                                          backup::Operation& operation);
  [[nodiscard]] backup::FileState put_file(testing::MemoryDestination& target, std::uint32_t process,
                                           const backup::PutFiles::File& file);
  [[nodiscard]] backup::Result put_snapshot(testing::MemoryDestination& target, const backup::PutSnapshot& put);

  Time interval_ = 0;
  std::map<std::uint32_t, Process> processes_;
  std::map<std::uint64_t, std::function<void()>> steps_;  // by token
  std::uint64_t draws_ = 0;
  testing::MemoryDestination destination_;
  testing::MemoryDestination mount_point_;  // what the nodes see while the destination is unmounted
  std::optional<testing::MemoryDestination> older_copy_;
  std::map<DestinationFault, Time> faulty_until_;
  std::map<std::uint32_t, int> passes_until_blink_;  // by reader
  std::vector<std::string> briefly_damaged_;
  Time last_loss_ = -1;
  bool has_had_fault_ = false;
};

}  // namespace chasqui::sim
