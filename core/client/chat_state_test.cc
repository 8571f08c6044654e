#include <gtest/gtest.h>

#include "core/client/hidden.h"
#include "core/wire/chat_settings.h"

namespace chasqui::client::chat_state_test {
namespace {

class ChatSync : public ::testing::Test {
 protected:
  void pin(bool is_pinned) {
    ChangeChat change;
    change.set_is_pinned(is_pinned);
    ASSERT_TRUE(hidden.change(chat, change).ok());
  }
  ChangeChat next_change() { return hidden.next_request({}).value_or(Hidden::Request()).change.value_or(ChangeChat()); }
  // Responds as the server does.
  void serve(const ChangeChat& change) {
    stored.set_conversation(chat.str());
    stored.set_is_conflict(change.if_hides() != stored.hides());
    if (!stored.is_conflict()) {
      wire::apply_change(change, {}, *stored.mutable_settings());
      stored.set_hides(stored.hides() + 1);
    }
    bool is_news = false;
    ASSERT_TRUE(hidden.on_answer(chat, stored, is_news));
  }
  ChatChanged report() {
    std::vector<ChatChanged> changes;
    hidden.take_changes(changes);
    return changes.at(0);
  }

  const ConversationId chat = ConversationId::direct(UserId(1), UserId(2));
  Journal journal;
  Hidden hidden{journal};
  HiddenEvents stored;
};

TEST_F(ChatSync, a_conflict_keeps_the_changes_of_both_devices) {
  stored.set_hides(1);
  stored.mutable_settings()->set_muted_until_ms(5);
  pin(true);
  serve(next_change());
  EXPECT_FALSE(report().is_confirmed);
  serve(next_change());
  const ChatChanged last = report();
  EXPECT_TRUE(last.is_confirmed && last.settings.is_pinned());
  EXPECT_EQ(last.settings.muted_until_ms(), 5);
}

TEST_F(ChatSync, a_change_made_while_another_is_in_flight_wins) {
  pin(true);
  const ChangeChat in_flight = next_change();
  pin(false);
  serve(in_flight);
  EXPECT_FALSE(hidden.settings(chat).is_pinned());
  serve(next_change());
  EXPECT_FALSE(stored.settings().is_pinned());
}

TEST_F(ChatSync, a_refused_change_is_undone_and_reported) {
  pin(true);
  next_change();
  hidden.on_error(chat, true, {}, absl::UnimplementedError("an old server"));
  const ChatChanged last = report();
  EXPECT_TRUE(absl::IsUnimplemented(last.status));
  EXPECT_FALSE(last.settings.is_pinned());
}

TEST_F(ChatSync, a_refused_hide_is_undone_and_reported) {
  ASSERT_TRUE(hidden.hide(chat, 3, 4).ok());
  ASSERT_TRUE(hidden.next_request({}).has_value());
  hidden.on_error(chat, true, {}, absl::FailedPreconditionError("too many ranges"));
  const ChatChanged last = report();
  EXPECT_TRUE(last.is_hide && absl::IsFailedPrecondition(last.status));
  EXPECT_FALSE(hidden.is_hidden(chat, Seq(3)));
  pin(true);
  EXPECT_FALSE(report().is_hide);
}

TEST_F(ChatSync, an_unconfirmed_change_survives_compaction) {
  pin(true);
  std::vector<JournalRecord> records;
  hidden.compact(records);
  Hidden restarted(journal);
  ASSERT_TRUE(restarted.replay(chat, records.at(0).hidden()).ok());
  EXPECT_TRUE(restarted.settings(chat).is_pinned());
  EXPECT_TRUE(restarted.next_request({}).has_value());
}

TEST_F(ChatSync, an_upgraded_device_fetches_the_settings_that_its_old_version_ignored) {
  JournalHidden record;
  record.set_hides(3);
  ASSERT_TRUE(hidden.replay(chat, record).ok());
  EXPECT_TRUE(hidden.is_lacking());
  record.mutable_settings();
  ASSERT_TRUE(hidden.replay(chat, record).ok());
  EXPECT_FALSE(hidden.is_lacking());
}

TEST_F(ChatSync, a_hide_that_keeps_failing_does_not_block_settings) {
  ASSERT_TRUE(hidden.hide(chat, 1, 9).ok());
  pin(true);
  EXPECT_FALSE(next_change().is_pinned());
  hidden.on_error(chat, false, {});
  EXPECT_TRUE(next_change().is_pinned());
}

TEST_F(ChatSync, stars_are_limited_and_hiding_removes_them) {
  ChangeChat change;
  for (std::uint64_t seq = wire::stars_max; seq > 0; --seq) change.add_star(seq);
  ASSERT_TRUE(hidden.change(chat, change).ok());
  serve(next_change());
  change.clear_star();
  change.add_star(2'000);
  EXPECT_EQ(hidden.change(chat, change).message(), wire::too_many_stars);
  ASSERT_TRUE(hidden.hide(chat, 1, 10).ok());
  EXPECT_TRUE(hidden.change(chat, change).ok());
  EXPECT_EQ(hidden.settings(chat).starred(0), 11U);
}

}  // namespace

}  // namespace chasqui::client::chat_state_test
