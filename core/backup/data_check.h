// Stops a process from serving when its backup shows that it runs on the wrong data (docs/internals/backup.md).
//
//   Checking -> Trusted   its logs continue the archive, the destination has failed, or `duration_max` has passed
//   any      -> Held      it has started empty in a member's place, its own archive has entries that it lacks, or a
//                         recovery or a restore has replaced its cluster
//   Held     -> Trusted   the operator has accepted the loss
//
// Only evidence causes a hold, so an unreachable or damaged backup never stops chat.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "core/backup/operations.h"
#include "core/backup/settings.h"
#include "core/io.h"

namespace chasqui::backup {

// Whether a process at `own` would take the place of the one that was `recorded`. An empty `own.listen` is unknown.
[[nodiscard]] bool is_same_place(const format::Member& own, const format::Member& recorded);

enum class HoldCause : std::uint8_t { Emptied, OldCopy, Replaced };
[[nodiscard]] HoldCause cause_of_hold(std::uint64_t token);

class DataCheck {
 public:
  static constexpr Duration duration_max = seconds(8);  // from when the process could otherwise serve
  static constexpr Duration between_successor_checks = seconds(300);
  // The token of an old copy is that of the claim, which is odd. That of a replaced cluster is a multiple of 4.
  static constexpr std::uint64_t emptied_token = 2;

  explicit DataCheck(const Settings& settings);

  // Call it with every request.
  void observe(MonoTime now, const RoundRequest& request);
  // Whether to compare the logs with the archive now. It then counts an attempt.
  [[nodiscard]] bool begins_attempt(MonoTime now);
  [[nodiscard]] bool has_all_leaders() const { return has_all_leaders_; }
  void end_checking() { is_checking_ = false; }

  // Call it before anything is written. Fails while the process is held, or is not known to be in a place of its own.
  Job permit_writes(Lane& lane, const RoundRequest& request);
  // `claim` is the token of the claim by which this cluster owns the archive, or 0 if there is none.
  void add_contradiction(ShardId shard, std::uint64_t claim);
  // Call it after the owner of the history has been checked. Fails if the cluster has been replaced.
  Job check_successors(Lane& lane, std::uint64_t claim);
  // The process may have been cut off from the backup, and so have been taken for dead.
  void on_round_failed() { next_successor_check_ = {}; }
  // Whether a leader must have the entries of the archive with that claim.
  [[nodiscard]] bool is_binding(std::uint64_t claim) const { return claim != 0 && !accepted_.contains(claim); }

  [[nodiscard]] DataState state() const;
  [[nodiscard]] const std::optional<format::Hold>& hold() const { return hold_; }
  void check_invariants() const;

 private:
  void add_hold(std::uint64_t token, const std::string& evidence);
  [[nodiscard]] absl::Status refuse_if_held() const;

  const Settings& settings_;
  std::optional<format::Hold> hold_;
  std::set<std::uint64_t> accepted_;
  bool is_checking_;
  bool may_be_emptied_;
  bool has_all_leaders_ = false;
  MonoTime deadline_ = MonoTime::never();
  MonoTime next_attempt_;
  MonoTime next_successor_check_;
  Duration pause_ = milliseconds(100);
};

}  // namespace chasqui::backup
