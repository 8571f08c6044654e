// I23. After healing everything arrives everywhere in time: 30 s, as long as a device may wait before it connects, and
// what the rate limits make of the backlog.
#pragma once

#include <cstdint>
#include <set>
#include <utility>

#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class Settles : public Invariant {
 public:
  // A new store copies its shards a few at a time, and I34 bounds each copy. After a replica has joined, the next one
  // must join within this time. After the last one, the store must finish its verification.
  static constexpr Time next_replica_within = 15 * second;

  explicit Settles(Time bound) : Invariant(23, "settles"), bound_(bound) {}
  void see(Time at, const Fact& fact) override;
  void finish(Time at) override;

 private:
  Time bound_;
  Time healed_ = -1;
  std::set<std::pair<std::uint32_t, ShardId>> lost_;  // by node
  bool judged_ = false;
};

}  // namespace chasqui::sim
