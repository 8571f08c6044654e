#include "runtime/auth/common_passwords.h"

#include <common_password_list.h>
#include <gtest/gtest.h>
#include <string>

#include "absl/strings/str_split.h"

namespace chasqui::common_passwords_test {
namespace {

TEST(CommonPasswords, every_line_of_the_list_is_found) {
  std::size_t lines = 0;
  for (const absl::string_view line : absl::StrSplit(common_password_list, '\n', absl::SkipEmpty())) {
    ASSERT_TRUE(is_common_password(Secret(std::string(line)), "ana")) << line << ": is the list sorted by bytes?";
    ++lines;
  }
  EXPECT_GT(lines, 10'000U);
}

TEST(CommonPasswords, case_spaces_and_repetition_do_not_help) {
  for (const char* password :
       {"1QAZ2wsx3edc4rfv", "passwordpassword", "Sunshine Sunshine", "dragondragondrag", " 123456789987654321\u00a0"})
    EXPECT_TRUE(is_common_password(Secret(password), "ana")) << password;
}

// The list lacks these, because its source recognizes them as patterns.
TEST(CommonPasswords, the_obvious_ways_to_reach_the_minimum_length_are_refused) {
  for (const char* password :
       {"aaaaaaaaaaaaaaaaa", "\u0436\u0436\u0436\u0436\u0436\u0436\u0436\u0436", "zq7zq7zq7zq7zq7z", "123456789012345",
        "abcdefghijklmnop", "qwertyuiopasdfghjkl", "                    ", "z              "})
    EXPECT_TRUE(is_common_password(Secret(password), "ana")) << password;
}

TEST(CommonPasswords, the_username_is_refused_only_for_its_own_account) {
  for (const char* password : {"Ana.Quispe.Mamani", "ana.quispe.mamaniana.quispe.mamani"}) {
    EXPECT_TRUE(is_common_password(Secret(password), "ana.quispe.mamani")) << password;
    EXPECT_FALSE(is_common_password(Secret(password), "beto")) << password;
  }
}

TEST(CommonPasswords, a_phrase_may_contain_common_words) {
  for (const char* password : {"correct horse battery staple", "correct horse battery", "a long password",
                               "another long password", "sunshine for ana", "caf\u00e9 con leche y az\u00facar"})
    EXPECT_FALSE(is_common_password(Secret(password), "ana")) << password;
}

}  // namespace
}  // namespace chasqui::common_passwords_test
