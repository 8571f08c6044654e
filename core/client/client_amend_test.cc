// Unsent messages can be edited and withdrawn, and call events overtake them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/client/client.h"
#include "core/client/model_server.h"

namespace chasqui::client::testing::client_amend_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

const ConversationId chat = ConversationId::direct(UserId(1), UserId(2));

class UnsentTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ana.brings_files = false;
    ana.reachable = false;
    ana.open();
    ana.settle();
  }
  void TearDown() override {
    EXPECT_THAT(ana.complaints, IsEmpty());
    EXPECT_EQ(ana.credentials.device, DeviceId(1)) << "a send number was reused or skipped";
  }

  void connect() {
    ana.reachable = true;
    for (int i = 0; i < 400 && !ana.client->is_connected(); ++i) ana.settle_for(100);
    ana.settle();
  }
  void restart_offline(bool compacts = false) {
    ana.sync_journal();
    if (compacts) ana.journal = ana.client->compacted();
    ana.reachable = false;
    ana.crash();
    ana.open();
  }
  void send(const std::string& text) { ASSERT_TRUE(ana.send(chat, text).ok()); }
  // Without a text, it withdraws the message.
  absl::StatusOr<OutboxSeq> amend(std::uint64_t ticket, const std::optional<std::string>& text = std::nullopt) {
    Payload change;
    change.mutable_about()->set_kind(text ? About::EDIT : About::DELETION);
    if (text) change.set_text(*text);
    Outputs out;
    auto result = ana.client->amend(ana.now, chat, OutboxSeq(ticket), change, out);
    ana.carry(out);
    return result;
  }
  void dial(std::uint64_t id) {
    Payload payload;
    payload.mutable_call()->set_id(id);
    Outputs out;
    ASSERT_TRUE(ana.client->send_payload(ana.now, chat, payload, out).ok());
    ana.carry(out);
  }
  std::vector<std::string> log() {
    std::vector<std::string> lines;
    for (const Event& event : server.logs[chat.str()]) {
      Payload payload;
      EXPECT_TRUE(payload.ParseFromString(event.payload()));
      std::string line = payload.has_call() ? "call " + std::to_string(payload.call().id()) : payload.text();
      for (const Attachment& file : payload.files().attachments()) line += file.hash().empty() ? "[missing]" : "[file]";
      line += payload.files().caption();
      if (payload.has_about()) line += ">" + std::to_string(payload.about().seq());
      lines.push_back(line);
    }
    return lines;
  }

  ModelServer server;
  ModelDevice ana{server, 1, 1};
};

TEST_F(UnsentTest, offline_changes_are_local_and_survive_restarts) {
  for (const char* text : {"one", "secret", "thre"}) send(text);
  restart_offline();
  EXPECT_EQ(*amend(2), OutboxSeq(2));
  EXPECT_THAT(ana.heard<SendRefused>(), IsEmpty()) << "the withdrawal is not on disk yet";
  ana.sync_journal();
  ASSERT_THAT(ana.heard<SendRefused>(), SizeIs(1));
  EXPECT_TRUE(absl::IsCancelled(ana.heard<SendRefused>()[0].status));
  EXPECT_THAT(ana.heard<JournalOutdated>(), SizeIs(1));
  restart_offline(true);
  for (const std::string& record : ana.journal) EXPECT_THAT(record, Not(HasSubstr("secret")));
  EXPECT_TRUE(absl::IsNotFound(amend(2).status()));
  EXPECT_EQ(*amend(3, "three"), OutboxSeq(3));
  restart_offline();
  connect();
  EXPECT_THAT(log(), ElementsAre("one", "three"));
  EXPECT_EQ(server.sends, 2U);
}

TEST_F(UnsentTest, a_crash_during_a_withdrawal_leaves_no_gap_in_the_numbers) {
  connect();
  for (const char* text : {"one", "secret", "three"}) send(text);
  EXPECT_EQ(*amend(2), OutboxSeq(2));
  ana.sync_journal(ana.unsynced.size() - 1);
  ana.crash();
  ana.open();
  connect();
  send("four");
  ana.settle();
  EXPECT_THAT(log(), ElementsAre("one", "three", "four"));
}

TEST_F(UnsentTest, a_message_that_an_older_version_may_have_sent_is_not_withdrawn_locally) {
  send("secret");
  ana.sync_journal();
  JournalRecord old_connection;
  old_connection.mutable_generation()->set_below(5'000);
  ana.journal.push_back(old_connection.SerializeAsString());
  restart_offline();
  send("later");
  restart_offline(true);
  EXPECT_EQ(*amend(2), OutboxSeq(2));
  EXPECT_EQ(*amend(1), OutboxSeq(3));
  connect();
  EXPECT_THAT(log(), ElementsAre("secret", ">1"));
}

TEST_F(UnsentTest, an_edit_or_a_withdrawal_outdates_a_request_for_names) {
  ana.config.asks_names = true;
  restart_offline();
  send("hi @beto");
  ASSERT_TRUE(amend(1, "hi @carla").ok());
  const auto requests = ana.heard<NamesAsked>();
  ASSERT_THAT(requests, SizeIs(2));
  EXPECT_FALSE(ana.client->is_current(requests[0]));
  EXPECT_TRUE(ana.client->is_current(requests[1]));
  ASSERT_TRUE(amend(1).ok());
  EXPECT_FALSE(ana.client->is_current(requests[1]));
}

TEST_F(UnsentTest, a_message_that_has_left_is_resolved_and_then_edited_and_deleted) {
  connect();
  send("helo");
  ana.sync_journal();
  ana.carry_up(9);  // The response is lost.
  restart_offline();
  EXPECT_EQ(*amend(1, "hello"), OutboxSeq(2));
  EXPECT_EQ(*amend(1), OutboxSeq(3));
  EXPECT_TRUE(absl::IsFailedPrecondition(amend(1, "too late").status()));
  restart_offline(true);
  connect();
  EXPECT_THAT(log(), ElementsAre("helo", "hello>1", ">1"));
  EXPECT_EQ(ana.client->unsent(), 0U);
}

TEST_F(UnsentTest, a_held_message_is_released_in_the_journal_before_it_leaves) {
  connect();
  ASSERT_TRUE(ana.send_files(chat, "flim", {"video"}).ok());
  ana.settle();
  EXPECT_EQ(*amend(1, "video"), OutboxSeq(1));
  ana.bring();
  for (int i = 0; i < 2; ++i) ana.sync_journal();
  ana.carry_up(9);
  ASSERT_THAT(log(), ElementsAre("[file]video"));
  restart_offline();
  EXPECT_EQ(*amend(1, "the video"), OutboxSeq(2));
  connect();
  EXPECT_THAT(log(), ElementsAre("[file]video", "[file]the video>1"));
}

TEST_F(UnsentTest, the_amendments_of_a_refused_message_never_leave) {
  connect();
  ASSERT_TRUE(ana.send_files(chat, "video", {"video"}).ok());
  ana.settle();
  ana.bring();
  for (int i = 0; i < 2; ++i) ana.sync_journal();
  server.blobs.clear();
  EXPECT_EQ(*amend(1, "edited"), OutboxSeq(2));
  EXPECT_EQ(*amend(1), OutboxSeq(3));
  send("next");
  ana.settle();
  const std::vector<SendRefused> refusals = ana.heard<SendRefused>();
  ASSERT_THAT(refusals, SizeIs(3));
  EXPECT_TRUE(absl::IsFailedPrecondition(refusals[1].status));
  EXPECT_TRUE(absl::IsCancelled(refusals[2].status));
  EXPECT_THAT(log(), ElementsAre("next"));
}

TEST_F(UnsentTest, an_invalid_change_keeps_the_message) {
  dial(7);
  send("text");
  EXPECT_FALSE(amend(1).ok());
  EXPECT_FALSE(amend(2, "").ok());
  EXPECT_FALSE(amend(2, "\xff").ok());
  EXPECT_FALSE(amend(2, std::string(200'000, 'x')).ok());
  connect();
  EXPECT_THAT(log(), ElementsAre("call 7", "text"));
}

TEST_F(UnsentTest, call_events_overtake_an_upload_and_the_texts_behind_it) {
  connect();
  ASSERT_TRUE(ana.send_files(chat, "video", {"video"}).ok());
  send("seen it?");
  dial(1);
  ana.settle();
  EXPECT_THAT(log(), ElementsAre("call 1"));
  for (const bool compacts : {false, true}) {
    dial(compacts ? 4 : 2);
    dial(compacts ? 5 : 3);
    restart_offline(compacts);
    connect();
  }
  ana.bring();
  ana.settle();
  EXPECT_THAT(log(), ElementsAre("call 1", "call 2", "call 3", "call 4", "call 5", "[file]video", "seen it?"));
}

TEST_F(UnsentTest, a_call_event_overtakes_a_backlog_but_not_what_has_left) {
  connect();
  for (int i = 0; i < 200; ++i) send("text");
  ana.sync_journal();
  dial(1);
  ana.settle();
  ASSERT_THAT(log(), SizeIs(201));
  EXPECT_EQ(log()[1], "call 1");
}

}  // namespace
}  // namespace chasqui::client::testing::client_amend_test
