// Counts the shards that each pair of processes has in common.
//
// Such a pair is fatal: if both are lost, their shards have no majority. Few pairs make that loss rare, though larger
// (docs/decisions/0068-repair-costs-what-was-missed.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "core/meta/placement.h"

namespace chasqui::meta {

class FatalPairs {
 public:
  using Process = std::uint64_t;

  // Counts a shard with replicas on these processes: 1 to add it, and -1 to remove it.
  void count(std::span<const Process> replicas, int change);

  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] std::vector<Process> partners_of(Process process) const;
  // The cost of one more replica on `process` beside `others`, or with `is_counted`, of one that it has there. A pair's
  // first shard costs most and each further one less, so the cheapest moves fill large pairs and dissolve small ones.
  [[nodiscard]] std::int64_t cost(Process process, std::span<const Process> others, bool is_counted = false) const;

 private:
  std::map<std::pair<Process, Process>, std::int64_t> shards_;  // of each pair, in both orders
};

// The fatal pairs of the data shards, once the current moves have ended.
[[nodiscard]] std::size_t count_fatal_pairs(const Placement& placement);

}  // namespace chasqui::meta
