// How much of one history a survey of the backup has found.
#pragma once

#include <cstdint>

namespace chasqui::restore {

struct Coverage {
  std::int64_t point_ms = 0;  // the recovery point; 0 if there is none
  // The sum of the shards' last indexes, modulo 2^64. It grows even if one shard holds the point back.
  std::uint64_t index_sum = 0;

  [[nodiscard]] bool includes(const Coverage& other) const {
    return point_ms >= other.point_ms && static_cast<std::int64_t>(index_sum - other.index_sum) >= 0;
  }
};

}  // namespace chasqui::restore
