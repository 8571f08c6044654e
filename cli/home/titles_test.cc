#include "cli/home/titles.h"

#include <gtest/gtest.h>

namespace chasqui::cli {
namespace {

const ConversationId first = *ConversationId::from_hex("8a000000000000000000000000000001");
const ConversationId second = *ConversationId::from_hex("8a000000000000000000000000000002");
const ConversationId third = *ConversationId::from_hex("9b000000000000000000000000000003");
const std::vector<TitledGroup> groups{{first, "Fútbol  Club"}, {second, "Team"}, {third, "Team B"}};

TEST(Titles, letter_case_accents_widths_and_spaces_make_no_difference) {
  for (const char* typed :
       {"fútbol club", "FUTBOL CLUB", "Fu\u0301tbol Club", " futbol   club ", "ＦＵＴＢＯＬ club", "futb"}) {
    const auto found = find_group(typed, groups);
    ASSERT_TRUE(found.ok()) << typed;
    EXPECT_EQ(*found, first) << typed;
  }
  EXPECT_EQ(fold_title("STRASSE"), fold_title("Straße"));
  EXPECT_EQ(fold_title("\xff"), "\xff");
}

TEST(Titles, a_whole_title_goes_before_the_beginning_of_another) {
  EXPECT_EQ(*find_group("team", groups), second);
  EXPECT_EQ(*find_group("team b", groups), third);
}

TEST(Titles, the_beginning_of_an_id_will_do_if_it_is_the_only_one) {
  EXPECT_EQ(*find_group("9b0", groups), third);
  EXPECT_EQ(*find_group("9B00", groups), third);
  EXPECT_TRUE(absl::IsNotFound(find_group("9b", groups).status())) << "two digits are none";
}

TEST(Titles, what_may_be_several_is_refused_with_all_of_them) {
  for (const char* typed : {"tea", "8a00"}) {
    const absl::Status status = find_group(typed, groups).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    EXPECT_NE(std::string(status.message()).find("Team (8a000000000000000000000000000002)"), std::string::npos)
        << status;
  }
  EXPECT_TRUE(absl::IsNotFound(find_group("", groups).status()));
  EXPECT_TRUE(absl::IsNotFound(find_group("club", groups).status()));
}

}  // namespace
}  // namespace chasqui::cli
