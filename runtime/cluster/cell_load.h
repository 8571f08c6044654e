// Measures the load of each cell, and tells when to add one (docs/operating/cells.md).
//
// Each process measures the shards that it leads and sends the result in its node report. The status adds them up.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/node_watch.h"
#include "core/wire/cells.h"
#include "proto/node_report.pb.h"
#include "runtime/cluster/status_warnings.h"

namespace chasqui {

// What a shard can serve with a thread for each replica, by the planning values of docs/operating/capacity.md.
inline constexpr std::uint64_t planned_shard_messages_per_s = 200;
inline constexpr std::uint64_t cell_filling_percent = 50;
// A shard cannot split, and is always copied whole. At the default rate, this size takes about an hour.
inline constexpr std::uint64_t planned_shard_gigabytes = 200;

[[nodiscard]] constexpr bool is_large_shard(std::uint64_t gigabytes) {
  return 100 * gigabytes >= cell_filling_percent * planned_shard_gigabytes;
}

struct CellLoad {
  std::uint64_t messages_per_minute = 0;
  std::uint64_t sessions = 0;
  std::uint64_t shard_gigabytes = 0;  // of its largest shard, if that is large

  [[nodiscard]] std::uint64_t percent_of(const state::Cell& cell) const {
    return 100 * messages_per_minute / (60 * planned_shard_messages_per_s * cell.shards());
  }
};
using CellLoads = std::map<CellId, CellLoad>;

class CellLoadMeter {
 public:
  // `work` is the sum over the process's core nodes. Returns true if the reported load has changed. It follows only
  // changes of a tenth or more, because every change is sent to all connected nodes.
  bool sample(MonoTime now, const std::map<CellId, CellWork>& work);
  void add_to(peer::NodeReport& report) const;

 private:
  struct Sample {
    MonoTime time;
    std::map<CellId, std::uint64_t> messages;  // since the sample before it
  };

  std::map<CellId, CellWork> previous_;
  std::deque<Sample> samples_;  // of the last minute, and one before
  CellLoads reported_;
};

[[nodiscard]] CellLoads sum_cell_loads(const NodeReports& reports);

// Appends a warning for each open cell whose load or largest shard has reached cell_filling_percent.
void add_cell_warnings(const wire::Cells& cells, const CellLoads& loads, StatusWarnings& warnings);

}  // namespace chasqui
