// The expected values are those of folded() and searchTerms() in web/sdk/src/base/folded.ts.
#include "core/shard/folded_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace chasqui::shard::folded_text_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(FoldedText, ignores_case_accents_and_variant_forms) {
  EXPECT_EQ(folded("Crème BRÛLÉE, Straße, don’t `x`"), "creme brulee, strasse, don't 'x'");
  EXPECT_EQ(folded("ΟΔΌΣ Ёлка İzmir ﬁn ①"), "οδοσ елка izmir fin 1");
  EXPECT_EQ(folded("مَرْحَبًا ٤٢"), "مرحبا 42");
  EXPECT_EQ(folded("soft\u00adhyphen"), "softhyphen");
}

TEST(FoldedText, keeps_the_marks_that_distinguish_words) {
  EXPECT_NE(folded("कल"), folded("काल"));
  EXPECT_EQ(folded("ｶﾞｲﾄﾞ"), "ガイド");
  EXPECT_EQ(folded("か\u3099"), "が");
  EXPECT_EQ(folded("が").find(folded("か")), std::string::npos);
}

TEST(FoldedText, equivalent_sequences_are_equal) {
  EXPECT_EQ(folded("한"), "\u1112\u1161\u11ab");
  EXPECT_EQ(folded("\u1014\u103a\u1037"), "\u1014\u1037\u103a");
  EXPECT_EQ(folded("\u1014\u103a\u200c\u1037"), "\u1014\u103a\u1037");
}

TEST(FoldedText, broken_utf8_becomes_replacement_characters) {
  EXPECT_EQ(folded("a\xff\xe2\x82 b\xc3"), "a\ufffd\ufffd b\ufffd");
}

TEST(SearchTerms, are_the_distinct_words_without_their_quotes) {
  EXPECT_THAT(search_terms(" Tea\u3000for\ttea \n"), ElementsAre("tea", "for"));
  EXPECT_THAT(search_terms("“green tea” 'don't stop' \"open"), ElementsAre("green", "tea", "don't", "stop", "open"));
  EXPECT_THAT(search_terms("5\" 'tis \"a\"b"), ElementsAre("5\"", "'tis", "\"a\"b"));
  EXPECT_THAT(search_terms(" \u200b "), IsEmpty());
}

TEST(WebAddress, needs_a_scheme_or_a_domain) {
  for (const char* text : {"see https://a", "example.org", "пример.рф"}) EXPECT_TRUE(has_web_address(text)) << text;
  for (const char* text : {"Fine. Thanks", "3.14", "wait...no", "e.g."}) EXPECT_FALSE(has_web_address(text)) << text;
}

}  // namespace
}  // namespace chasqui::shard::folded_text_test
