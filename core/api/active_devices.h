// The devices that the users of one shard are looking at, as reported by client.Attention. This is not replicated: if
// it is lost, a push is sent earlier.
#pragma once

#include <map>
#include <utility>

#include "core/base/ids.h"
#include "core/base/now.h"

namespace chasqui::api {

class ActiveDevices {
 public:
  static constexpr std::int64_t lifetime_ms = 20'000;  // of one report

  void set(MonoTime now, UserId user, DeviceId device, bool is_active) {
    constexpr std::size_t devices_max = 262'144;
    if (now >= next_cleanup_) {
      std::erase_if(expiry_, [&](const auto& entry) { return entry.second <= now; });
      next_cleanup_ = now + milliseconds(lifetime_ms);
    }
    expiry_.erase({user, device});
    if (is_active && expiry_.size() < devices_max) expiry_[{user, device}] = now + milliseconds(lifetime_ms);
  }

  [[nodiscard]] bool contains(MonoTime now, UserId user, DeviceId device) const {
    const auto found = expiry_.find({user, device});
    return found != expiry_.end() && found->second > now;
  }

  [[nodiscard]] bool contains_any(MonoTime now, UserId user) const {
    for (auto it = expiry_.lower_bound({user, DeviceId()}); it != expiry_.end() && it->first.first == user; ++it) {
      if (it->second > now) return true;
    }
    return false;
  }

 private:
  std::map<std::pair<UserId, DeviceId>, MonoTime> expiry_;
  MonoTime next_cleanup_{};
};

}  // namespace chasqui::api
