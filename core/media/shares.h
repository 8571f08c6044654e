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

// The file references of a shard whose hash begins with this byte, or all of them.
using Slice = std::optional<std::uint8_t>;

// Returns the slices that a job scans. It covers the whole shard if it has no `share`, or if the shard is small.
[[nodiscard]] std::vector<Slice> slices_of(ShardId shard, const std::optional<std::vector<std::uint8_t>>& share,
                                           const ReadRows& read);

// Returns false after a read error. Only a scan of all references proves that a row is absent.
[[nodiscard]] bool scan_slice(ShardId shard, Slice slice, const ReadRows& read,
                              const std::function<void(const Reference&)>& visit);

}  // namespace chasqui::media
