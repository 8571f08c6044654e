// Distinguishes an upload that advances from one that keeps sending the same bytes, so that timeouts can expire.
#pragma once

#include <cstdint>
#include <utility>

namespace chasqui::cli {

class StallDetector {
 public:
  // Takes the current position in the file, and returns whether it counts as progress.
  [[nodiscard]] bool advances_to(std::uint64_t position) {
    const std::uint64_t previous = std::exchange(position_, position);
    if (position > highest_) {
      highest_ = position;
      rewinds_ = 0;
    } else if (position < previous) {
      ++rewinds_;
    }
    return position != previous && rewinds_ <= rewinds_max;
  }

 private:
  static constexpr unsigned rewinds_max = 3;  // in a row; an upload starts over when the node that held it fails

  std::uint64_t position_ = 0;
  std::uint64_t highest_ = 0;
  unsigned rewinds_ = 0;
};

}  // namespace chasqui::cli
