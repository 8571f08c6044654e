// Time limits that grow with the size of a file.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/now.h"

namespace chasqui {

// How long a server or an object store may take to store, copy or read that many bytes once: one second for each MB.
[[nodiscard]] constexpr Duration time_for_bytes(std::uint64_t bytes) {
  constexpr std::uint64_t bytes_max = std::uint64_t{1} << 40;  // It keeps sums of these times from overflowing.
  return milliseconds(static_cast<std::int64_t>(std::min(bytes, bytes_max) / 1'000));
}

// Times out a request that writes an object. A store may be silent from the end of the request until it has the object.
class WriteTimeout {
 public:
  // `stall` is the time that may pass without traffic. A copy has no body, but still writes `object_bytes`.
  WriteTimeout(MonoTime now, Duration stall, std::uint64_t body_bytes, std::uint64_t object_bytes)
      : stall_(stall), body_bytes_(body_bytes), object_bytes_(object_bytes), moved_at_(now) {}

  [[nodiscard]] bool has_expired(MonoTime now, std::uint64_t sent_bytes, std::uint64_t received_bytes) {
    const std::uint64_t traffic_bytes = sent_bytes + received_bytes;
    if (std::exchange(traffic_bytes_, traffic_bytes) != traffic_bytes) moved_at_ = now;
    return now > moved_at_ + stall_ + time_for_bytes(sent_bytes < body_bytes_ ? 0 : object_bytes_);
  }

 private:
  Duration stall_;
  std::uint64_t body_bytes_;
  std::uint64_t object_bytes_;
  MonoTime moved_at_;
  std::uint64_t traffic_bytes_ = 0;
};

}  // namespace chasqui
