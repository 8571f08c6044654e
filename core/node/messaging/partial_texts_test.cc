// Partial text on three nodes: its route, its cost, and what happens to it when nodes fail or are upgraded.
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/client/partial_texts.h"
#include "core/testing/api_calls.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::partial_texts_test {
namespace {

using api::Operation;
using api_test::body;
using api_test::call;

// Ana has written to a bot.
struct Support {
  explicit Support(const Limits& limits = {}, const std::vector<std::uint32_t>& program_levels = {})
      : world(3, {6}, limits, program_levels) {
    world.run_for(seconds(5));
    bot.user = UserId(body<api::Account>(call(world, nullptr, Operation::create_bot, "handle: 'support'")).id());
    const auto token =
        body<api::Token>(call(world, nullptr, Operation::create_token, "user: 'support' scopes: 'messages:write'"));
    bot.device = DeviceId(token.id());
    bot.secret = absl::HexStringToBytes(token.token().substr(token.token().rfind('.') + 1));
    EXPECT_EQ(call(world, &ana, Operation::send_message, "to: 'support' text: 'Help'").code, 0U);
  }
  ApiAnswer stream(const std::string& text, const std::string& to = "ana") {
    return call(world, &bot, Operation::stream_text, absl::StrCat("conversation: '", to, "' text: '", text, "'"));
  }
  std::vector<client::ServerFrame> partials(const Client& reader) {
    world.run_for(milliseconds(50));
    return world.received(reader, client::ServerFrame::kPartialText);
  }
  std::string shown(const Client& reader) {
    client::PartialTextJoiner joiner;
    std::string text;
    for (const client::ServerFrame& frame : partials(reader)) text = joiner.join(MonoTime{1}, frame.partial_text());
    return text;
  }
  Client connect(std::size_t node) {
    const Client reader = world.connect(node, ana, Version(), ++generation);
    world.run_for(milliseconds(100));
    return reader;
  }

  Nodes world;
  Login ana = world.provision("ana");
  Login bot;
  std::uint64_t generation = 0;
};

TEST(PartialTexts, a_reader_at_any_node_sees_the_text_and_no_log_contains_it) {
  Support t;
  for (std::size_t node = 1; node <= 3; ++node) {
    const Client reader = t.connect(node);
    const std::string text = absl::StrCat("Secret ", node);
    t.world.on_output = [](const Output& output) {
      const auto* append = std::get_if<LogAppend>(&output);
      if (append == nullptr) return;
      for (const LogEntry& entry : append->entries)
        EXPECT_TRUE(entry.payload == nullptr || entry.payload->find("Secret") == std::string::npos);
    };
    EXPECT_EQ(t.stream(text).code, 0U);
    EXPECT_EQ(t.shown(reader), text);
    EXPECT_EQ(t.partials(reader).size(), 1U);
  }
  EXPECT_EQ(body<api::Accepted>(call(t.world, &t.bot, Operation::send_message, "to: 'ana' text: 'Done'")).seq(), 2U);
}

TEST(PartialTexts, a_long_answer_is_not_relayed_whole_each_time_and_a_late_reader_catches_up) {
  Support t;
  const Client early = t.connect(2);
  std::string text;
  for (int i = 0; i < 100; ++i) {
    text += std::string(600, 'x');
    ASSERT_EQ(t.stream(text).code, 0U) << i;
    t.world.run_for(milliseconds(40));
  }
  EXPECT_EQ(t.shown(early), text);
  std::size_t bytes = 0;
  for (const client::ServerFrame& frame : t.partials(early)) bytes += frame.partial_text().text().size();
  EXPECT_LT(bytes, 3 * text.size());

  const Client late = t.connect(3);
  t.world.run_for(limit_ms(bounds::partial_text_repeat_ms));
  ASSERT_EQ(t.stream(text).code, 0U);
  EXPECT_EQ(t.shown(late), text);
}

TEST(PartialTexts, a_larger_group_gets_fewer_updates) {
  Limits limits;
  limits.partial_conversation_burst = 1;
  limits.send_conversation_deliveries_per_s = 2;
  Support t(limits);
  (void)t.world.provision("beto");
  const auto created = body<api::Accepted>(
      call(t.world, &t.ana, Operation::create_group, "title: 'Team' members: 'support' members: 'beto'"));
  const std::string group = absl::BytesToHexString(created.conversation());
  const Client reader = t.connect(2);
  for (const std::string& to : {std::string("ana"), group}) EXPECT_EQ(t.stream("a", to).code, 0U);
  t.world.run_for(milliseconds(1'100));
  EXPECT_EQ(t.stream("ab", group).code, client::RESOURCE_EXHAUSTED);
  EXPECT_EQ(t.stream("ab").code, 0U);
  t.world.run_for(milliseconds(500));
  EXPECT_EQ(t.stream("abc", group).code, 0U);
  EXPECT_EQ(t.shown(reader), "abc");
}

TEST(PartialTexts, a_stream_continues_at_a_new_leader) {
  Support t;
  const std::size_t leader =
      t.world.leader_of(shard_of(ConversationId::direct(t.ana.user, t.bot.user), t.world.shards()));
  const Client reader = t.connect(leader == 2 ? 3 : 2);
  ASSERT_EQ(t.stream("One").code, 0U);
  t.world.kill(leader);
  t.world.run_for(seconds(5));
  t.world.restart(leader);
  t.world.run_for(seconds(10));
  ASSERT_EQ(t.stream("One moment").code, 0U);
  EXPECT_EQ(t.shown(reader), "One moment");
}

TEST(PartialTexts, are_refused_until_every_node_can_relay_them) {
  Support t({}, {levels::newest, levels::newest, levels::grants});
  EXPECT_EQ(t.stream("One").code, client::UNAVAILABLE);
  t.world.kill(3);
  ASSERT_TRUE(t.world.restart_as(3, levels::newest));
  t.world.run_for(seconds(15));
  EXPECT_EQ(t.stream("One").code, 0U);
}

}  // namespace
}  // namespace chasqui::testing::partial_texts_test
