// An account as its owner keeps it: its devices, its password, its end.
#include <string>
#include <vector>

#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e {
namespace account_test {

class Accounts : public ChasquiWorld {
 protected:
  static constexpr const char* another = "staple battery horse";

  void SetUp() override {
    ChasquiWorld::SetUp();
    register_user("ana");
    ASSERT_EQ(log_in("ana-laptop", password).exit_code, 0);
  }
  [[nodiscard]] Ran log_in(const std::string& home, const std::string& with) const {
    return chasqui(home, {"login", "ana", "--password-file", "-"}, with + "\n");
  }
  [[nodiscard]] std::vector<boost::json::object> devices(const std::string& home) const {
    const Ran ran = chasqui(home, {"--json", "devices"});
    EXPECT_EQ(ran.exit_code, 0) << ran.err;
    return objects(ran.out);
  }
};

TEST_F(Accounts, a_lost_device_is_found_by_its_name_and_logged_out) {
  // The servers of a cluster agree on what they all know some time after the start.
  for (int i = 0; i < 100 && chasqui("ana-laptop", {"devices", "--name", " Ana's laptop "}).exit_code != 0; ++i) {
    ::usleep(100'000);
  }
  const std::vector<boost::json::object> both = devices("ana");
  ASSERT_EQ(both.size(), 2U);
  EXPECT_TRUE(both[0].contains("this") && !both[1].contains("this"));
  EXPECT_EQ(both[1].at("name").as_string(), "Ana's laptop");
  const Ran listed = chasqui("ana", {"devices"});
  EXPECT_NE(listed.out.find("2  Ana's laptop: logged in "), std::string::npos) << listed.out;
  EXPECT_NE(listed.out.find("online (this one), from 127.0.0.0/24"), std::string::npos) << listed.out;

  EXPECT_EQ(chasqui("ana", {"devices", "--end"}).exit_code, 2) << "which one?";
  EXPECT_EQ(chasqui("ana", {"devices", "1", "--end"}).exit_code, 1) << "this one: chasqui logout";
  EXPECT_NE(chasqui("ana", {"devices", "9", "--end"}).err.find("device 9 was not logged in"), std::string::npos);
  const Ran ended = chasqui("ana", {"devices", "2", "--end"});
  EXPECT_EQ(ended.err, "");
  EXPECT_EQ(ended.exit_code, 0) << ended.err;
  EXPECT_EQ(devices("ana").size(), 1U);
  EXPECT_EQ(chasqui("ana-laptop", {"conversations"}).exit_code, 1) << "it is out";
}

TEST_F(Accounts, another_password_counts_from_now_on_and_may_log_the_others_out) {
  const auto change = [&](const std::string& from, const std::string& to, std::vector<std::string> more = {}) {
    more.insert(more.begin(), {"password", "--password-file", "-", "--new-password-file", "-"});
    return chasqui("ana", more, from + "\n" + to + "\n");
  };
  EXPECT_NE(change("a wrong one", another).err.find("UNAUTHENTICATED"), std::string::npos);
  EXPECT_EQ(change(password, "short").exit_code, 1);
  Ran changed = change(password, another);
  for (int i = 0; i < 100 && changed.exit_code != 0; ++i) {  // as above
    ::usleep(100'000);
    changed = change(password, another);
  }
  ASSERT_EQ(changed.exit_code, 0) << changed.err;
  EXPECT_EQ(log_in("ana-tablet", password).exit_code, 1);
  EXPECT_EQ(log_in("ana-tablet", another).exit_code, 0);
  EXPECT_EQ(devices("ana").size(), 3U);
  EXPECT_EQ(change(another, password, {"--log-out-others"}).exit_code, 0);
  EXPECT_EQ(devices("ana").size(), 1U);
}

TEST_F(Accounts, all_of_it_comes_out_as_lines) {
  register_user("beto");
  ASSERT_EQ(chasqui("ana", {"group", "create", "Sunday", "beto"}).exit_code, 0);
  ASSERT_EQ(chasqui("ana", {"send", "beto", "hola"}).exit_code, 0);
  ASSERT_EQ(chasqui("ana-laptop", {"send", "beto", "¿qué tal?"}).exit_code, 0);
  const Ran ran = chasqui("ana", {"export"});
  ASSERT_EQ(ran.exit_code, 0) << ran.err;
  std::vector<std::string> kinds;
  std::vector<std::string> texts;
  for (const boost::json::object& line : objects(ran.out)) {
    kinds.emplace_back(line.begin()->key());
    const boost::json::value* message = line.if_contains("message");
    const boost::json::value* text = message == nullptr ? nullptr : message->as_object().if_contains("text");
    if (text != nullptr && text->is_string()) texts.emplace_back(text->get_string());
  }
  EXPECT_EQ(std::ranges::count(kinds, "conversation"), 2);
  for (const char* kind : {"profile", "privacy", "devices"}) EXPECT_EQ(std::ranges::count(kinds, kind), 1) << kind;
  EXPECT_EQ(texts, (std::vector<std::string>{"hola", "¿qué tal?"}));
}

TEST_F(Accounts, the_groups_that_one_has_left_come_out_too) {
  register_user("beto");
  for (const char* title : {"Sunday", "Monday"}) {
    const Ran created = chasqui("beto", {"--json", "group", "create", title, "ana"});
    ASSERT_EQ(created.exit_code, 0) << created.err;
    const std::string group(objects(created.out)[0].at("conversation").as_string().c_str());
    const Ran left = chasqui("ana", {"group", "leave", group});
    ASSERT_EQ(left.exit_code, 0) << left.err;
  }
  const Ran ran = chasqui("ana", {"export"});
  EXPECT_EQ(ran.exit_code, 0) << ran.err;
  const std::vector<boost::json::object> lines = objects(ran.out);
  const auto count = [&](const char* kind) {
    return std::ranges::count_if(lines, [&](const auto& line) { return line.contains(kind); });
  };
  EXPECT_EQ(count("conversation"), 2) << ran.out;
  EXPECT_EQ(count("message"), 4) << ran.out;
}

TEST_F(Accounts, who_unregisters_leaves_the_groups_and_nobody_gets_the_name) {
  register_user("beto");
  ASSERT_EQ(chasqui("ana", {"group", "create", "Sunday", "beto"}).exit_code, 0);
  ASSERT_EQ(chasqui("ana", {"send", "beto", "hola"}).exit_code, 0);
  EXPECT_EQ(chasqui("ana", {"unregister", "--password-file", "-"}, "a wrong one\n").exit_code, 1);
  EXPECT_NE(chasqui("beto", {"group", "show", "Sunday"}).out.find("ana"), std::string::npos) << "nothing has changed";
  Ran gone = chasqui("ana", {"unregister", "--password-file", "-"}, std::string(password) + "\n");
  for (int i = 0; i < 100 && gone.exit_code != 0; ++i) {
    ::usleep(100'000);
    gone = chasqui("ana", {"unregister", "--password-file", "-"}, std::string(password) + "\n");
  }
  ASSERT_EQ(gone.exit_code, 0) << gone.err;
  EXPECT_EQ(chasqui("ana", {"conversations"}).exit_code, 2) << "nobody is logged in here";
  EXPECT_EQ(log_in("ana-tablet", password).exit_code, 1);
  EXPECT_EQ(chasqui("ana-2", {"register", "ana", "--password-file", "-"}, "a stranger's own\n").exit_code, 1);
  EXPECT_NE(chasqui("beto", {"history", "ana"}).out.find("hola"), std::string::npos) << "what was said stays";
  EXPECT_EQ(chasqui("beto", {"group", "show", "Sunday"}).out.find("ana"), std::string::npos);
}

}  // namespace account_test
}  // namespace chasqui::e2e
