// A message that mentions people waits until their usernames are resolved.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/client/client.h"
#include "core/client/model_server.h"

namespace chasqui::client::testing::client_names_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

const ConversationId chat = ConversationId::direct(UserId(1), UserId(2));

class ClientNamesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ana.config.asks_names = true;
    ana.open();
  }
  void TearDown() override { EXPECT_THAT(ana.complaints, IsEmpty()); }

  void name(OutboxSeq ticket, const std::vector<UserId>& users) {
    Outputs out;
    ana.client->name(ana.now, chat, ticket, users, out);
    ana.carry(out);
  }
  // Of the message at `seq`, from 1.
  std::vector<std::uint64_t> mentions(std::size_t seq) {
    Payload payload;
    EXPECT_TRUE(payload.ParseFromString(server.logs.at(chat.str()).at(seq - 1).payload()));
    return {payload.mentions().begin(), payload.mentions().end()};
  }

  ModelServer server;
  ModelDevice ana{server, 1, 1};
};

TEST_F(ClientNamesTest, who_is_named_is_meant_and_nothing_overtakes) {
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "hi @beto.").ok());
  ASSERT_TRUE(ana.send(chat, "and then?").ok());
  ana.settle();
  EXPECT_EQ(server.sends, 0U);
  ASSERT_THAT(ana.heard<NamesAsked>(), SizeIs(1));
  EXPECT_THAT(ana.heard<NamesAsked>()[0].handles, ElementsAre(ElementsAre("beto")));
  name(OutboxSeq(1), {UserId(2), UserId(9)});
  ana.settle();
  EXPECT_THAT(server.texts(chat), ElementsAre("hi @beto.", "and then?"));
  EXPECT_THAT(mentions(1), ElementsAre(2, 9));
  name(OutboxSeq(1), {UserId(3)});  // too late
  ana.settle_for(5'000);
  EXPECT_EQ(server.sends, 2U);
}

TEST_F(ClientNamesTest, everyone_is_an_ordinary_handle_outside_groups) {
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "hi @everyone").ok());
  name(OutboxSeq(1), {});
  ana.settle();
  Payload payload;
  ASSERT_TRUE(payload.ParseFromString(server.logs.at(chat.str()).at(0).payload()));
  EXPECT_FALSE(payload.mentions_everyone());
}

TEST_F(ClientNamesTest, a_slow_lookup_loses_no_mention) {
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "hi @beto").ok());
  ana.settle_for(60'000);
  EXPECT_EQ(server.sends, 0U);
  name(OutboxSeq(1), {UserId(2)});
  ana.settle();
  EXPECT_THAT(server.texts(chat), ElementsAre("hi @beto"));
  EXPECT_THAT(mentions(1), ElementsAre(2));
}

TEST_F(ClientNamesTest, what_is_written_offline_is_kept_and_named_when_the_server_is_back) {
  ana.reachable = false;
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "hi @beto").ok());
  ana.settle_for(60'000);
  ana.crash();
  ana.open();
  ASSERT_THAT(ana.heard<NamesAsked>(), SizeIs(1)) << "the next life asks again";
  ana.reachable = true;
  ana.settle_for(1'000);
  for (int i = 0; i < 200 && !ana.client->is_connected(); ++i) ana.settle_for(100);
  EXPECT_EQ(server.sends, 0U);
  name(OutboxSeq(1), {UserId(2)});
  ana.settle_for(1'000);
  EXPECT_THAT(server.texts(chat), ElementsAre("hi @beto"));
  EXPECT_THAT(mentions(1), ElementsAre(2));
}

// Under one number a server must never see two payloads.
TEST_F(ClientNamesTest, what_was_sent_once_says_the_same_after_a_crash) {
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "hi @beto").ok());
  name(OutboxSeq(1), {UserId(2)});
  ana.sync_journal();
  ana.carry_up();  // stored; the answer is lost with the process
  EXPECT_EQ(server.sends, 1U);
  const std::vector<std::string> compacted = ana.client->compacted();
  ana.crash();
  ana.journal = compacted;
  ana.open();
  ana.settle_for(5'000);
  EXPECT_THAT(server.texts(chat), ElementsAre("hi @beto"));
  EXPECT_EQ(ana.client->unsent(), 0U);
  EXPECT_EQ(ana.credentials.device, DeviceId(1)) << "no new device was needed";
}

TEST_F(ClientNamesTest, one_that_is_named_behind_others_takes_none_of_their_numbers_after_a_crash) {
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "hi @beto").ok());
  ASSERT_TRUE(ana.send(chat, "and then?").ok());
  ana.settle();
  name(OutboxSeq(1), {UserId(2)});
  ana.settle();
  ana.crash();
  ana.open();
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "later").ok());
  ana.settle_for(2'000);
  EXPECT_THAT(server.texts(chat), ElementsAre("hi @beto", "and then?", "later"));
  EXPECT_EQ(ana.credentials.device, DeviceId(1)) << "its numbers were its own";
}

TEST_F(ClientNamesTest, what_a_backup_names_otherwise_than_it_was_sent_is_not_sent_twice) {
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "hi @beto").ok());
  ana.settle();
  const std::vector<std::string> backup = ana.journal;
  name(OutboxSeq(1), {});  // The lookup has found nobody.
  ana.settle();
  ASSERT_THAT(server.texts(chat), ElementsAre("hi @beto"));
  ana.crash();
  ana.journal = backup;
  ana.seen.clear();
  ana.open();
  ana.settle();
  name(OutboxSeq(1), {UserId(2)});
  ana.settle_for(60'000);
  EXPECT_THAT(server.texts(chat), ElementsAre("hi @beto"));
  EXPECT_EQ(ana.client->unsent(), 0U);
}

TEST_F(ClientNamesTest, what_names_nobody_does_not_wait) {
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "write to ana@example.com").ok());
  ana.settle();
  EXPECT_EQ(server.sends, 1U);
  EXPECT_THAT(ana.heard<NamesAsked>(), IsEmpty());
}

}  // namespace
}  // namespace chasqui::client::testing::client_names_test
