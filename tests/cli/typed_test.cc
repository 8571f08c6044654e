// What people type, paste, pipe and save, against a real server: text arrives as text, names are found, passwords hold.
#include <array>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "net/testing/certificate.h"
#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e::typed_test {
namespace {

class TypedByPeople : public ChasquiWorld {
 protected:
  void SetUp() override {
    ChasquiWorld::SetUp();
    register_user("ana");
    register_user("beto");
  }
  // What ana said last, as beto has it.
  [[nodiscard]] std::string last_said() const {
    const auto said = texts(chasqui("beto", {"history", "ana", "--limit", "1", "--json"}).out);
    return said.empty() ? "" : said[0];
  }
  [[nodiscard]] bool comes(const std::string& text) const {
    for (int i = 0; i < 50 && last_said() != text; ++i) ::usleep(100'000);
    return last_said() == text;
  }
  [[nodiscard]] std::string save(const std::string& name, const std::string& bytes) const {
    std::ofstream(folder.path() + "/" + name, std::ios::binary) << bytes;
    return folder.path() + "/" + name;
  }
  // In a shell: for what needs a pipe between programs.
  [[nodiscard]] Ran in_shell(const std::string& who, const std::vector<std::string>& rest,
                             const std::string& then) const {
    std::string command;
    for (const std::string& word : words(who, rest)) command += "'" + word + "' ";
    return run({"/bin/bash", "-c", "set -o pipefail; " + command + then});
  }
};

std::string little_utf16(std::u16string_view text) {
  std::string bytes;
  for (const char16_t unit : text) bytes.append({static_cast<char>(unit & 0xFFU), static_cast<char>(unit >> 8U)});
  return bytes;
}

TEST_F(TypedByPeople, a_message_arrives_as_it_was_written) {
  for (const char* text : {"[ok]", "[urgent, call me]", "{}", "- milk", "C++ ++ C", "%s", "line\nbreak", "a  b"}) {
    ASSERT_EQ(chasqui("ana", {"send", "beto", text}).exit_code, 0) << text;
    EXPECT_EQ(last_said(), text);
    ASSERT_EQ(chasqui("ana", {"reply", "beto", "1", text}).exit_code, 0) << text;
    EXPECT_EQ(last_said(), text);
  }
  EXPECT_EQ(chasqui("ana", {"send", "beto", ""}).exit_code, 1)
      << "an empty message is no message, and no line of stdin";
}

TEST_F(TypedByPeople, of_many_lines_it_is_told_which_one_was_not_sent) {
  const Ran ran = chasqui("ana", {"send", "beto", "-"}, "one\n\ntwo\ncaf\xE9\nfive\n");
  EXPECT_EQ(ran.exit_code, 1);
  EXPECT_NE(ran.err.find("INVALID_ARGUMENT: line 4: the message is not UTF-8"), std::string::npos) << ran.err;
  EXPECT_NE(ran.err.find("3 of 4 messages were sent; not sent: line 4"), std::string::npos) << ran.err;
  EXPECT_EQ(texts(inbox("beto", 3)), (std::vector<std::string>{"one", "two", "five"}));
}

TEST_F(TypedByPeople, lines_saved_by_an_editor_of_windows_are_those_lines) {
  const Ran ran = chasqui("ana", {"send", "beto", "-"}, little_utf16(u"\ufeff¿qué tal?\r\nbien\r\n"));
  EXPECT_EQ(ran.exit_code, 0) << ran.err;
  EXPECT_EQ(chasqui("ana", {"send", "beto", "-"}, "\xEF\xBB\xBFtercera\r\n").exit_code, 0);
  EXPECT_EQ(texts(inbox("beto", 3)), (std::vector<std::string>{"¿qué tal?", "bien", "tercera"}));
}

TEST_F(TypedByPeople, a_reader_that_has_seen_enough_is_no_error) {
  std::string lines;
  for (int i = 1; i <= 3000; ++i)
    lines += "a line of some length, so that a pipe cannot hold them all " + std::to_string(i) + "\n";
  const Ran said = chasqui("ana", {"send", "beto", "-"}, lines);
  ASSERT_EQ(said.exit_code, 0) << said.err;
  for (const std::vector<std::string>& rest :
       std::vector<std::vector<std::string>>{{"history", "beto", "--limit", "3000"},
                                             {"log", "beto"},
                                             {"history", "beto", "--limit", "3000", "--json"},
                                             {"help"}}) {
    const Ran ran = in_shell("ana", rest, "| head -1");
    EXPECT_EQ(ran.exit_code, 0) << rest[0];
    EXPECT_EQ(ran.err, "") << rest[0];
  }
  EXPECT_EQ(in_shell("beto", {"inbox"}, "| head -1").err, "");
  EXPECT_EQ(texts(inbox("beto", 3000)).size(), 3000U) << "what was not shown comes again";
  // Who sends goes on sending.
  const Ran sent = in_shell("ana", {"send", "beto", "-"}, "< <(seq 500) | head -1");
  EXPECT_EQ(sent.exit_code, 0) << sent.err;
  EXPECT_EQ(last_said(), "500");
}

TEST_F(TypedByPeople, a_name_may_be_pasted_with_what_is_around_it) {
  for (const char* name : {"beto ", " @Beto", "beto\r", "beto\n", "\u00a0beto\u200b"}) {
    const Ran ran = chasqui("ana", {"send", name, "hi"});
    EXPECT_EQ(ran.exit_code, 0) << ran.err;
  }
}

TEST_F(TypedByPeople, a_password_is_the_same_in_every_file_and_form) {
  const std::u16string text = u"caf\u00e9 con leche y az\u00facar";
  const std::string plain = "caf\u00e9 con leche y az\u00facar\n";
  ASSERT_EQ(chasqui("dora", {"register", "dora", "--password-file", save("bom", "\xEF\xBB\xBF" + plain)}).exit_code, 0);
  int device = 0;
  for (const std::string& bytes : std::vector<std::string>{
           plain, "caf\u00e9 con leche y az\u00facar\r\nnotes\r\n", little_utf16(u"\ufeff" + text + u"\r\n"),
           std::string("cafe\u0301 con leche y azu\u0301car\n"), "caf\u00e9 con\u00a0leche y az\u00facar \n"}) {
    const Ran ran = chasqui(absl::StrCat("dora", ++device), {"login", "dora", "--password-file", save("file", bytes)});
    EXPECT_EQ(ran.exit_code, 0) << device << ": " << ran.err;
  }
  const Ran latin = chasqui("other", {"login", "dora", "--password-file", save("latin", "caf\xE9 con leche\n")});
  EXPECT_EQ(latin.exit_code, 2);
  EXPECT_NE(latin.err.find("UTF-8"), std::string::npos) << latin.err;
}

TEST_F(TypedByPeople, a_paste_is_text_and_waits_for_enter) {
  Program ana(words("ana", {"chat", "beto"}), Program::Terminal::Yes);
  ASSERT_TRUE(ana.sees("online as @ana")) << ana.out();
  ana.type("see you at the station\r");
  ASSERT_TRUE(comes("see you at the station")) << ana.out();
  ana.type("\x1b[200~the bot knows:\r/delete\r/block\r\x1b[201~");
  ASSERT_TRUE(ana.sees("/block")) << ana.out();
  EXPECT_EQ(last_said(), "see you at the station") << "nothing is sent before Enter";
  ana.type("\r");
  EXPECT_TRUE(comes("the bot knows:\n/delete\n/block")) << ana.out();
  ana.type("\x1b[200~/delete\x1b[201~\r");
  EXPECT_TRUE(comes("/delete")) << ana.out();
  ana.type("/edit it was text\r");
  EXPECT_TRUE(comes("it was text")) << "a typed word is a word: " << ana.out();
  ana.type("\x04");
  EXPECT_EQ(ana.wait(), 0);
}

// Both lines come in one go: the chat ends before the message is on the disk.
TEST_F(TypedByPeople, who_leaves_in_the_same_moment_has_sent_the_message) {
  for (int round = 0; round < 5; ++round) {
    Program ana(words("ana", {"chat", "beto"}), Program::Terminal::Yes);
    ASSERT_TRUE(ana.sees("online as @ana")) << ana.out();
    ana.type(absl::StrCat("bye ", round, "\r/quit\r"));
    EXPECT_EQ(ana.wait(), 0) << ana.out();
  }
  const Ran read = chasqui("beto", {"inbox", "--json"});
  EXPECT_EQ(objects(read.out).size(), 5) << read.out;
}

TEST_F(TypedByPeople, escape_alone_holds_nothing_up) {
  Program ana(words("ana", {"chat", "beto"}), Program::Terminal::Yes);
  ASSERT_TRUE(ana.sees("online as @ana")) << ana.out();
  ana.type("\x1b");
  ASSERT_EQ(chasqui("beto", {"send", "ana", "are you there?"}).exit_code, 0);
  ASSERT_TRUE(ana.sees("are you there?")) << ana.out();
  ana.type("x\x7f\x1b[5~yes\r");  // an empty line again, and a key that means nothing here
  EXPECT_TRUE(comes("yes")) << ana.out();
}

TEST_F(TypedByPeople, a_chat_takes_the_home_from_what_only_follows_and_gives_it_back) {
  Program follower(words("ana", {"inbox", "--follow", "--json"}));
  ASSERT_EQ(chasqui("beto", {"send", "ana", "before"}).exit_code, 0);
  ASSERT_TRUE(follower.sees("before"));
  Program chat(words("ana", {"chat", "beto"}));
  ASSERT_TRUE(chat.sees("online as @ana")) << chat.out() << chat.err();
  ASSERT_EQ(chasqui("beto", {"send", "ana", "meanwhile"}).exit_code, 0);
  ASSERT_TRUE(chat.sees("meanwhile"));
  ASSERT_TRUE(follower.sees("meanwhile"));
  const Ran second = chasqui("ana", {"chat", "beto"});
  EXPECT_EQ(second.exit_code, 2);
  EXPECT_NE(second.err.find("for a second chat"), std::string::npos) << second.err;
  chat.close_stdin();
  EXPECT_EQ(chat.wait(), 0) << chat.err();
  ASSERT_EQ(chasqui("beto", {"send", "ana", "after"}).exit_code, 0);
  ASSERT_TRUE(follower.sees("after")) << follower.out() << follower.errors_so_far();
  follower.signal(SIGINT);
  EXPECT_EQ(follower.wait(), 0);
  EXPECT_EQ(texts(follower.out()), (std::vector<std::string>{"before", "meanwhile", "after"}));
}

TEST_F(TypedByPeople, who_follows_misses_nothing_that_comes_while_a_chat_takes_the_home) {
  std::vector<std::string> said;
  Program writer(words("beto", {"send", "ana", "-"}));
  const auto say = [&] {
    said.push_back(absl::StrCat("line ", said.size(), "."));
    writer.type(said.back() + "\n");
  };
  Program follower(words("ana", {"inbox", "--follow", "--json"}));
  say();
  ASSERT_TRUE(follower.sees(said.back()));
  Program chat(words("ana", {"chat", "beto"}));
  while (said.size() < 1000 && !chat.sees("online as @ana", 20)) say();
  say();
  ASSERT_TRUE(chat.sees(said.back())) << chat.out() << chat.err();
  ASSERT_TRUE(follower.sees(said.back())) << follower.out();
  EXPECT_EQ(texts(follower.out()), said);
}

TEST_F(TypedByPeople, a_long_pipe_says_how_long_it_takes) {
  bench::ServerProcess slow(CHASQUI_BIN_DIR "/chasquid", folder.path() + "/slow/data", "default");
  std::filesystem::create_directories(folder.path() + "/slow");
  ASSERT_TRUE(slow.start().ok());
  const std::string url = slow.endpoint().url();
  const std::string carla = folder.path() + "/carla";
  const std::vector<std::string> program{cli_path(), "--home", carla, "--server", url};
  const auto with = [&program](std::vector<std::string> rest) {
    rest.insert(rest.begin(), program.begin(), program.end());
    return rest;
  };
  ASSERT_EQ(run(with({"register", "carla", "--password-file", save("pw", "correct horse battery\n")})).exit_code, 0);
  std::string lines;
  for (int i = 1; i <= 110; ++i) lines += std::to_string(i) + "\n";
  const Ran ran = run(with({"send", "carla", "-"}), lines);
  EXPECT_EQ(ran.exit_code, 0) << ran.err;
  EXPECT_NE(ran.err.find(" per second: about "), std::string::npos) << ran.err;
}

TEST_F(TypedByPeople, a_chat_says_of_which_day_a_message_is) {
  ASSERT_EQ(chasqui("ana", {"send", "beto", "see you tomorrow"}).exit_code, 0);
  const Ran today = chasqui("ana", {"chat", "beto"});
  EXPECT_EQ(today.out.find("day 20"), std::string::npos) << today.out;
  ::sleep(2);
  // A time zone in which midnight was a second ago.
  const std::time_t now = std::time(nullptr);
  const std::time_t to_midnight = 86'401 - now % 86'400;
  std::array<char, 40> zone{};
  std::snprintf(zone.data(), zone.size(), "ABC-%02d:%02d:%02d", static_cast<int>(to_midnight / 3600),
                static_cast<int>(to_midnight / 60 % 60), static_cast<int>(to_midnight % 60));
  std::vector<std::string> rest = words("ana", {"chat", "beto"});
  rest.insert(rest.begin(), {"/usr/bin/env", std::string("TZ=") + zone.data(), "LC_ALL=C.UTF-8"});
  const Ran yesterday = run(rest, "today\n");
  const std::size_t first_day = yesterday.out.find("day 20");
  const std::size_t second_day = yesterday.out.find("day 20", first_day + 1);
  EXPECT_LT(first_day, yesterday.out.find("see you tomorrow")) << yesterday.out;
  EXPECT_LT(yesterday.out.find("see you tomorrow"), second_day) << yesterday.out;
  EXPECT_LT(second_day, yesterday.out.find("ana: today")) << yesterday.out;
}

TEST_F(TypedByPeople, who_gives_up_at_the_question_for_a_password_gets_the_echo_back) {
  std::string command;
  for (const std::string& word : words("eva", {"register", "eva"})) command += "'" + word + "' ";
  Program shell({"/bin/bash", "-c", "trap : INT; " + command + "; stty -a | grep -ow -- '-*echo'; echo over"},
                Program::Terminal::Yes);
  ASSERT_TRUE(shell.sees("Password for @eva:")) << shell.out();
  shell.type("\x03");
  ASSERT_TRUE(shell.sees("over")) << shell.out();
  EXPECT_EQ(shell.out().find("-echo"), std::string::npos) << shell.out();
}

TEST_F(TypedByPeople, the_authority_of_the_login_is_remembered) {
  const std::string tls = folder.path() + "/tls";
  std::filesystem::create_directories(tls);
  ASSERT_TRUE(::chasqui::testing::make_certificate(tls));
  bench::ServerProcess secure(CHASQUI_BIN_DIR "/chasquid", tls + "/data", "default", tls_config(tls));
  ASSERT_TRUE(secure.start().ok());
  const std::string address = "127.0.0.1:" + secure.endpoint().port;
  const auto carla = [&](std::vector<std::string> rest) {
    rest.insert(rest.begin(), {cli_path(), "--home", folder.path() + "/carla", "--timeout", "5"});
    return run(rest);
  };
  const Ran made = carla({"--server", "https://" + address, "--ca-file", tls + "/cert.pem", "register", "carla",
                          "--password-file", save("pw", "correct horse battery\n")});
  ASSERT_EQ(made.exit_code, 0) << made.err;
  EXPECT_EQ(carla({"send", "carla", "a note"}).exit_code, 0);
  std::filesystem::rename(tls + "/cert.pem", tls + "/moved.pem");
  const Ran moved = carla({"send", "carla", "another"});
  EXPECT_EQ(moved.exit_code, 0) << "the home has a copy: " << moved.err;
}

}  // namespace
}  // namespace chasqui::e2e::typed_test
