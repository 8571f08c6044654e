// Identifies an attachment that is stored only in the object store (docs/decisions/0057-direct-attachments.md).
//
// An ID has 16 bytes: a deadline in big-endian milliseconds, and 8 random bytes. A shard refuses to record the object
// once its time has passed the deadline. A replica that is beyond it and has no row for the object therefore knows that
// nobody will need it. That requires a time that never decreases, so corrections of the log time are added back.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace chasqui {

constexpr std::size_t direct_id_bytes = 16;

// Adds two non-negative times. The sum saturates, because a wrong clock can have any value.
[[nodiscard]] constexpr std::int64_t add_time_correction(std::int64_t time_ms, std::int64_t corrected_ms) {
  return std::min(time_ms, INT64_MAX - corrected_ms) + corrected_ms;
}

[[nodiscard]] inline std::string make_direct_id(std::int64_t deadline_ms, std::uint64_t random) {
  std::string id;
  for (const std::uint64_t half : {static_cast<std::uint64_t>(deadline_ms), random}) {
    for (int shift = 56; shift >= 0; shift -= 8) id.push_back(static_cast<char>(half >> shift));
  }
  return id;
}

[[nodiscard]] inline std::int64_t direct_deadline_ms(std::string_view id) {
  std::uint64_t deadline = 0;
  for (const char byte : id.substr(0, 8)) deadline = deadline << 8 | static_cast<std::uint8_t>(byte);
  return static_cast<std::int64_t>(deadline);
}

// `time_ms` and `corrected_ms` are a replica's log time and its state.Shard.time_corrected_ms.
[[nodiscard]] inline bool is_past_direct_deadline(std::string_view id, std::int64_t time_ms,
                                                  std::int64_t corrected_ms) {
  return add_time_correction(time_ms, corrected_ms) > direct_deadline_ms(id);
}

}  // namespace chasqui
