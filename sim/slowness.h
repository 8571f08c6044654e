// The ways in which a simulated machine can be slow without failing (ItemKind::Degrade).
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/performance.h"
#include "sim/draw.h"
#include "sim/event_queue.h"

namespace chasqui::sim {

struct Slowness {
  enum class Kind : std::uint8_t {
    Disk,              // each sync takes `delay` more
    IntermittentDisk,  // the disk stalls for twice `delay` in every 2 s
    Starved,           // the process is stopped for `delay`, and then runs for a tenth of that
    Busy,              // likewise, but its threads spend that time on work of their own
    Links,             // each frame to or from it takes `delay` more
    OutgoingLinks,     // likewise, in one direction
    LossyLinks,        // half of these frames are retransmitted after `delay`
    Count,
  } kind{};
  Time delay = 0;
  Time until = 0;

  [[nodiscard]] bool is(Kind which, Time now) const { return kind == which && now < until; }
  [[nodiscard]] NodeResource resource() const {
    return kind < Kind::Starved ? NodeResource::Disk : kind < Kind::Links ? NodeResource::Cpu : NodeResource::Network;
  }

  [[nodiscard]] Time sync_delay(Time now) const {
    if (is(Kind::IntermittentDisk, now)) return std::max<Time>(0, 2 * delay - now % (2 * second));
    return is(Kind::Disk, now) ? delay : 0;
  }
  [[nodiscard]] Time frame_delay(Time now, bool is_sender, std::uint64_t noise) const {
    const bool is_lost = is(Kind::LossyLinks, now) && chance_ppm(noise, 500'000);
    return is_lost || is(Kind::Links, now) || (is_sender && is(Kind::OutgoingLinks, now)) ? delay : 0;
  }
  // Returns the first time from `now` on at which the process can take a step.
  [[nodiscard]] Time runs_at(Time now) const {
    return stalls(now) ? now + std::max<Time>(0, delay - now % (delay + run_between_stalls())) : now;
  }
  // Returns how long the process needs for so much CPU time, from the moment at which it begins to run.
  [[nodiscard]] Time time_for(Time work, Time now) const {
    return stalls(now) ? work + work / run_between_stalls() * delay : work;
  }

 private:
  [[nodiscard]] bool stalls(Time now) const { return is(Kind::Starved, now) || is(Kind::Busy, now); }
  [[nodiscard]] Time run_between_stalls() const { return delay / 10; }
};

}  // namespace chasqui::sim
