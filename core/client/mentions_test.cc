#include "core/client/mentions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace chasqui::client {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Of each place what it may mean, as "ana.b|ana".
std::vector<std::string> read(std::string_view text) {
  std::vector<std::string> places;
  for (const PossibleHandles& handles : named_in(text)) {
    std::string& place = places.emplace_back();
    for (const std::string& handle : handles) place += (place.empty() ? "" : "|") + handle;
  }
  return places;
}

TEST(Mentions, somebody_is_named_wherever_a_sentence_puts_them) {
  for (const char* text : {"@ana",        "thanks @ana.", "¿@ana?",       "¡@ana!",  "\"@ana\"",      "“@ana”",
                           "@ana's turn", "@ana’s turn",  "@ana…",        "(@ana)",  "hi @ana, look", "ask:@ana",
                           "done.@ana",   ".@ana",        "@ana-",        "«@ana»",  "*@ana*",        "你好@ana你好",
                           "@ana는",      "ok👍@ana👍",   "hola\n@ana\n", "yes—@ana"}) {
    EXPECT_THAT(read(text), ElementsAre("ana")) << text;
  }
}

TEST(Mentions, letters_and_the_at_sign_may_be_large_and_wide) {
  for (const char* text : {"@ANA", "＠ana", "＠ＡＮＡ", "﹫Ana"}) EXPECT_THAT(read(text), ElementsAre("ana")) << text;
  EXPECT_EQ(fold_handle("＠Ａna.1"), "ana.1");
  EXPECT_EQ(fold_handle("@Ana_B"), "ana_b");
  EXPECT_EQ(fold_handle("josé"), "josé") << "nobody is called that, and the server says so";
}

TEST(Mentions, a_dot_or_an_underscore_may_belong_to_the_handle_or_to_the_text) {
  EXPECT_THAT(read("@ana.b"), ElementsAre("ana.b|ana"));
  EXPECT_THAT(read("@ana.b.c..."), ElementsAre("ana.b.c|ana.b|ana"));
  EXPECT_THAT(read("_@ana_"), ElementsAre("ana_|ana"));
  EXPECT_THAT(read("@ana_b"), ElementsAre("ana_b"));
  EXPECT_THAT(read("@ana.élan"), ElementsAre("ana"));
}

TEST(Mentions, an_address_names_nobody) {
  for (const char* text : {"ana@example.com", "a.b+c@example.com", "josé@example.com", "see https://example.com/@ana/1",
                           "@ana@example.com", "ＡＮＡ＠example.com", "x_@example", "@", "@ ana", "@.ana", "@an",
                           "@josé", "@123456789012345678901234567890123"}) {
    EXPECT_THAT(read(text), IsEmpty()) << text;
  }
  EXPECT_THAT(read("https://example.com/@ana @beto"), ElementsAre("beto"));
}

TEST(Mentions, code_mentions_nobody) {
  for (const char* text : {"`@ana`", "use `git log @ana` here", "```@ana```", "```\n@Override\n`\n@everyone\n```"})
    EXPECT_THAT(read(text), IsEmpty()) << text;
  for (const char* text : {"`x`@ana`", "`a` @ana `b`", "` @ana", "`\n@ana\n`", "it`s @ana`s", "```\n@ana", "``@ana"})
    EXPECT_THAT(read(text), ElementsAre("ana")) << text;
  EXPECT_THAT(read("``@beto`` @ana ``a ` @carla``"), ElementsAre("ana"));
}

TEST(Mentions, who_is_named_twice_is_meant_once_and_there_is_an_end_to_it) {
  EXPECT_THAT(read("@ana @beto @Ana"), ElementsAre("ana", "beto"));
  std::string many;
  for (int i = 0; i < 1'000; ++i) many += "@user" + std::to_string(i) + " ";
  EXPECT_EQ(named_in(many).size(), 200U);
  EXPECT_THAT(read("@" + std::string(100'000, 'a')), IsEmpty());
}

TEST(Mentions, bytes_that_are_no_text_do_no_harm) {
  EXPECT_THAT(read("\xff@ana\xc3"), ElementsAre("ana"));
  EXPECT_THAT(read("@ana\xe2\x80"), ElementsAre("ana"));
}

TEST(Mentions, a_poll_names_people_and_a_reaction_does_not) {
  Payload poll;
  poll.mutable_poll()->set_question("who, @ana?");
  poll.mutable_poll()->add_options("@beto");
  EXPECT_EQ(named_in(poll).size(), 2U);
  Payload photo;
  photo.mutable_files()->set_caption("look, @ana");
  EXPECT_EQ(named_in(photo).size(), 1U);
  Payload reaction;
  reaction.set_text("@ana");
  reaction.mutable_about()->set_kind(About::REACTION);
  EXPECT_THAT(named_in(reaction), IsEmpty());
  reaction.mutable_about()->set_kind(About::EDIT);
  EXPECT_EQ(named_in(reaction).size(), 1U);
  reaction.add_mentions(7);
  EXPECT_THAT(named_in(reaction), IsEmpty()) << "who is meant was said";
}

}  // namespace
}  // namespace chasqui::client
