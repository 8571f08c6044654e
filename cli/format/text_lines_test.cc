#include "cli/format/text_lines.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <vector>

#include "cli/format/printable.h"

namespace chasqui::cli {
namespace {

std::vector<std::string> lines_of(std::string_view bytes, std::size_t piece_bytes) {
  TextLines lines;
  std::vector<std::string> all;
  const auto take = [&] {
    while (auto line = lines.next()) {
      EXPECT_EQ(line->number, all.size() + 1);
      all.push_back(line->text);
    }
  };
  for (std::size_t at = 0; at < bytes.size(); at += piece_bytes) {
    lines.add(bytes.substr(at, piece_bytes));
    take();
  }
  lines.end();
  take();
  return all;
}

// As Windows' editor saves it.
std::string utf16(std::u16string_view text, bool little) {
  std::string bytes;
  for (const char16_t unit : text) {
    const char low = static_cast<char>(unit & 0xFFU);
    const char high = static_cast<char>(unit >> 8U);
    bytes += little ? low : high;
    bytes += little ? high : low;
  }
  return bytes;
}

TEST(TextLines, one_text_is_one_text_however_it_was_saved) {
  const std::vector<std::string> said = {"¿qué?", "", "👍 ok", "last"};
  const std::u16string windows = u"¿qué?\r\n\r\n👍 ok\r\nlast";
  for (const std::string& bytes :
       std::vector<std::string>{"¿qué?\n\n👍 ok\nlast", "¿qué?\n\n👍 ok\nlast\n", "¿qué?\r\n\r\n👍 ok\r\nlast\r\n",
                                "\xEF\xBB\xBF¿qué?\r\n\r\n👍 ok\r\nlast", utf16(u"\ufeff" + windows, true),
                                utf16(u"\ufeff" + windows, false), utf16(u"\ufeff" + windows + u"\r\n", true)}) {
    for (const std::size_t piece : {1U, 2U, 3U, 100U}) EXPECT_EQ(lines_of(bytes, piece), said) << piece;
  }
  EXPECT_EQ(lines_of(utf16(u"hola\r\nadiós", true), 5), (std::vector<std::string>{"hola", "adiós"})) << "no mark";
}

TEST(TextLines, a_short_line_is_there_at_once) {
  TextLines lines;
  lines.add("a\n");
  EXPECT_TRUE(lines.next().has_value());
}

TEST(TextLines, what_is_no_text_does_not_pass_for_text) {
  const std::vector<std::string> latin = lines_of("caf\xE9\nok", 100);
  ASSERT_EQ(latin.size(), 2U);
  EXPECT_FALSE(is_utf8(latin[0]));
  EXPECT_EQ(latin[1], "ok");
  const std::vector<std::string> half = lines_of(utf16(u"\ufeffa\xD83D\nb", true), 100);
  ASSERT_EQ(half.size(), 2U);
  EXPECT_FALSE(is_utf8(half[0])) << "half an emoji";
  EXPECT_EQ(half[1], "b");
}

TEST(TextLines, nothing_is_no_line) {
  EXPECT_TRUE(lines_of("", 1).empty());
  EXPECT_TRUE(lines_of("\xEF\xBB\xBF", 1).empty());
  EXPECT_EQ(lines_of("\n", 1), std::vector<std::string>{""});
}

TEST(TextLines, a_line_without_an_end_takes_no_memory_without_an_end) {
  TextLines lines;
  for (int i = 0; i < 100; ++i) {
    lines.add(std::string(1000, 'x'));
    EXPECT_FALSE(lines.next().has_value());
    lines.cut_last(5000);
    EXPECT_LE(lines.waiting_bytes(), 6000U);
  }
  lines.add("\nnext\n");
  EXPECT_GT(lines.next()->text.size(), 4999U);
  EXPECT_EQ(lines.next()->text, "next");
}

RC_GTEST_PROP(TextLinesLaw, how_it_was_cut_into_pieces_changes_nothing, (const std::string& bytes)) {
  const auto piece = *rc::gen::inRange<std::size_t>(1, 8);
  RC_ASSERT(lines_of(bytes, piece) == lines_of(bytes, bytes.size() + 1));
}

}  // namespace
}  // namespace chasqui::cli
