#include "runtime/cluster/cell_load.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace chasqui {
namespace {

bool differs_by_a_tenth(std::uint64_t a, std::uint64_t b) {
  return a != b && 10 * (std::max(a, b) - std::min(a, b)) >= std::max(a, b);
}

}  // namespace

bool CellLoadMeter::sample(MonoTime now, const std::map<CellId, CellWork>& work) {
  Sample& latest = samples_.emplace_back(Sample{now, {}});
  for (const auto& [cell, done] : work) {
    // The count falls when a replica moves away.
    latest.messages[cell] = done.messages - std::min(done.messages, previous_[cell].messages);
  }
  previous_ = work;
  while (samples_.size() > 2 && now - samples_[1].time >= seconds(60)) samples_.pop_front();

  const auto span_ms =
      static_cast<std::uint64_t>(std::max<std::int64_t>((now - samples_.front().time).ns / 1'000'000, 1));
  std::map<CellId, std::uint64_t> messages;
  for (auto one = std::next(samples_.begin()); one != samples_.end(); ++one) {
    for (const auto& [cell, count] : one->messages) messages[cell] += count;
  }
  CellLoads loads;
  for (const auto& [cell, count] : messages) loads[cell].messages_per_minute = count * 60'000 / span_ms;
  for (const auto& [cell, done] : work) loads[cell].sessions = done.sessions;
  std::erase_if(loads, [](const auto& load) { return load.second.messages_per_minute + load.second.sessions == 0; });

  const auto is_alike = [](const auto& a, const auto& b) {
    return a.first == b.first && !differs_by_a_tenth(a.second.messages_per_minute, b.second.messages_per_minute) &&
           !differs_by_a_tenth(a.second.sessions, b.second.sessions);
  };
  if (std::ranges::equal(loads, reported_, is_alike)) return false;
  reported_ = std::move(loads);
  return true;
}

void CellLoadMeter::add_to(peer::NodeReport& report) const {
  for (const auto& [cell, load] : reported_) {
    peer::NodeReport::CellLoad& added = *report.add_cells();
    added.set_cell(static_cast<std::uint32_t>(cell.value()));
    added.set_messages_per_minute(load.messages_per_minute);
    added.set_sessions(load.sessions);
  }
}

CellLoads sum_cell_loads(const NodeReports& reports) {
  CellLoads loads;
  for (const auto& [process, report] : reports) {
    for (const peer::NodeReport::CellLoad& part : report->cells()) {
      loads[CellId(part.cell())].messages_per_minute += part.messages_per_minute();
      loads[CellId(part.cell())].sessions += part.sessions();
    }
    for (const peer::NodeReport::Faults::LargeShard& large : report->faults().large_shards()) {
      std::uint64_t& largest = loads[CellId(large.cell())].shard_gigabytes;
      largest = std::max(largest, large.gigabytes());
    }
  }
  return loads;
}

void add_cell_warnings(const wire::Cells& cells, const CellLoads& loads, StatusWarnings& warnings) {
  for (const auto& [id, load] : loads) {
    const state::Cell* cell = cells.find(id);
    if (cell == nullptr || cell->is_closed()) continue;
    const bool is_busy = load.percent_of(*cell) >= cell_filling_percent;
    if (!is_busy && !is_large_shard(load.shard_gigabytes)) continue;
    const std::string extent = is_busy ? absl::StrCat("uses ", load.percent_of(*cell), " % of its planned capacity")
                                       : absl::StrCat("has a shard of ", load.shard_gigabytes,
                                                      " GB, where the plan allows ", planned_shard_gigabytes, " GB");
    warnings.push_back({"cell_filling",
                        absl::StrCat(id.value()),
                        {},
                        absl::StrCat("Cell ", id.value(), " ", extent,
                                     ", and still gets new accounts. Add nodes, then run "
                                     "`chasqui cluster cell add` and `chasqui cluster cell close ",
                                     id.value(), "`.", is_busy ? "" : " Only a retention period stops the growth.")});
  }
}

}  // namespace chasqui
