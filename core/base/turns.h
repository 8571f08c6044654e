// When each of those who cannot be let in now is to come again: one after the other, as fast as they can be let in, so
// that whoever comes when told finds room.
#pragma once

#include <algorithm>

#include "core/base/now.h"

namespace chasqui {

class Turns {
 public:
  // Above it the turns begin anew: of those who were told to come so late, many are somewhere else by then.
  static constexpr Duration longest = seconds(60);

  // From now: not before `first`, and a `step` after whoever was told last.
  [[nodiscard]] Duration next(MonoTime now, Duration first, Duration step) {
    last_ = std::max(now + first, last_ + step);
    if (last_ > now + longest) last_ = now + first;
    return last_ - now;
  }

 private:
  MonoTime last_;  // the turn that was given last
};

}  // namespace chasqui
