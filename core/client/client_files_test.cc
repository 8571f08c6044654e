// Messages whose files are still to be brought wait for them, in their place, and hold up nobody else's.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/client/client.h"
#include "core/client/model_server.h"

namespace chasqui::client::testing::client_files_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

const ConversationId chat = ConversationId::direct(UserId(1), UserId(2));

ConversationId chat_with(std::uint64_t user) {
  return ConversationId::direct(UserId(1), UserId(user));
}

class ClientFilesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ana.brings_files = false;
    ana.open();
  }
  void TearDown() override { EXPECT_THAT(ana.complaints, IsEmpty()); }

  // A line that comes back.
  void reach() {
    ana.reachable = true;
    for (int i = 0; i < 400 && !ana.client->is_connected(); ++i) ana.settle_for(100);
  }

  ModelServer server;
  ModelDevice ana{server, 1, 1};
};

TEST_F(ClientFilesTest, what_is_written_offline_goes_out_in_order_with_its_pictures_and_once) {
  ana.reachable = false;
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "look").ok());
  ASSERT_TRUE(ana.send_files(chat, "the beach", {"beach.jpg", "sea.jpg"}).ok());
  ASSERT_TRUE(ana.send(chat, "and now?").ok());
  ana.settle_for(1'000);
  EXPECT_THAT(ana.wanted, IsEmpty()) << "without a line nothing can be brought";
  ana.crash();
  ana.open();
  EXPECT_THAT(ana.client->files_to_bring(), SizeIs(2));
  reach();
  ana.settle();
  EXPECT_THAT(server.texts(chat), ElementsAre("look"));
  ASSERT_THAT(ana.wanted, SizeIs(1)) << "one after the other";
  EXPECT_EQ(ana.wanted[0].reference, "beach.jpg");
  ana.bring();
  ana.settle();
  ASSERT_THAT(ana.wanted, SizeIs(1));
  EXPECT_EQ(ana.wanted[0].reference, "sea.jpg");
  EXPECT_THAT(server.texts(chat), ElementsAre("look"));
  ana.bring();
  ana.settle();
  EXPECT_THAT(server.texts(chat), ElementsAre("look", "the beach", "and now?"));
  EXPECT_EQ(ana.client->unsent(), 0U);
  EXPECT_EQ(server.sends, 3U);
}

TEST_F(ClientFilesTest, what_is_at_the_server_is_not_brought_again_by_the_next_life) {
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "two", {"one", "other"}).ok());
  ana.settle();
  ana.bring();
  ana.sync_journal();
  ana.journal = ana.client->compacted();
  ana.crash();
  ana.open();
  reach();
  ASSERT_THAT(ana.wanted, SizeIs(1));
  EXPECT_EQ(ana.wanted[0].reference, "other");
}

TEST_F(ClientFilesTest, a_long_upload_holds_up_no_other_conversation_and_few_are_under_way) {
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "a film", {"film"}).ok());
  ASSERT_TRUE(ana.send(chat, "did you like it?").ok());
  ASSERT_TRUE(ana.send(chat_with(3), "hi").ok());
  ana.settle();
  EXPECT_THAT(server.texts(chat_with(3)), ElementsAre("hi"));
  EXPECT_THAT(server.texts(chat), IsEmpty());
  for (std::uint64_t user = 4; user < 12; ++user) {
    ASSERT_TRUE(ana.send_files(chat_with(user), "a film", {"film"}).ok());
  }
  ana.settle();
  EXPECT_THAT(ana.wanted, SizeIs(4));
  for (int i = 0; i < 9; ++i) {
    ana.bring();
    ana.settle();
  }
  EXPECT_EQ(ana.client->unsent(), 0U);
  EXPECT_THAT(server.texts(chat), ElementsAre("a film", "did you like it?"));
}

TEST_F(ClientFilesTest, a_line_that_breaks_is_tried_again_and_what_cannot_be_is_told_and_holds_up_nothing) {
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "the beach", {"beach.jpg"}).ok());
  ASSERT_TRUE(ana.send(chat, "and now?").ok());
  ana.settle();
  for (int i = 0; i < 5; ++i) {
    ASSERT_THAT(ana.wanted, SizeIs(1));
    ana.bring(absl::UnavailableError("the line broke"));
    EXPECT_THAT(ana.wanted, IsEmpty()) << "not at once";
    ana.settle_for(31'000);
  }
  EXPECT_THAT(ana.heard<SendRefused>(), IsEmpty());
  ana.bring(absl::NotFoundError("beach.jpg is not there any more"));
  ana.settle();
  ASSERT_THAT(ana.heard<SendRefused>(), SizeIs(1));
  EXPECT_EQ(ana.heard<SendRefused>()[0].status, absl::NotFoundError("beach.jpg is not there any more"));
  EXPECT_THAT(server.texts(chat), ElementsAre("and now?"));
  EXPECT_EQ(ana.credentials.device, DeviceId(1)) << "its number went to the next one";
}

TEST_F(ClientFilesTest, a_person_gives_up_what_waits_for_files_and_nothing_else) {
  ana.settle();
  ASSERT_TRUE(ana.send(chat, "first").ok());
  ASSERT_TRUE(ana.send_files(chat, "a film", {"film"}).ok());
  ASSERT_TRUE(ana.send(chat, "and now?").ok());
  ana.sync_journal();  // the first one is on its way
  Outputs out;
  EXPECT_FALSE(ana.client->give_up(ana.now, chat, OutboxSeq(1), out));
  EXPECT_TRUE(ana.client->give_up(ana.now, chat, OutboxSeq(2), out));
  EXPECT_FALSE(ana.client->give_up(ana.now, chat, OutboxSeq(2), out));
  ana.carry(out);
  ana.sync_journal();
  ana.crash();
  ana.open();
  reach();
  ana.settle();
  EXPECT_THAT(server.texts(chat), ElementsAre("first", "and now?"));
  ASSERT_TRUE(ana.send(chat, "last").ok());
  ana.settle();
  EXPECT_THAT(server.texts(chat), ElementsAre("first", "and now?", "last"));
  EXPECT_EQ(ana.credentials.device, DeviceId(1));
  EXPECT_THAT(ana.wanted, IsEmpty());
}

// A server forgets what no message has named for a day.
TEST_F(ClientFilesTest, files_that_waited_too_long_are_brought_once_more_in_their_place) {
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "the beach", {"beach.jpg"}).ok());
  ASSERT_TRUE(ana.send(chat, "and now?").ok());
  ana.settle();
  ana.bring();
  ana.break_connection();
  ana.reachable = false;
  ana.settle_for(60'000);
  ana.sync_journal();
  ana.crash();
  server.blobs.clear();
  ana.open();
  reach();
  ana.settle();
  ASSERT_THAT(ana.wanted, SizeIs(1));
  EXPECT_THAT(server.texts(chat), IsEmpty());
  ana.bring();
  ana.settle();
  EXPECT_THAT(server.texts(chat), ElementsAre("the beach", "and now?"));
  EXPECT_THAT(ana.heard<SendRefused>(), IsEmpty());
  EXPECT_EQ(ana.credentials.device, DeviceId(1));
}

// Seed 8000303 of --changing --seconds 40.
TEST_F(ClientFilesTest, files_that_were_forgotten_are_brought_by_the_next_life_of_a_short_journal_too) {
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "the beach", {"beach.jpg"}).ok());
  ana.settle();
  ana.bring();
  ana.break_connection();
  ana.sync_journal();
  ana.journal = ana.client->compacted();
  server.blobs.clear();
  for (int life = 0; life < 2; ++life) {
    ana.crash();
    ana.wanted.clear();
    ana.open();
    reach();
    ana.settle();
    ASSERT_THAT(ana.wanted, SizeIs(1)) << life;
    ana.sync_journal();
  }
  ana.bring();
  ana.settle();
  EXPECT_THAT(server.texts(chat), ElementsAre("the beach"));
}

TEST_F(ClientFilesTest, one_that_the_server_refuses_with_its_files_there_is_not_brought_for_ever) {
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "the beach", {"beach.jpg"}).ok());
  ana.settle();
  ana.bring();
  server.blobs.clear();
  ana.settle();
  EXPECT_THAT(ana.wanted, IsEmpty());
  EXPECT_THAT(ana.heard<SendRefused>(), SizeIs(1));
}

TEST_F(ClientFilesTest, a_message_that_a_copy_of_the_device_has_sent_again_is_not_reported_as_refused) {
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "the beach", {"beach.jpg"}).ok());
  ana.settle();
  ana.bring();
  ana.break_connection();
  ana.sync_journal();
  server.blobs.clear();
  ModelDevice copy{server, 1, 1};
  copy.journal = ana.journal;
  copy.open();
  copy.settle_for(1'000);
  ASSERT_THAT(server.texts(chat), ElementsAre("the beach"));
  copy.break_connection();
  ana.brings_files = true;
  ana.settle_for(60'000);
  EXPECT_THAT(ana.heard<SendRefused>(), IsEmpty());
  EXPECT_THAT(ana.heard<SendAccepted>(), SizeIs(1));
  EXPECT_THAT(server.texts(chat), ElementsAre("the beach"));
}

TEST_F(ClientFilesTest, a_restored_device_finds_its_sent_message_although_the_upload_is_refused) {
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "the beach", {"beach.jpg"}).ok());
  ASSERT_TRUE(ana.send_files(chat_with(3), "never sent", {"sea.jpg"}).ok());
  ana.settle();
  const std::vector<std::string> backup = ana.journal;
  if (ana.wanted.front().conversation != chat) std::ranges::reverse(ana.wanted);
  ana.bring();
  ana.settle();
  ASSERT_THAT(server.texts(chat), ElementsAre("the beach"));
  ana.break_connection();

  ModelDevice restored{server, 1, 1};
  restored.brings_files = false;
  restored.journal = backup;
  restored.open();
  restored.settle();
  ASSERT_THAT(restored.wanted, SizeIs(2));
  restored.bring(absl::NotFoundError("the file is gone"));
  restored.bring(absl::NotFoundError("the file is gone"));
  restored.settle();
  ASSERT_THAT(restored.heard<SendAccepted>(), SizeIs(1));
  EXPECT_EQ(restored.heard<SendAccepted>()[0].conversation, chat);
  ASSERT_THAT(restored.heard<SendRefused>(), SizeIs(1));
  EXPECT_EQ(restored.heard<SendRefused>()[0].conversation, chat_with(3));
  EXPECT_EQ(restored.client->unsent(), 0U);
  EXPECT_THAT(restored.complaints, IsEmpty());
}

// An older program knows nothing of the field that holds such a message, and must not take the journal for whole.
TEST_F(ClientFilesTest, a_journal_tells_older_programs_of_such_messages_as_long_as_there_are_any) {
  const auto has_unreadable = [](const std::vector<std::string>& journal) {
    return std::ranges::any_of(journal, [](const std::string& bytes) {
      JournalRecord record;
      return record.ParseFromString(bytes) && record.has_sent() && record.sent().payload().empty();
    });
  };
  ana.settle();
  ASSERT_TRUE(ana.send_files(chat, "the beach", {"beach.jpg"}).ok());
  ana.settle();
  EXPECT_TRUE(has_unreadable(ana.client->compacted()));
  EXPECT_THAT(ana.heard<JournalOutdated>(), IsEmpty());
  ana.bring();
  EXPECT_THAT(ana.heard<JournalOutdated>(), SizeIs(1)) << "a shorter journal can be read by all";
  EXPECT_FALSE(has_unreadable(ana.client->compacted()));
}

TEST_F(ClientFilesTest, as_many_references_as_attachments_are_given) {
  Outputs out;
  Payload payload;
  payload.mutable_files()->add_attachments();
  EXPECT_TRUE(absl::IsInvalidArgument(ana.client->send_files(ana.now, chat, payload, {"a", "b"}, out).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(ana.client->send_files(ana.now, chat, Payload(), {"a"}, out).status()));
  EXPECT_EQ(ana.client->unsent(), 0U);
}

}  // namespace
}  // namespace chasqui::client::testing::client_files_test
