#include "core/client/partial_texts.h"

#include <gtest/gtest.h>

namespace chasqui::client::partial_texts_test {
namespace {

PartialText part(const std::string& text, std::uint64_t extends, std::uint64_t digest, std::uint64_t after_seq = 1) {
  PartialText update;
  update.set_user(7);
  update.set_text(text);
  update.set_extends(extends);
  update.set_digest(digest);
  update.set_after_seq(after_seq);
  return update;
}

TEST(PartialTextJoiner, a_reader_who_misses_a_part_never_sees_a_text_with_a_hole) {
  PartialTextJoiner joiner;
  const MonoTime now{1};
  EXPECT_EQ(joiner.join(now, part("b", 1, 2)), "");
  EXPECT_EQ(joiner.join(now, part("ab", 0, 2)), "ab");
  EXPECT_EQ(joiner.join(now, part("c", 2, 3)), "abc");
  EXPECT_EQ(joiner.join(now, part("c", 2, 3)), "abc");
  EXPECT_EQ(joiner.join(now, part("e", 4, 5)), "abc");
  EXPECT_EQ(joiner.join(now, part("abcdef", 0, 6)), "abcdef");
}

TEST(PartialTextJoiner, the_text_of_an_earlier_answer_does_not_come_back) {
  PartialTextJoiner joiner;
  const MonoTime now{1};
  EXPECT_EQ(joiner.join(now, part("finished", 0, 1)), "finished");
  EXPECT_EQ(joiner.join(now, part("x", 8, 9, 2)), "");
  EXPECT_EQ(joiner.join(now, part("abandoned", 0, 1, 2)), "abandoned");
  EXPECT_EQ(joiner.join(now + seconds(10), part("x", 8, 9, 2)), "");
}

TEST(PartialTextJoiner, a_server_cannot_fill_the_memory) {
  PartialTextJoiner joiner;
  const MonoTime now{1};
  const std::string longest(PartialTextJoiner::text_bytes_max, 'x');
  EXPECT_EQ(joiner.join(now, part(longest, 0, 1)).size(), longest.size());
  EXPECT_EQ(joiner.join(now, part("y", 1, 2)).size(), longest.size());
  PartialText update = part("whole", 0, 1);
  for (std::uint64_t user = 1; user <= 2 * PartialTextJoiner::streams_max; ++user) {
    update.set_user(user);
    EXPECT_EQ(joiner.join(now, update), "whole");
  }
  joiner.check_invariants();
}

}  // namespace
}  // namespace chasqui::client::partial_texts_test
