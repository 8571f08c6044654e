// What a restore keeps of the commands that follow a gap in the archive.
#include <gtest/gtest.h>

#include "core/base/levels.h"
#include "core/restore/restore.h"
#include "core/shard/chat_row.h"
#include "core/testing/restored_nodes.h"
#include "core/testing/town.h"

namespace chasqui::testing::behind_gap_test {
namespace {

class BehindGap : public ::testing::Test {
 protected:
  void capture(std::uint32_t level) {
    Nodes world(1, {1}, Limits{}, {level});
    ana = world.provision("ana");
    chat = ConversationId::direct(ana.user, world.provision("beto").user);
    world.run_for(seconds(8));  // until the feature level has risen
    const Client phone = world.connect(1, ana);
    world.send_frame(phone, send(1, chat));
    client::ClientFrame naming;
    naming.set_request_id(2);
    naming.mutable_set_profile()->set_name("Ana");
    world.send_frame(phone, naming);
    world.run_for(seconds(1));
    world.node(1).write_rows();
    MemStore::Rows captured;
    copy_shard(world.store(1), ShardId(), captured);
    rows.set_rows(captured);
  }

  void restore_with(const log::Entry& entry) {
    MemStore latest_rows;
    latest_rows.set_rows(rows.rows());
    const restore::State latest = restorable(latest_rows, ShardCount{1});
    restore::apply_restrictions(latest, ShardId(), entry);
    (void)restore::begin_new_history(restored, {HistoryEpoch(2), &latest});
  }

  [[nodiscard]] state::Account account() const {
    return restored.get<state::Account>(keys::account(ShardId(), ana.user)).value();
  }

  MemStore rows;
  restore::State restored = restorable(rows, ShardCount{1});
  Login ana;
  ConversationId chat;
};

TEST_F(BehindGap, a_removed_display_name_stays_removed) {
  capture(levels::newest);
  ASSERT_EQ(account().name(), "Ana");
  log::Entry entry;
  log::SetProfile& removal = *entry.add_commands()->mutable_set_profile();
  removal.set_user(ana.user.value());
  removal.set_name("");
  restore_with(entry);
  EXPECT_EQ(account().name(), "");
}

TEST_F(BehindGap, a_chat_stays_muted_even_if_that_needed_an_upgrade) {
  capture(levels::chat_settings - 1);
  client::ChangeChat mute;
  mute.set_conversation(chat.str());
  mute.set_muted_until_ms(1'900'000'000'000);
  log::Entry entry;
  entry.add_commands()->mutable_raise_level()->set_level(levels::newest);
  log::ChangeChat& change = *entry.add_commands()->mutable_change_chat();
  change.set_user(ana.user.value());
  change.set_change(mute.SerializeAsString());
  restore_with(entry);
  const auto row = restored.get<state::Hidden>(keys::hidden(ShardId(), ana.user, chat)).value_or(state::Hidden());
  EXPECT_EQ(shard::ChatRow::of(&row).settings.muted_until_ms(), mute.muted_until_ms());
}

TEST_F(BehindGap, a_delayed_request_does_not_bring_back_an_older_nickname) {
  capture(levels::newest);
  log::Entry entry;
  // The gap holds the first five changes.
  for (const auto& [changes, value] : {std::pair{5U, "first"}, {6U, "latest"}, {5U, "first"}, {2U, "in the gap"}}) {
    log::SetSetting& change = *entry.add_commands()->mutable_set_setting();
    change.set_user(ana.user.value());
    change.set_name("nickname");
    change.set_value(value);
    change.set_if_version(std::uint64_t{changes} << 32 | 77);
    change.set_entries_max(1);
    change.set_bytes_max(100);
  }
  restore_with(entry);
  const auto settings = restored.get<client::AccountSettings>(keys::settings(ShardId(), ana.user)).value();
  ASSERT_EQ(settings.entries_size(), 1);
  EXPECT_EQ(settings.entries(0).value(), "latest");
  EXPECT_EQ(settings.version(), account().settings_version());
}

TEST_F(BehindGap, a_login_logs_out_the_device_that_it_replaces_but_adds_none) {
  capture(levels::newest);
  ASSERT_EQ(account().devices_size(), 1);
  log::Entry entry;
  log::AddDevice& login = *entry.add_commands()->mutable_add_device();
  login.set_user(ana.user.value());
  login.set_secret_hash(std::string(32, 's'));
  login.set_ends_device(static_cast<std::uint32_t>(ana.device.value()));
  restore_with(entry);
  EXPECT_EQ(account().devices_size(), 0);
}

}  // namespace
}  // namespace chasqui::testing::behind_gap_test
