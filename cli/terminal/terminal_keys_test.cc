#include "cli/terminal/terminal_keys.h"

#include <gtest/gtest.h>

#include <vector>

namespace chasqui::cli {
namespace {

std::vector<std::string> keys_of(TerminalKeys& keys, std::string_view bytes) {
  std::vector<std::string> all;
  for (const char c : bytes) {  // as they may come: one by one
    keys.add({&c, 1});
    while (const auto key = keys.next()) all.push_back(key->is_paste ? "paste:" + key->bytes : key->bytes);
  }
  return all;
}

TEST(TerminalKeys, letters_and_named_keys_come_one_by_one) {
  TerminalKeys keys;
  EXPECT_EQ(keys_of(keys, "aé👍\r"), (std::vector<std::string>{"a", "é", "👍", "\r"}));
  EXPECT_EQ(keys_of(keys, "\x1b[A\x1bOB\x1b[H\x1b[1;5Cx"), (std::vector<std::string>{"\x10", "\x0e", "\x01",
                                                                                     "\x1b"
                                                                                     "f",
                                                                                     "x"}));
  EXPECT_EQ(keys_of(keys, "\x1b[5~\x1b[15~\x1b[[Ay"), std::vector<std::string>{"y"}) << "unknown keys write nothing";
  EXPECT_FALSE(keys.is_unfinished());
}

TEST(TerminalKeys, escape_alone_waits_for_nothing) {
  TerminalKeys keys;
  EXPECT_TRUE(keys_of(keys, "\x1b").empty());
  ASSERT_TRUE(keys.is_unfinished());
  keys.give_up();
  EXPECT_EQ(keys_of(keys, "hola"), (std::vector<std::string>{"h", "o", "l", "a"}));
  EXPECT_EQ(keys_of(keys, "\x1b\x1b[A"), std::vector<std::string>{"\x10"}) << "and writes nothing";
}

TEST(TerminalKeys, a_paste_is_one_text_whatever_is_in_it) {
  TerminalKeys keys;
  EXPECT_EQ(keys_of(keys, "a\x1b[200~one\r/delete\r\nthree\x03\x1b[A\t.\x1b[201~b"),
            (std::vector<std::string>{"a", "paste:one\n/delete\nthree[A\t.", "b"}));
  keys.add("\x1b[200~half");
  EXPECT_FALSE(keys.next().has_value());
  EXPECT_FALSE(keys.is_unfinished()) << "the rest of a long paste may take its time";
  keys.add(std::string(3 * TerminalKeys::paste_bytes_max, 'x'));
  EXPECT_FALSE(keys.next().has_value());
  keys.add("\x1b[201~");
  const auto key = keys.next();
  ASSERT_TRUE(key.has_value());
  EXPECT_EQ(key->bytes, "");
  EXPECT_EQ(key->pasted_bytes, 3 * TerminalKeys::paste_bytes_max + 4) << "it is told, not cut";
}

}  // namespace
}  // namespace chasqui::cli
