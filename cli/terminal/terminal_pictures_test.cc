#include "cli/terminal/terminal_pictures.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace chasqui::cli {
namespace terminal_pictures_test {

using Way = TerminalPictures::Way;

Way way_in(const std::map<std::string, std::string>& environment) {
  return way_of_terminal([&environment](const char* name) {
    const auto found = environment.find(name);
    return found == environment.end() ? std::string() : found->second;
  });
}

TEST(TerminalPictures, only_terminals_that_are_known_to_show_them_are_sent_some) {
  EXPECT_EQ(way_in({{"TERM", "xterm-kitty"}}), Way::Kitty);
  EXPECT_EQ(way_in({{"TERM", "xterm-256color"}, {"TERM_PROGRAM", "iTerm.app"}}), Way::Iterm);
  EXPECT_EQ(way_in({{"TERM", "foot"}}), Way::Sixel);
  EXPECT_EQ(way_in({{"TERM", "xterm-256color"}}), Way::None);
  EXPECT_EQ(way_in({{"TERM", "dumb"}, {"KITTY_WINDOW_ID", "1"}}), Way::None);
  EXPECT_EQ(way_in({{"TERM", "tmux-256color"}, {"KITTY_WINDOW_ID", "1"}, {"TMUX", "/tmp/tmux"}}), Way::None);
  EXPECT_EQ(way_in({}), Way::None);
}

TEST(TerminalPictures, nothing_of_a_strangers_bytes_is_written) {
  TerminalPictures pictures(Way::Kitty);
  const auto shown = pictures.show({{"files", {{{"preview", "G11ldmlsG1w="}}, {{"preview", "no base64!"}}, 7}}});
  EXPECT_EQ(shown.bytes, "");
  EXPECT_EQ(shown.rows, 0U);
}

// Two colours of three rows each, and a row of the next band.
TEST(TerminalPictures, sixels_are_bands_of_six_rows) {
  const std::string red("\xFF\0\0", 3);
  const std::string black(3, '\0');
  std::string ppm = "P6\n1 7\n255\n";
  for (int i = 0; i < 7; ++i) ppm += i < 3 ? red : black;
  const std::string sixels = sixels_of(ppm);
  EXPECT_TRUE(sixels.starts_with("\x1bP0;1q\"1;1;1;7#0;2;0;0;0#1;2;0;0;20")) << sixels;
  EXPECT_TRUE(sixels.ends_with("#0w$#180F$-#0@$\x1b\\")) << sixels.substr(sixels.size() - 30);
  EXPECT_EQ(sixels_of("P6\n1 8\n255\n" + ppm.substr(11)), "") << "too short";
  EXPECT_EQ(sixels_of("P6\n70000 70000\n255\n"), "");
  EXPECT_EQ(sixels_of(""), "");
}

}  // namespace terminal_pictures_test
}  // namespace chasqui::cli
