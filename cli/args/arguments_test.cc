#include "cli/args/arguments.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "cli/args/completion.h"

namespace chasqui::cli {
namespace {

struct Typed {
  bool goes_on = false;
  int exit_code = 0;
  Options options;
  std::string said;     // on stderr
  std::string printed;  // on stdout
};

Typed type(std::vector<const char*> words) {
  ::unsetenv("CHASQUI_SERVER");
  ::unsetenv("CHASQUI_HOME");
  Typed typed;
  words.insert(words.begin(), "chasqui");
  const auto grammar = make_grammar(typed.options);
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  typed.goes_on =
      parse_arguments(*grammar, typed.options, static_cast<int>(words.size()), words.data(), typed.exit_code);
  typed.printed = testing::internal::GetCapturedStdout();
  typed.said = testing::internal::GetCapturedStderr();
  return typed;
}

TEST(Arguments, a_message_may_be_words_a_dash_or_nothing) {
  EXPECT_EQ(type({"send", "beto", "hola", "¿qué", "tal?"}).options.text, "hola ¿qué tal?");
  EXPECT_EQ(type({"send", "@beto", "-"}).options.text, std::nullopt);
  EXPECT_EQ(type({"send", "beto"}).options.text, std::nullopt);
  EXPECT_EQ(type({"send", "beto", "--", "-x"}).options.text, "-x");
  EXPECT_EQ(type({"send", "beto", "x"}).options.command, Command::Send);
}

TEST(Arguments, what_a_person_says_is_never_syntax) {
  for (const char* text : {"[ok]",
                           "[a, b]",
                           "[\"a\",\"b\"]",
                           "[]",
                           "{}",
                           "%%",
                           "%s %n",
                           "++",
                           "a ++ b",
                           "-",
                           "- milk",
                           "-5 degrees",
                           "-> there",
                           "---",
                           "--- 8< ---",
                           "@file",
                           "'quoted'",
                           "\"quoted\"",
                           "a,b;c",
                           "a\\b",
                           "  two  spaces  ",
                           "line\nbreak",
                           "help",
                           "send",
                           "json",
                           "--json is broken",
                           "-1",
                           "(:",
                           "C:\\temp",
                           "/quit",
                           "a=b",
                           "!",
                           "\x1f"}) {
    const std::string said = text;
    if (said != "-") EXPECT_EQ(type({"send", "beto", text}).options.text, said);
    EXPECT_EQ(type({"reply", "beto", "3", text}).options.text, said);
    EXPECT_EQ(type({"edit", "beto", "3", text}).options.text, said);
    EXPECT_EQ(type({"react", "beto", "3", text}).options.text, said);
    EXPECT_EQ(type({"poll", "beto", text, "yes", text}).options.words, (std::vector<std::string>{said, "yes", said}));
    EXPECT_EQ(type({"location", "beto", "-12.5", "-77", text}).options.words,
              (std::vector<std::string>{"-12.5", "-77", said}));
    EXPECT_EQ(type({"contact", "beto", text, "--phone", text}).options.words, std::vector<std::string>{said});
    EXPECT_EQ(type({"contact", "beto", "Ana", "--phone", text}).options.phone, said);
    EXPECT_EQ(type({"group", "create", text, "--description", text, "beto"}).options.group.text, said);
    EXPECT_EQ(type({"group", "create", text, "--description", text, "beto"}).options.group.description, said);
    EXPECT_EQ(type({"group", "title", "0123", text}).options.group.text, said);
  }
  EXPECT_EQ(type({"send", "beto", "", "a", "", "b", ""}).options.text, " a  b ");
  EXPECT_EQ(type({"send", "beto", ""}).options.text, "") << "an empty word is no wish to read stdin";
  EXPECT_EQ(type({"group", "create", "Club", "--description="}).options.group.description, "");
  EXPECT_EQ(type({"group", "create", "Club", "--description="}).options.group.text, "Club");
}

TEST(Arguments, flags_stay_flags_until_two_dashes) {
  const Typed flag = type({"send", "beto", "one", "--json", "two"});
  EXPECT_TRUE(flag.options.json);
  EXPECT_EQ(flag.options.text, "one two");
  const Typed text = type({"send", "beto", "--", "--json", "--", "-h"});
  EXPECT_FALSE(text.options.json);
  EXPECT_EQ(text.options.text, "--json -- -h");
  EXPECT_EQ(type({"send", "beto", "--timeout=7", "x"}).options.timeout_s, 7U);
  for (const char* word : {"--jsno", "-x", "-hello", "--really"}) {
    const Typed unknown = type({"send", "beto", "hi", word});
    EXPECT_EQ(unknown.exit_code, 2) << "a mistyped flag is not sent to anybody";
    EXPECT_NE(unknown.said.find(word), std::string::npos) << unknown.said;
    EXPECT_NE(unknown.said.find("put -- before it"), std::string::npos) << unknown.said;
  }
}

TEST(Arguments, a_text_from_a_file_of_windows_is_the_same_text) {
  EXPECT_EQ(type({"send", "beto", "\xEF\xBB\xBFone\r\ntwo\r"}).options.text, "one\ntwo");
}

TEST(Arguments, a_name_is_found_as_it_was_pasted) {
  for (const char* name :
       {"beto ", " beto", "beto\r", "beto\n", "\tbeto\r\n", "\u00a0beto\u200b", "\u202abeto\u202c", "\ufeffbeto"}) {
    EXPECT_EQ(type({"send", name, "hi"}).options.who, "beto");
    EXPECT_EQ(type({"chat", name}).options.who, "beto");
    EXPECT_EQ(type({"login", name}).options.who, "beto");
    EXPECT_EQ(type({"forward", "ana", "#3 ", name}).options.to, "beto");
    EXPECT_EQ(type({"group", "create", "Club", name}).options.group.people, std::vector<std::string>{"beto"});
  }
  EXPECT_EQ(type({"reply", "beto", "#3", "yes"}).options.seq, 3U) << "as a chat shows it";
  EXPECT_EQ(type({"send", "80B1505F626C6CB45200060697CBF108", "hi"}).options.who, "80b1505f626c6cb45200060697cbf108");
}

TEST(Arguments, who_mistypes_reads_what_was_not_understood_and_what_is_near) {
  const auto said = [](std::vector<const char*> words) { return type(std::move(words)).said; };
  EXPECT_NE(said({"histroy", "beto"}).find("`chasqui histroy`; did you mean history?"), std::string::npos);
  EXPECT_NE(said({"sned", "beto"}).find("did you mean send?"), std::string::npos);
  EXPECT_NE(said({"help", "sned"}).find("did you mean send?"), std::string::npos);
  EXPECT_NE(said({"group", "creat", "Club"}).find("did you mean create?"), std::string::npos);
  EXPECT_NE(said({"inbox", "--folow"}).find("did you mean --follow?"), std::string::npos);
  EXPECT_NE(said({"@beto", "hi"}).find("chasqui send @beto"), std::string::npos);
  EXPECT_EQ(said({"xyzzy"}).find("did you mean"), std::string::npos);
  EXPECT_NE(said({"history", "beto", "more"}).find("more"), std::string::npos);
}

TEST(Arguments, what_is_about_a_message_names_it_by_its_number) {
  const Typed reply = type({"reply", "beto", "3", "yes,", "at", "5"});
  EXPECT_EQ(reply.options.command, Command::Reply);
  EXPECT_EQ(reply.options.seq, 3U);
  EXPECT_EQ(reply.options.text, "yes, at 5");
  EXPECT_EQ(type({"react", "beto", "3"}).options.text, "");
  EXPECT_EQ(type({"edit", "beto", "3"}).exit_code, 2) << "what should it say?";
  EXPECT_EQ(type({"pin", "beto", "0"}).exit_code, 2);
  const Typed hidden = type({"delete", "beto", "3", "--for-me", "--json"});
  EXPECT_EQ(hidden.options.command, Command::Delete);
  EXPECT_TRUE(hidden.options.for_me);
  EXPECT_TRUE(hidden.options.json);
  EXPECT_EQ(type({"vote", "beto", "3", "13"}).exit_code, 2);
  EXPECT_EQ(type({"poll", "beto", "when?", "at 5"}).exit_code, 2) << "one option is no poll";
  EXPECT_EQ(type({"poll", "beto", "when?", "at 5", "at 6"}).options.words.size(), 3U);
  EXPECT_EQ(type({"poll", "beto", "when?", "5", "6", "7"}).options.words,
            (std::vector<std::string>{"when?", "5", "6", "7"}));
  EXPECT_EQ(type({"location", "beto", "1", "2", "Lima", "Peru"}).exit_code, 2);
  EXPECT_EQ(type({"timer", "beto", "24h"}).options.command, Command::Timer);
  EXPECT_EQ(type({"timer", "beto", "soon"}).exit_code, 2);
  EXPECT_EQ(type({"privacy", "--presence", "some"}).exit_code, 2);
}

TEST(Arguments, a_profile_is_ones_own_to_set_and_anybodys_to_see) {
  EXPECT_EQ(type({"profile"}).options.command, Command::Profile);
  EXPECT_EQ(type({"profile", "@Beto"}).options.who, "@beto");
  EXPECT_EQ(type({"profile", "--name", "[Ana María]"}).options.profile.name, "[Ana María]");
  EXPECT_EQ(type({"profile", "--name="}).options.profile.name, "") << "none any more";
  EXPECT_EQ(type({"profile"}).options.profile.name, std::nullopt);
  EXPECT_EQ(type({"profile", "beto", "--name", "Beto"}).exit_code, 2);
  EXPECT_EQ(type({"profile", "beto", "--no-picture"}).exit_code, 2);
}

TEST(Arguments, common_options_stand_before_or_behind_the_command) {
  const Typed before = type({"--json", "--home", "/h", "--server", "http://a:1", "history", "beto", "--after", "7"});
  EXPECT_TRUE(before.goes_on);
  EXPECT_TRUE(before.options.json);
  EXPECT_EQ(before.options.home, "/h");
  EXPECT_EQ(before.options.after_seq, 7U);
  EXPECT_EQ(before.options.limit, 50U);
  const Typed behind = type({"history", "beto", "--limit", "3", "--json", "--timeout", "2"});
  EXPECT_TRUE(behind.options.json);
  EXPECT_EQ(behind.options.limit, 3U);
  EXPECT_EQ(behind.options.timeout_s, 2U);
}

TEST(Arguments, a_wrong_command_line_is_exit_code_2) {
  for (const std::vector<const char*>& words :
       std::vector<std::vector<const char*>>{{},
                                             {"sned", "beto"},
                                             {"send"},
                                             {"chat"},
                                             {"history", "beto", "--limit", "0"},
                                             {"history", "b", "--after", "x"},
                                             {"inbox", "--color", "blue"},
                                             {"--nonsense", "inbox"},
                                             {"completion", "tcsh"},
                                             {"help", "me"}}) {
    const Typed typed = type(words);
    EXPECT_FALSE(typed.goes_on);
    EXPECT_EQ(typed.exit_code, 2) << (words.empty() ? "nothing" : words.front());
  }
}

TEST(Arguments, help_and_version_are_no_errors) {
  for (const std::vector<const char*>& words : std::vector<std::vector<const char*>>{
           {"--help"}, {"--version"}, {"help"}, {"help", "send"}, {"send", "--help"}}) {
    const Typed typed = type(words);
    EXPECT_FALSE(typed.goes_on);
    EXPECT_EQ(typed.exit_code, 0);
  }
}

TEST(Arguments, revoke_and_end_are_the_same_flag) {
  for (const char* flag : {"--revoke", "--end"}) {
    EXPECT_EQ(type({"login", "ana", flag, "2"}).options.ends_device, 2U);
    EXPECT_TRUE(type({"devices", "2", flag}).options.device.ends);
    EXPECT_FALSE(type({"devices", flag}).goes_on);
  }
}

constexpr const char* cluster_action_names[] = {"status",    "invite", "join",    "drain",         "remove",
                                                "move",      "cell",   "replace", "upgrade",       "advise",
                                                "recover",   "rescue", "verify",  "confirm-clock", "accept-data-loss",
                                                "init-certs"};

TEST(ClusterArguments, every_action_has_its_own_help_with_an_example) {
  for (const char* action : cluster_action_names) {
    const Typed help = type({"cluster", action, "--help"});
    EXPECT_EQ(help.exit_code, 0) << action;
    for (const char* start : {"Usage: chasqui cluster ", "Example:\n  chasqui cluster "}) {
      EXPECT_NE(help.printed.find(std::string(start) + action), std::string::npos) << help.printed;
    }
    EXPECT_EQ(type({"help", "cluster", action}).printed, help.printed);
  }
  const std::string drain = type({"help", "cluster", "drain"}).printed;
  EXPECT_NE(drain.find("--undo"), std::string::npos);
  EXPECT_EQ(drain.find("--zone"), std::string::npos);
}

TEST(ClusterArguments, options_may_come_before_or_after_the_action) {
  const Typed move = type({"cluster", "--data-dir", "status", "--json", "move", "7", "--dry-run", "1", "2"});
  ASSERT_TRUE(move.goes_on) << move.said;
  EXPECT_EQ(move.options.command, Command::Cluster);
  EXPECT_EQ(move.options.who, "move");
  EXPECT_EQ(move.options.operands, (std::vector<std::string>{"7", "1", "2"}));
  EXPECT_EQ(move.options.data_directory, "status");
  EXPECT_TRUE(move.options.json);
  EXPECT_TRUE(move.options.is_trial);

  const std::vector<std::uint64_t> nodes{1, 2, 3};
  EXPECT_EQ(type({"cluster", "--node", "1,2", "--out", "d", "init-certs", "--node", "3"}).options.nodes, nodes);
  EXPECT_EQ(type({"cluster", "--node", "1", "2", "3", "init-certs"}).options.nodes, nodes);
}

TEST(ClusterArguments, an_action_still_accepts_arguments_that_it_ignores) {
  EXPECT_TRUE(type({"cluster", "status", "extra", "--zone", "a", "--dry-run", "--node", "1"}).goes_on);
  EXPECT_TRUE(type({"cluster", "--undo", "init-certs", "extra", "--data-dir", "d"}).goes_on);
  EXPECT_EQ(type({"cluster", "drain", "1", "2"}).options.operands.size(), 2U) << "run_cluster() rejects the second";
}

TEST(ClusterArguments, mistakes_are_usage_errors) {
  for (const std::vector<const char*>& words :
       std::vector<std::vector<const char*>>{{"cluster"},
                                             {"cluster", "drian", "1"},
                                             {"cluster", "drain"},
                                             {"cluster", "move", "1", "2"},
                                             {"cluster", "--data-dir", "a", "status", "--data-dir", "b"},
                                             {"help", "cluster", "drian"}}) {
    const Typed typed = type(words);
    EXPECT_FALSE(typed.goes_on) << words.back();
    EXPECT_EQ(typed.exit_code, 2) << words.back();
  }
  EXPECT_NE(type({"cluster", "drian"}).said.find("did you mean drain?"), std::string::npos);
}

TEST(Completion, every_cluster_action_is_offered_in_every_shell) {
  Options options;
  const auto grammar = make_grammar(options);
  for (const char* shell : {"bash", "zsh", "fish"}) {
    EXPECT_NE(completion(*grammar, shell).find(absl::StrJoin(cluster_action_names, " ")), std::string::npos) << shell;
  }
}

TEST(Completion, every_command_and_option_is_offered_in_every_shell) {
  Options options;
  const auto grammar = make_grammar(options);
  for (const char* shell : {"bash", "zsh", "fish"}) {
    const std::string script = completion(*grammar, shell);
    for (const char* word : {"register", "login", "logout", "chat", "send", "history", "inbox", "completion", "help",
                             "password-file", "follow", "after", "limit", "json", "server", "home"}) {
      EXPECT_NE(script.find(word), std::string::npos) << shell << " lacks " << word;
    }
  }
}

}  // namespace
}  // namespace chasqui::cli
