// A picture made small: WebP, turned upright, in the colours of screens, and without what its camera said. By libvips
// (Debian: libvips-tools), in confines (confined.h).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "absl/status/statusor.h"

namespace chasqui::cli {

// Upright. ResourceExhausted: it has more pixels than are decoded. Other errors of both: as of run_confined().
struct PictureMeasures {
  std::uint32_t width = 0;
  std::uint32_t height = 0;
};
[[nodiscard]] absl::StatusOr<PictureMeasures> measures_of(int picture, std::chrono::milliseconds time);

struct SmallSize {
  int pixels;  // of the longer side
  int quality;
};
// The first of `sizes`, which get ever smaller, that has no more than `bytes_max`; "": none has. Each try may take
// `time`.
[[nodiscard]] absl::StatusOr<std::string> small_picture(int picture, std::span<const SmallSize> sizes,
                                                        std::size_t bytes_max, std::chrono::milliseconds time);

}  // namespace chasqui::cli
