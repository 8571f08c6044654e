#include "runtime/api/file_syntax.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"

namespace chasqui::file_syntax_test {
namespace {

std::string shown(std::string_view field, std::uint64_t size = 1'000) {
  const auto range = range_of(field, size);
  return range ? absl::StrCat(range->begin, "-", range->end) : "all";
}

TEST(FileSyntax, ranges_are_those_of_browsers_and_players) {
  EXPECT_EQ(shown("bytes=0-499"), "0-500");
  EXPECT_EQ(shown("bytes=500-"), "500-1000");
  EXPECT_EQ(shown("bytes=-200"), "800-1000");
  EXPECT_EQ(shown("bytes=900-5000"), "900-1000");
  EXPECT_EQ(shown("bytes=-5000"), "0-1000");
  EXPECT_EQ(shown("bytes=999-999"), "999-1000");
}

TEST(FileSyntax, what_lies_behind_the_end_is_nothing_and_what_is_no_range_is_all) {
  for (const char* empty : {"bytes=1000-", "bytes=5000-6000", "bytes=-0"}) {
    const auto range = range_of(empty, 1'000);
    ASSERT_TRUE(range.has_value()) << empty;
    EXPECT_GE(range->begin, range->end) << empty;
  }
  for (const char* odd :
       {"", "bytes=", "bytes=-", "bytes=5-2", "bytes=0-1,5-6", "lines=0-5", "bytes=a-b", "bytes=1-2-3"}) {
    EXPECT_EQ(shown(odd), "all") << odd;
  }
}

TEST(FileSyntax, a_token_is_a_user_a_device_and_its_secret) {
  const std::string secret(64, 'a');
  const auto proof = proof_of(absl::StrCat("bearer 7.2.", secret));
  ASSERT_TRUE(proof.has_value());
  EXPECT_EQ(proof->user, UserId(7));
  EXPECT_EQ(proof->secret_hash, view(blake2b_256(std::string(32, '\xaa'))));
  for (const std::string& odd :
       std::vector<std::string>{"", "Bearer 7.2", "Basic 7.2." + secret, "Bearer 7.2." + secret + "0",
                                "Bearer 7.x." + secret, "Bearer 7.2." + std::string(64, 'g')}) {
    EXPECT_FALSE(proof_of(odd).has_value()) << odd;
  }
}

TEST(FileSyntax, metadata_is_in_base64_and_what_is_not_is_left_out) {
  const auto metadata = metadata_of("conversation MTIz, name Zm9v,is_confidential,odd ??");
  EXPECT_EQ(metadata.at("conversation"), "123");
  EXPECT_EQ(metadata.at("name"), "foo");
  EXPECT_EQ(metadata.size(), 2U);
}

TEST(FileSyntax, a_file_is_named_by_conversation_message_and_hash) {
  const std::string conversation(32, '1');
  const std::string hash(64, 'f');
  EXPECT_EQ(file_of({conversation, "12", hash})->seq, Seq(12));
  EXPECT_FALSE(file_of({conversation, "12"}).has_value());
  EXPECT_FALSE(file_of({conversation, "-1", hash}).has_value());
  EXPECT_FALSE(file_of({conversation, "12", std::string(64, 'F')}).has_value());
}

}  // namespace
}  // namespace chasqui::file_syntax_test
