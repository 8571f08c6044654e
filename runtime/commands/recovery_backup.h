// What a recovery does with the continuous backup: it looks for running nodes and rivals there, and for newer entries.
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "runtime/commands/source.h"
#include "runtime/commands/survivor_directory.h"
#include "runtime/commands/takeover.h"

namespace chasqui::restore {

// Refuses a cluster that has no other nodes. `attempt` is empty until the survivors have agreed on one.
[[nodiscard]] absl::StatusOr<Takeover> plan_takeover(Job& job, const SurvivorDirectory& directory,
                                                     const Situation& situation, const std::string& attempt = "");

struct RecoveryBackup {
  // `directories` are those on this machine. Without a usable backup, `source` is null.
  static absl::StatusOr<RecoveryBackup> open(Job& job, std::span<const SurvivorDirectory> directories,
                                             const Situation& situation);

  [[nodiscard]] std::vector<state::Cell> cells() const;
  [[nodiscard]] absl::StatusOr<LogPosition> end_of(ShardId shard, RaftIndex applied) const;

  std::unique_ptr<backup::Repository> root;
  std::unique_ptr<Source> source;
  // The last recovery has no complete backup yet, so this is the one from before it. It serves only the shards that
  // have no replica.
  bool is_of_ancestor = false;
};

}  // namespace chasqui::restore
