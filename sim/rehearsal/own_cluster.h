// An operator's own cluster, as their file describes it (sim/cli/cluster_file.h), and each single fault that may befall
// it, as a plan.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/plan/plan.h"

namespace chasqui::sim {

struct OwnCluster {
  struct Server {
    std::string name;
    std::string zone;  // what may be lost at once: a rack, a building, a city; empty: all share one
  };
  std::vector<Server> servers;
  std::uint32_t shards = 64;
  std::uint64_t delay_us = 300;                // between two servers of a zone, one way
  std::uint64_t zone_delay_us = 2'000;         // between zones
  std::uint64_t sync_us = 1'000;               // until a write is on the disk
  std::uint32_t people = 100;                  // who are there at the same time
  std::uint64_t messages_per_1000_s = 10'000;  // of all of them

  // In the order in which they are named.
  [[nodiscard]] std::vector<std::string> zones() const;
};

struct SingleFault {
  std::string words;  // "lima-1 dies, and is back after 30 s"
  std::vector<Item> items = {};
};

// The first is none at all, for comparison.
[[nodiscard]] std::vector<SingleFault> single_faults(const OwnCluster& cluster);

// When a fault begins; people have been writing for a while then, and go on for half a minute after it.
inline constexpr Time fault_begins = 20 * second;
[[nodiscard]] Plan plan_with(const OwnCluster& cluster, const SingleFault& fault);

}  // namespace chasqui::sim
