#include "cli/home/names.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>

#include "cli/home/file.h"

namespace chasqui::cli {
namespace {

const ConversationId group = *ConversationId::from_hex("8a000000000000000000000000000001");

class NamesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "names.XXXXXX").string();
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    folder = pattern;
    auto opened = Home::open(folder);
    ASSERT_TRUE(opened.ok()) << opened.status();
    home.emplace(*std::move(opened));
  }
  void TearDown() override { std::filesystem::remove_all(folder); }

  std::string folder;
  std::optional<Home> home;
};

TEST_F(NamesTest, usernames_are_forgotten_once_after_each_restore) {
  for (const HistoryEpoch epoch : {HistoryEpoch(1), HistoryEpoch(7)}) {
    Names(*home).set_epoch(epoch);
    EXPECT_EQ(Names(*home).user("ana"), std::nullopt);
    Names(*home).remember(UserId(5), "ana");
    Names(*home).set_epoch(epoch);
    EXPECT_EQ(Names(*home).user("ana"), UserId(5));
  }
}

TEST_F(NamesTest, a_chat_with_a_lost_account_keeps_its_name_in_later_runs) {
  Names(*home).remember(UserId(5), "ana");
  Names(*home).set_epoch(HistoryEpoch(7));
  Names(*home).remember(UserId(6), "ana");
  EXPECT_EQ(Names(*home).describe(ConversationId::direct(UserId(1), UserId(5)), UserId(1)), "the chat with ana");
  EXPECT_EQ(Names(*home).user("ana"), UserId(6));
}

TEST_F(NamesTest, what_was_heard_is_known_in_the_next_run) {
  Names names(*home);
  names.remember(UserId(7), "ana");
  names.remember_nobody("eva", 1'000);
  names.remember_title(group, "Football: 5 o'clock", Seq(3));
  const Names again(*home);
  EXPECT_EQ(again.user("ana"), UserId(7));
  EXPECT_EQ(again.handle(UserId(7)), "ana");
  EXPECT_EQ(again.title(group), "Football: 5 o'clock");
  EXPECT_TRUE(again.is_nobody("eva", 1'500, 600));
  EXPECT_FALSE(again.is_nobody("eva", 1'600, 600)) << "she may have come since";
  EXPECT_FALSE(again.is_nobody("eva", 900, 600)) << "the clock was set back";
  EXPECT_FALSE(again.user("eva").has_value());
}

TEST_F(NamesTest, only_a_profile_shows_that_a_user_is_not_a_bot) {
  Names names(*home);
  names.remember(UserId(7), "ana");
  EXPECT_TRUE(names.may_be_bot(UserId(7)));
  names.remember_person(UserId(7), "ana");
  names.remember_person(UserId(8), "beto");
  const Names again(*home);
  EXPECT_FALSE(again.may_be_bot(UserId(7)));
  EXPECT_FALSE(again.may_be_bot(UserId(8)));
  EXPECT_TRUE(again.may_be_bot(UserId(9)));
  EXPECT_EQ(again.user("beto"), UserId(8));
}

TEST_F(NamesTest, an_old_title_does_not_come_back) {
  Names names(*home);
  names.remember_title(group, "New", Seq(9));
  names.remember_title(group, "Old", Seq(1));
  EXPECT_EQ(names.title(group), "New");
  names.remember_title(group, "New", Seq(12));
  names.remember_title(group, "Between", Seq(11));
  EXPECT_EQ(names.title(group), "New");
}

TEST_F(NamesTest, a_group_that_was_left_keeps_its_title) {
  Names names(*home);
  names.remember_title(group, "New", Seq(9));
  names.remember_left(group, true);
  const Names again(*home);
  EXPECT_TRUE(again.is_left(group));
  EXPECT_EQ(again.title(group), "New");
  names.remember_left(group, false);
  EXPECT_FALSE(Names(*home).is_left(group));
}

TEST_F(NamesTest, a_file_of_an_earlier_version_or_a_damaged_one_is_read_as_far_as_it_goes) {
  ASSERT_TRUE(write_file_durably(home->path("names.json"), R"({"ana":"7","x":5,"#zz":"#1 a","#":"","beto":"#"})").ok());
  const Names names(*home);
  EXPECT_EQ(names.user("ana"), UserId(7));
  EXPECT_FALSE(names.user("beto").has_value());
  ASSERT_TRUE(write_file_durably(home->path("names.json"), "{").ok());
  EXPECT_FALSE(Names(*home).user("ana").has_value());
}

}  // namespace
}  // namespace chasqui::cli
