#include "sim/invariants/i23_settles.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {

void Settles::see(Time at, const Fact& fact) {
  if (const auto* healed = fact.get_if<Healed>()) {
    healed_ = at;
    bound_ += healed->backlog;
  } else if (const auto* lost = fact.get_if<ReplicaLost>()) {
    if (lost->on) lost_.emplace(lost->node, lost->shard);
    const bool has_joined = !lost->on && lost_.erase({lost->node, lost->shard}) > 0;
    if (has_joined && healed_ >= 0) bound_ = std::max(bound_, at - healed_ + next_replica_within);
  } else if (fact.is<Settled>()) {
    if (judged_) return;
    judged_ = true;
    check(healed_ >= 0 && at - healed_ <= bound_, at,
          [&] { return absl::StrCat("it took ", (at - healed_) / millisecond, " ms after healing to settle"); });
  } else if (const auto* late = fact.get_if<NotSettled>()) {
    if (judged_) return;
    judged_ = true;
    check(false, at, [&] {
      return absl::StrCat((at - healed_) / millisecond, " ms after healing still missing: ", late->missing);
    });
  }
}

void Settles::finish(Time at) {
  if (healed_ < 0 || judged_) return;
  judged_ = true;
  check(false, at, [&] { return absl::StrCat("nobody said whether the run had settled"); });
}

}  // namespace chasqui::sim
