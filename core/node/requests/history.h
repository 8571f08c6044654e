// The rules of the history that a search shares.
#pragma once

#include <cstdint>

#include "core/node/service.h"

namespace chasqui::requests {

// Removes what happened to the event after `last`, the last seq that its reader sees.
void forget_later(client::Event& event, std::uint64_t last);

// While the clock is unconfirmed, expired messages are not erased, but they are not served either.
void hide_expired(const ClockGuard& clock, Now now, client::Event& event);

}  // namespace chasqui::requests
