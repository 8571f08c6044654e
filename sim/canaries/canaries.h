// Bugs that can be enabled in the simulator's core, and the invariants that must notice (simulator_reference.md).
//
// An invariant that no canary trips is not trusted. A canary is one CHASQUI_CANARY("name") in the core or in a patch of
// sim/mutants/. chasquid contains none of them.
#pragma once

#include <array>
#include <span>
#include <string_view>

namespace chasqui::sim {

struct Canary {
  int number = 0;
  std::string_view name;
  std::string_view meaning;
  std::array<int, 4> trips{};  // any of these invariants, with all others off; 0: no more
  std::string_view plans;  // "cluster": it shows where there are 3 to 5 nodes; "changing"; "cells"; "regions"; "push";
                           // "slow"; "lasting"; "archive"; "scenario"; "cluster_scenario"; empty: anywhere
  bool rare = false;       // takes minutes to be found, or was not found yet: not among those of a commit
};

[[nodiscard]] std::span<const Canary> canaries();
// None: there is no such canary.
[[nodiscard]] const Canary* canary_named(std::string_view name);

}  // namespace chasqui::sim
