#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/shard/search_words.h"

namespace chasqui::shard {

using ::testing::ElementsAre;

TEST(SearchWords, ignore_case_accents_and_punctuation) {
  EXPECT_THAT(search_words("  José\u00A0ŁÓDŹ-Weiß "), ElementsAre("jose", "lodz", "weiss"));
  EXPECT_THAT(search_words("Jose\u0301"), ElementsAre("jose"));
  EXPECT_EQ(without_accents("José.Pérez"), "Jose.Perez");
  EXPECT_THAT(search_words("＠Ａna.b_2"), ElementsAre("2", "ana", "b"));
  EXPECT_THAT(search_words("ЁЖ ΩΡΑ 山田"), ElementsAre("ωρα", "ёж", "山田"));
}

TEST(SearchWords, are_bounded_and_contain_no_key_separator) {
  EXPECT_EQ(search_words("a b c d e f g h i j").size(), 8U);
  EXPECT_THAT(search_words(std::string(1'000, 'a')), ElementsAre(std::string(48, 'a')));
  EXPECT_THAT(search_words(std::string("a\0b", 3)), ElementsAre("a", "b"));
}

}  // namespace chasqui::shard
