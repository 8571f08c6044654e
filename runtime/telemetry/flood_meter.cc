#include "runtime/telemetry/flood_meter.h"

#include <algorithm>

namespace chasqui {

void FloodMeter::count(UserId user, LimitId limit, MonoTime now) {
  if (!user) return;
  if (runs_.size() == runs_max && !runs_.contains({user, limit}))
    runs_.erase(std::ranges::min_element(runs_, {}, [now](const auto& entry) { return entry.second.size_at(now); }));
  Run& run = runs_[{user, limit}];
  if (run.size_at(now) == 0) run = {.first = now};
  run.last = now;
  ++run.rejections;
}

std::vector<FloodMeter::Flood> FloodMeter::floods(MonoTime now) const {
  std::vector<Flood> found;
  for (const auto& [flood, run] : runs_) {
    if (run.size_at(now) >= rejections_min && run.last - run.first >= duration_min) found.push_back(flood);
  }
  return found;
}

}  // namespace chasqui
