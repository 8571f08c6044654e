#include <gtest/gtest.h>

#include "core/shard/totp.h"

namespace chasqui::shard {

TEST(Totp, matches_the_test_vectors_of_rfc_6238) {
  const auto code_at = [](std::uint64_t time_s) { return totp_code("12345678901234567890", time_s / 30); };
  EXPECT_EQ(code_at(59), "287082");
  EXPECT_EQ(code_at(1'111'111'109), "081804");
  EXPECT_EQ(code_at(1'234'567'890), "005924");
  EXPECT_EQ(code_at(20'000'000'000), "353130");
}

TEST(Totp, accepts_codes_as_people_paste_them) {
  EXPECT_EQ(totp_code_hash(" 287\u00A0082\n"), totp_code_hash("287082"));
  EXPECT_EQ(totp_code_hash("ABCD EFGH"), totp_code_hash("abcd-efgh"));
  EXPECT_NE(totp_code_hash("287083"), totp_code_hash("287082"));
}

}  // namespace chasqui::shard
