// What is shown is so: who is named, what a message says now, where it was said, and why something cannot be.
#include <set>

#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e::shown_test {
namespace {

class WhatIsShown : public ChasquiWorld {
 protected:
  void SetUp() override {
    ChasquiWorld::SetUp();
    for (const char* who : {"ana", "beto", "carla"}) register_user(who);
  }
  std::vector<boost::json::object> asked(const std::string& who, std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), "--json");
    const Ran ran = chasqui(who, arguments);
    EXPECT_EQ(ran.exit_code, 0) << ran.err;
    return objects(ran.out);
  }
  std::string create_group(const std::string& title, const std::vector<std::string>& others) const {
    std::vector<std::string> arguments{"group", "create", title};
    arguments.insert(arguments.end(), others.begin(), others.end());
    const auto created = asked("ana", arguments);
    return created.empty() ? "" : std::string(created[0].at("conversation").as_string().c_str());
  }
  // How many are meant by the last message there.
  std::size_t meant(const std::string& who, const std::string& where) const {
    const auto last = asked(who, {"history", where, "--limit", "1"});
    const auto* users = last.empty() ? nullptr : last[0].if_contains("mentions");
    return users == nullptr ? 0 : users->as_array().size();
  }
  std::string refusal(const std::string& who, const std::vector<std::string>& arguments) const {
    const Ran ran = chasqui(who, arguments);
    EXPECT_EQ(ran.exit_code, 1) << ran.out;
    return ran.err;
  }
  // Of one conversation, once it is `wanted`.
  int unread_soon(const std::string& who, const std::string& conversation, int wanted, const char* what) const {
    int last = -1;
    for (int i = 0; i < 50 && last != wanted; ++i, ::usleep(100'000)) {
      for (const auto& line : asked(who, {"conversations"})) {
        const auto* with = line.if_contains("with");
        if (line.at("conversation").as_string() != conversation &&
            (with == nullptr || with->as_string() != conversation))
          continue;
        last = line.at(what).to_number<int>();
      }
    }
    return last;
  }
};

TEST_F(WhatIsShown, somebody_is_named_whoever_writes_and_however) {
  for (const char* text : {"thanks @carla.", "¿@CARLA?", "＠carla", "“@carla”", "@carla's turn", "ask @carla.b"}) {
    EXPECT_EQ(chasqui("ana", {"send", "beto", text}).exit_code, 0);  // ana has never had to do with carla
    EXPECT_EQ(meant("ana", "beto"), 1U) << text;
  }
  for (const char* text : {"carla@example.com", "@nobody.there", "@"}) {
    EXPECT_EQ(chasqui("ana", {"send", "beto", text}).exit_code, 0);
    EXPECT_EQ(meant("ana", "beto"), 0U) << text;
  }
  EXPECT_EQ(chasqui("ana", {"poll", "beto", "who, @carla?", "@beto", "me"}).exit_code, 0);
  EXPECT_EQ(meant("ana", "beto"), 2U);
  EXPECT_EQ(chasqui("ana", {"edit", "beto", "1", "thanks @beto and @carla"}).exit_code, 0);
  EXPECT_EQ(meant("ana", "beto"), 2U);
  EXPECT_EQ(chasqui("ana", {"send", "beto"}, "one @carla\ntwo\nthree @carla.\n").exit_code, 0);
  const auto lines = asked("beto", {"history", "ana", "--limit", "3"});
  ASSERT_EQ(lines.size(), 3U);
  EXPECT_EQ(lines[0].at("text").as_string(), "one @carla") << "nothing overtakes what waits for a name";
  EXPECT_EQ(lines[2].at("mentions").as_array().size(), 1U);
}

TEST_F(WhatIsShown, a_member_of_a_group_names_another_also_in_a_chat) {
  const std::string team = create_group("Team", {"beto", "carla"});
  EXPECT_EQ(chasqui("beto", {"send", team, "hi @carla, look"}).exit_code, 0);
  EXPECT_EQ(unread_soon("carla", team, 1, "mentions"), 1);
  EXPECT_EQ(chasqui("beto", {"chat", team}, "and again, @carla.\n").exit_code, 0);
  EXPECT_EQ(unread_soon("carla", team, 2, "mentions"), 2);
}

TEST_F(WhatIsShown, a_corrected_message_says_what_it_says_now) {
  EXPECT_EQ(chasqui("ana", {"send", "beto", "the code is 1234"}).exit_code, 0);
  EXPECT_EQ(chasqui("ana", {"edit", "beto", "1", "the code comes by post"}).exit_code, 0);
  const auto news = objects(inbox("beto", 2));
  ASSERT_EQ(news.size(), 2U);
  EXPECT_EQ(news[0].at("now").at("text").as_string(), "the code comes by post");
  EXPECT_EQ(news[0].at("text").as_string(), "the code is 1234") << "programs of earlier versions rely on it";
  EXPECT_EQ(news[0].at("edited_by").to_number<int>(), 2);
  EXPECT_EQ(chasqui("beto", {"forward", "ana", "1", "carla"}).exit_code, 0);
  EXPECT_EQ(asked("carla", {"history", "beto"})[0].at("text").as_string(), "the code comes by post");
  const Ran cut = chasqui("beto", {"history", "ana", "--after", "0", "--limit", "1"});
  EXPECT_NE(cut.out.find("the code comes by post (edited)"), std::string::npos) << cut.out;
  const auto log = asked("beto", {"log", "ana"});
  EXPECT_EQ(log.at(0).at("text").as_string(), "the code is 1234") << "the log tells each event as it was sent";
}

TEST_F(WhatIsShown, one_emoji_is_one_reaction_and_a_word_is_one_too) {
  EXPECT_EQ(chasqui("ana", {"send", "beto", "hi"}).exit_code, 0);
  std::set<std::string> signs;
  for (const char* sign : {"\u2764", "\u2764\ufe0f", "👍", "👍🏽", "👩🏽‍❤️‍💋‍👨🏿", "ok"}) {
    EXPECT_EQ(chasqui("beto", {"react", "ana", "1", sign}).exit_code, 0) << sign;
    signs.insert(asked("ana", {"history", "beto", "--limit", "1"})[0].at("text").as_string().c_str());
  }
  EXPECT_EQ(signs.size(), 5U);
  const std::string said = refusal("beto", {"react", "ana", "1", "this is rather what one would reply"});
  EXPECT_NE(said.find("a reaction must be one emoji"), std::string::npos) << said;
}

TEST_F(WhatIsShown, what_was_shown_before_can_be_marked_as_read) {
  EXPECT_EQ(chasqui("ana", {"send", "beto", "one"}).exit_code, 0);
  EXPECT_NE(create_group("Team", {"beto"}), "");
  (void)inbox("beto", 2);
  EXPECT_EQ(unread_soon("beto", "ana", 1, "unread"), 1) << "shown is not read";
  const Ran read = chasqui("beto", {"inbox", "--read"});
  EXPECT_EQ(read.exit_code, 0) << read.err;
  EXPECT_EQ(read.out, "");
  EXPECT_EQ(unread_soon("beto", "ana", 0, "unread"), 0);
}

TEST_F(WhatIsShown, a_group_goes_by_its_title_and_a_person_goes_before_it) {
  const std::string football = create_group("Fútbol  Club", {"beto"});
  const std::string ana_group = create_group("Carla", {"beto"});
  EXPECT_EQ(chasqui("ana", {"send", "futbol", "are you coming?"}).exit_code, 0);
  EXPECT_EQ(chasqui("ana", {"send", football.substr(0, 8), "at 5"}).exit_code, 0);
  EXPECT_EQ(asked("beto", {"history", "FU\u0301TBOL CLUB"}).size(), 3U) << "however the accent is composed";
  EXPECT_EQ(chasqui("ana", {"send", "Carla", "for you alone"}).exit_code, 0);
  EXPECT_EQ(texts(chasqui("carla", {"history", "ana", "--json"}).out), std::vector<std::string>{"for you alone"});
  EXPECT_EQ(asked("ana", {"group", "show", "carla"})[0].at("conversation").as_string(), ana_group);

  const std::string other = create_group("Futbolito", {"beto"});
  const std::string said = refusal("ana", {"send", "futbo", "which?"});
  EXPECT_NE(said.find(football), std::string::npos) << said;
  EXPECT_NE(said.find("Futbolito"), std::string::npos) << said;
  EXPECT_NE(refusal("ana", {"send", "nobody_there", "x"}).find("NOT_FOUND"), std::string::npos);
  EXPECT_EQ(chasqui("ana", {"group", "title", "futbolito", "Handball"}).exit_code, 0);
  EXPECT_EQ(chasqui("beto", {"send", "handball", "new name?"}).exit_code, 0);

  std::string lines;
  for (int i = 0; i < 50 && lines.find("new name?") == std::string::npos; ++i, ::usleep(100'000)) {
    lines += chasqui("ana", {"inbox"}).out;
  }
  EXPECT_NE(lines.find("beto in Handball: new name?"), std::string::npos) << lines;
  EXPECT_NE(chasqui("ana", {"conversations"}).out.find(other + "  Handball  "), std::string::npos);
}

TEST_F(WhatIsShown, who_asks_for_what_cannot_be_is_told_why) {
  EXPECT_EQ(chasqui("ana", {"send", "beto", "one"}).exit_code, 0);
  EXPECT_EQ(chasqui("beto", {"send", "ana", "two"}).exit_code, 0);
  EXPECT_EQ(chasqui("ana", {"delete", "beto", "1"}).exit_code, 0);
  const auto says = [&](const std::vector<std::string>& arguments, const std::string& why) {
    const std::string said = refusal("ana", arguments);
    EXPECT_NE(said.find(why), std::string::npos) << said;
  };
  says({"edit", "beto", "99", "x"}, "NOT_FOUND: there is no message 99 in this conversation");
  says({"edit", "beto", "2", "x"}, "PERMISSION_DENIED: message 2 was sent by another user");
  says({"edit", "beto", "1", "x"}, "FAILED_PRECONDITION: message 1 was deleted");
  says({"delete", "beto", "1"}, "FAILED_PRECONDITION: message 1 was deleted");
  says({"reply", "beto", "3", "x"}, "NOT_FOUND: message 3 is a deletion");
  says({"unpin", "beto", "2"}, "FAILED_PRECONDITION: message 2 is not pinned");
  says({"vote", "beto", "2", "1"}, "FAILED_PRECONDITION: message 2 is not a poll");
  says({"forward", "beto", "1", "carla"}, "NOT_FOUND: that message was deleted");
}

}  // namespace
}  // namespace chasqui::e2e::shown_test
