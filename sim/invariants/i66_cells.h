// I66. Cells. An account is stored in the shard that its ID selects, and no username belongs to two accounts. An
// account outside cell 0 is created only under its reservation, and keeps its username, also through a restore. A
// person who signs up in a region with an open cell gets a cell there. No replica leaves the region of its cell.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/cluster_shape.h"
#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class CellsHold : public Invariant {
 public:
  CellsHold(const Model& model, ClusterShape shape)
      : Invariant(66, "cells"),
        model_(model),
        shape_(std::move(shape)),
        first_{static_cast<std::uint32_t>(shape_.replicas.size())} {}
  [[nodiscard]] bool needed() const override { return false; }  // most runs have only cell 0
  [[nodiscard]] bool tapped() const override { return true; }

  void see(Time at, const Fact& fact) override;

 private:
  struct Cell {
    std::uint32_t region = 0;
    bool is_open = false;
    Time changed_at = 0;
  };

  void committed(Time at, const LoggedEntry& entry);
  [[nodiscard]] bool holds_handle(UserId user, const std::string& handle) const;
  void created(Time at, ShardId shard, UserId user, const std::string& handle);
  void check_region_of_account(Time at, const DeviceJoined& joined);
  void check_rows(Time at, const ShardRowsFound& found);
  void check_restored(Time at, const SimStore& restored);

  const Model& model_;
  ClusterShape shape_;
  ShardCount first_;
  std::map<CellId, Cell> cells_{{CellId(), {0, true, 0}}};
  std::map<UserId, Time> created_at_;
  std::set<UserId> joined_;
};

}  // namespace chasqui::sim
