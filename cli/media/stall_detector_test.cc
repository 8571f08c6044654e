#include <gtest/gtest.h>

#include "cli/media/stall_detector.h"

namespace chasqui::cli {

TEST(StallDetector, resending_the_same_bytes_soon_stops_counting_as_progress) {
  StallDetector upload;
  EXPECT_TRUE(upload.advances_to(100));
  EXPECT_FALSE(upload.advances_to(100));
  for (int attempt = 1; attempt <= 5; ++attempt) {
    EXPECT_EQ(upload.advances_to(10), attempt <= 3);
    EXPECT_EQ(upload.advances_to(100), attempt <= 3);
  }
  EXPECT_TRUE(upload.advances_to(101));
}

}  // namespace chasqui::cli
