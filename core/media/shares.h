// Divides the objects of a large shard by the first byte of their hash, so that a periodic job lists only a share of
// them in each turn.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/media/retention.h"

namespace chasqui::media {

// With hourly turns, a deleted attachment's object is found soon enough to be erased within seven days.
inline constexpr std::uint64_t share_count = 32;
// A share takes one request for each of its 8 first bytes. So many objects take as many requests in all.
inline constexpr std::uint64_t undivided_rows_max = 8'000;

class ShareTurns {
 public:
  // Returns the first bytes of the shares of all turns since the last call. Turns are counted by the wall clock, so
  // each share has its turn however often the process restarts.
  [[nodiscard]] std::vector<std::uint8_t> take(WallTime now, Duration turn_length);

 private:
  std::optional<std::uint64_t> last_turn_;
};

[[nodiscard]] bool is_divided(ShardId shard, const ReadRows& read);

// Visits the file references whose hash begins with that byte. Returns false after a read error. Unlike
// scan_references(), this does not prove that a row is absent.
[[nodiscard]] bool scan_share(ShardId shard, std::uint8_t first_byte, const ReadRows& read,
                              const std::function<void(const Reference&)>& visit);

}  // namespace chasqui::media
