#include "core/media/shares.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/keys.h"

namespace chasqui::media {

std::vector<std::uint8_t> ShareTurns::take(WallTime now, Duration turn_length) {
  CHASQUI_ASSERT(turn_length >= milliseconds(1), "a turn takes time");
  constexpr std::uint64_t bytes_per_share = 256 / share_count;
  const auto turn = static_cast<std::uint64_t>(std::max<std::int64_t>(now.ms, 0) / (turn_length.ns / 1'000'000));
  const std::optional<std::uint64_t> last = std::exchange(last_turn_, turn);
  const std::uint64_t turns = last && *last <= turn ? std::min(turn - *last, share_count) : 1;
  std::vector<std::uint8_t> bytes;
  for (std::uint64_t i = 0; i < turns * bytes_per_share; ++i)
    bytes.push_back(static_cast<std::uint8_t>((turn + 1 - turns) * bytes_per_share + i));
  return bytes;
}

bool is_divided(ShardId shard, const ReadRows& read) {
  const auto page = read({keys::blob_begin(shard), keys::blob_end(shard), undivided_rows_max + 1, UINT64_MAX});
  return page && page->rows.size() > undivided_rows_max;
}

std::vector<Slice> slices_of(ShardId shard, const std::optional<std::vector<std::uint8_t>>& share,
                             const ReadRows& read) {
  if (!share || !is_divided(shard, read)) return {std::nullopt};
  return {share->begin(), share->end()};
}

bool scan_slice(ShardId shard, Slice slice, const ReadRows& read, const std::function<void(const Reference&)>& visit) {
  if (!slice) return scan_references(shard, read, visit).has_value();
  const std::string prefix = keys::blob_begin(shard) + static_cast<char>(*slice);
  for (RangeRead range{prefix, keys::prefix_end(prefix), 1'000};;) {
    const std::optional<RangeResult> page = read(range);
    if (!page) return false;
    for (const Row& row : page->rows) {
      const std::optional<Reference> reference = Reference::of(row);
      if (!reference) return false;
      visit(*reference);
    }
    if (!page->more || page->rows.empty()) return true;
    range.begin = page->rows.back().key + '\0';
  }
}

}  // namespace chasqui::media
