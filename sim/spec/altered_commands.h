// A shard must answer any command in any state (core/shard/apply.h). This repeats a scenario's commands on a copy of
// its final rows, most of them with an altered field, as a delayed or faulty proposer would.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "core/testing/nodes.h"
#include "proto/log.pb.h"
#include "sim/draw.h"

namespace chasqui::sim::spec {

class AlteredCommands {
 public:
  explicit AlteredCommands(Dice& dice) : dice_(dice) {}

  // Keeps a sample of each kind of command.
  void record(const LogAppend& append);
  // Requires that a replica that has its rows in memory agrees with one that restarts before each command, that a
  // refusal has no consequences, and that the rows stay consistent.
  void check(testing::Nodes& cluster) const;

 private:
  using Samples = std::map<log::Command::BodyCase, std::vector<log::Command>>;

  Dice& dice_;
  std::map<ShardId, Samples> samples_;
};

}  // namespace chasqui::sim::spec
