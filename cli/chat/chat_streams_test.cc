#include "cli/chat/chat_streams.h"

#include <gtest/gtest.h>

#include <vector>

#include "cli/format/last_rows.h"

namespace chasqui::cli::chat_streams_test {
namespace {

class PartialScreen final : public Screen {
 public:
  void listen(Input /*input*/) override {}
  void show_message(const ConversationId&, const client::Event&, const std::string&, const NamesOfUsers&) override {}
  void show_own(const OwnMessage&, const std::string&) override {}
  void update_own(const OwnMessage&, const std::string&) override {}
  void show_day(const std::string&) override {}
  void show_status(const std::string&) override {}
  bool flush() override { return true; }
  void show_partials(const std::vector<Partial>& partials) override {
    shown.clear();
    for (const Partial& partial : partials) shown += partial.from + ": " + partial.text;
  }

  std::string shown;
};

TEST(ChatStreams, partial_text_stays_until_a_later_message_of_its_writer_or_a_cancellation) {
  boost::asio::io_context io;
  PartialScreen screen;
  ChatStreams streams(io, screen);
  const UserId bot(2);
  EXPECT_TRUE(streams.update({{}, bot, false, "One", Seq(4)}));
  streams.set_name(bot, "support");
  EXPECT_FALSE(streams.update({{}, bot, false, "One moment", Seq(4)}));
  streams.on_message(bot, Seq(4));
  streams.on_message(UserId(3), Seq(5));
  EXPECT_EQ(screen.shown, "support: One moment");
  streams.on_message(bot, Seq(6));
  EXPECT_EQ(screen.shown, "");

  EXPECT_TRUE(streams.update({{}, bot, false, "Also", Seq(6)}));
  streams.set_name(bot, "support");
  EXPECT_EQ(screen.shown, "support: Also");
  EXPECT_FALSE(streams.update({{}, bot, true, "", Seq(6)}));
  EXPECT_EQ(screen.shown, "");
}

TEST(ChatStreams, a_terminal_gets_the_last_rows_without_control_characters) {
  using Rows = std::deque<std::string>;
  EXPECT_EQ(last_rows("", 4, 2), Rows());
  EXPECT_EQ(last_rows("first\nabcdef\tg", 4, 2), (Rows{"abcd", "ef g"}));
  EXPECT_EQ(last_rows("\x1b[J", 8, 2), Rows{"\xEF\xBF\xBD[J"});
}

}  // namespace
}  // namespace chasqui::cli::chat_streams_test
