#include "sim/world/rare_branches.h"

#include <algorithm>

#include "core/base/few.h"

namespace chasqui::sim {

RareBranches::~RareBranches() {
  points::listener = nullptr;
  points::canary = 0;
  points::few = 0;
}

void RareBranches::begin() {
  points::listener = this;
  points::canary = options_.canary.empty() ? 0 : points::id_of(options_.canary);
  points::few = plan_.knobs.few;
}

void RareBranches::aim(std::size_t item) {
  aimed_[plan_.items[item].mark].push_back(item);
}

// A rare branch of the core ran, in the step under way. What aims at it begins once that step is over, before anything
// that it caused: so a crash takes what it wrote and did not sync.
void RareBranches::mark(std::string_view name) {
  auto it = marks_.find(name);
  if (it == marks_.end()) it = marks_.emplace(std::string(name), 0).first;
  ++it->second;
  const auto aimed = aimed_.find(name);
  if (aimed == aimed_.end() || course_.is_steady()) return;
  for (const std::size_t i : aimed->second) {
    if (static_cast<std::uint64_t>(plan_.items[i].at) == it->second) push(now(), EventKind::ItemStarts, stepping_, i);
  }
}

// A site is active in a quarter of the runs, and then fires once in 2 to 1,000 times; what brings itself about again,
// by several frames each time, once in 16 at most.
bool RareBranches::maybe(std::string_view name) {
  if (plan_.knobs.maybe_ppm == 0 || course_.is_steady()) return false;
  const std::uint64_t site = points::id_of(name);
  // These are reached so seldom that one in 16 would be none.
  if ((name == "stream_lost" || name == "account_created_after_check") && !maybes_.contains(name)) {
    maybes_.emplace(std::string(name), 0);
    return true;
  }
  if (!chance_ppm(noise(Concern::Maybe, site, 0), plan_.knobs.maybe_ppm)) return false;
  auto it = maybes_.find(name);
  if (it == maybes_.end()) it = maybes_.emplace(std::string(name), 0).first;
  const std::uint64_t least = name == "tells_lost" || name == "stream_lost" ? 16 : 2;
  const std::uint64_t one_in = std::max(least, log_uniform(noise(Concern::Maybe, site, 1), 2, 1'000));
  const bool happens = below(noise(Concern::Maybe, site, 1 + ++it->second), one_in) == 0;
  if (happens && (name == "shard_full" || name == "reads_full" || name == "notify_refused"))
    see(ServerFaultBegan{stepping_, 0});
  if (happens && name == "tells_lost") see(TellsLost{stepping_});
  return happens;
}

}  // namespace chasqui::sim
