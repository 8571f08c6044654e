// How much of a run, and of a campaign, the progress rule (I71) has judged. A rule that never applies shows nothing.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {

struct ProgressCounts {
  std::uint64_t in_fault = 0;  // requests that a node took while a fault was in effect
  std::uint64_t judged_in_fault = 0;
};

class ProgressShare {
 public:
  static constexpr std::uint64_t seeds_min = 20;    // Fewer seeds prove nothing about the share.
  static constexpr std::uint64_t percent_min = 60;  // Large campaigns reach over 80 %.

  // Call it for each cluster seed.
  void add(const ProgressCounts& counts) {
    seeds_ += counts.in_fault > 0 ? 1 : 0;
    judged_seeds_ += counts.judged_in_fault > 0 ? 1 : 0;
    total_.in_fault += counts.in_fault;
    total_.judged_in_fault += counts.judged_in_fault;
  }
  [[nodiscard]] bool is_too_low() const { return seeds_ >= seeds_min && 100 * judged_seeds_ < percent_min * seeds_; }
  // Empty if no seed has had a fault.
  [[nodiscard]] std::string text() const {
    if (seeds_ == 0) return {};
    return absl::StrCat("progress   I71 judged requests during a fault in ", judged_seeds_, " of ", seeds_,
                        " cluster seeds with faults (", 100 * judged_seeds_ / seeds_, " %), and ",
                        total_.judged_in_fault, " of ", total_.in_fault, " such requests (",
                        100 * total_.judged_in_fault / total_.in_fault, " %)\n");
  }

 private:
  std::uint64_t seeds_ = 0;
  std::uint64_t judged_seeds_ = 0;
  ProgressCounts total_;
};

}  // namespace chasqui::sim
