// Decides when a node that can serve nothing closes its sessions.
//
// A client that only listens sends no request that could fail, and one behind a load balancer has no other URL to try.
// Both would otherwise stay on a removed or isolated node and receive nothing.
#pragma once

#include <algorithm>

#include "core/base/now.h"

namespace chasqui {

class Isolation {
 public:
  // Sessions survive a shorter outage, after which they resume without a reconnect's backoff.
  static constexpr Duration grace = seconds(20);

  // Records the node's state. Returns true once for each `grace` of uninterrupted isolation.
  [[nodiscard]] bool has_lasted(MonoTime now, bool is_isolated) {
    due_ = is_isolated ? std::min(due_, now + grace) : MonoTime::never();
    if (now < due_) return false;
    due_ = now + grace;
    return true;
  }
  [[nodiscard]] MonoTime next_deadline() const { return due_; }

 private:
  MonoTime due_ = MonoTime::never();
};

}  // namespace chasqui
