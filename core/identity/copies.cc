#include "core/identity/copies.h"

#include <algorithm>

namespace chasqui::identity {

Presence PeerRuns::judge(ProcessId peer, std::uint64_t run, Link link) const {
  const auto known = runs_.find(peer);
  if (run == 0 || known == runs_.end() || known->second.front() == run) return Presence::Alone;
  // It was connected before another run, and is still alive.
  if (std::ranges::count(known->second, run) > 0) return Presence::Duplicate;
  if (!link.is_open || known->second.front() == 0) return Presence::Alone;
  return link.echoed == run ? Presence::Duplicate : Presence::Unknown;
}

void PeerRuns::connected(ProcessId peer, std::uint64_t run) {
  std::deque<std::uint64_t>& runs = runs_[peer];
  if (runs.empty() || runs.front() != run) runs.push_front(run);
  if (runs.size() > remembered_max) runs.pop_back();
}

Presence LeaseWatch::observe(Now now, std::optional<Lease> foreign) {
  constexpr int renewals_as_proof = 2;  // One write may take effect after its process has ended.
  if (renewals_ < renewals_as_proof && foreign && (!newest_ms_ || foreign->renewed_ms > *newest_ms_)) {
    if (newest_ms_) ++renewals_;
    newest_ms_ = foreign->renewed_ms;
    seen_ = now.mono;
  }
  if (renewals_ == renewals_as_proof) return Presence::Duplicate;
  if (!foreign || now.mono - seen_ >= foreign->length) return Presence::Alone;
  const bool was_found_expired = renewals_ == 0 && foreign->renewed_ms <= now.wall.ms - foreign->length.ns / 1'000'000;
  return was_found_expired ? Presence::Alone : Presence::Unknown;
}

}  // namespace chasqui::identity
