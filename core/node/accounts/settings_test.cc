// Account settings between client cores and a cluster: order, limits, offline devices, and a server that went back.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/testing/client_driver.h"
#include "core/wire/account_settings.h"

namespace chasqui::testing::settings_test {

client::ClientFrame nickname_frame(const std::string& key, const std::string& value) {
  client::ClientFrame frame;
  client::Setting& setting = *frame.mutable_set_setting()->mutable_setting();
  setting.set_name("nickname");
  setting.set_key(key);
  setting.set_value(value);
  return frame;
}

struct World {
  explicit World(std::uint32_t third_level = levels::newest)
      : nodes(3, {2}, Limits{}, {levels::newest, levels::newest, third_level}) {
    nodes.run_for(seconds(5));
    phone.start(nodes, true);
    run_for(seconds(1));
  }
  void request(const client::ClientFrame& frame) {
    phone.client().request(nodes.now(), frame, phone.outputs());
    phone.drain(nodes);
  }
  void run_for(Duration duration) {
    for (const MonoTime end = nodes.now().mono + duration; nodes.now().mono < end;) {
      nodes.run_for(milliseconds(50));
      while (phone.step(nodes)) {
      }
    }
  }
  void observe(const client::Outputs& out) {
    responses.insert(responses.end(), out.responses.begin(), out.responses.end());
    sent.insert(sent.end(), out.send.begin(), out.send.end());
    journal.insert(journal.end(), out.persist.begin(), out.persist.end());
  }
  std::string nickname(const std::string& key) {
    return wire::find_setting(phone.client().settings(), {"nickname", key});
  }

  Nodes nodes;
  Login ana = nodes.provision("ana");
  Random random{blake2b_256("settings")};
  std::vector<client::Response> responses;
  std::vector<std::string> sent;
  std::vector<std::string> journal;
  ClientDriver phone{{ana.user, ana.device, ana.secret, "ana"}, {}, random, [this](const auto& out) { observe(out); }};
};

TEST(AccountSettings, changes_beyond_the_rate_limit_wait_and_each_is_journaled_once) {
  World t;
  for (int key = 1; key <= 70; ++key) t.request(nickname_frame(absl::StrCat(key), absl::StrCat("friend ", key, ".")));
  t.run_for(seconds(30));
  EXPECT_EQ(std::ranges::count_if(t.responses, [](const auto& response) { return response.status.ok(); }), 70);
  EXPECT_EQ(t.phone.client().settings().entries_size(), 70);
  const auto has_first = [](const std::string& record) { return record.find("friend 1.") != std::string::npos; };
  EXPECT_EQ(std::ranges::count_if(t.journal, has_first), 1);
}

TEST(AccountSettings, a_device_has_them_offline_with_and_without_compaction) {
  World t;
  t.request(nickname_frame("7", "Mum"));
  t.request(nickname_frame("8", "Dad"));
  t.request(nickname_frame("8", ""));
  t.run_for(seconds(1));
  for (int restart = 0; restart < 8; ++restart) {
    t.phone.start(t.nodes, false);
    EXPECT_EQ(t.nickname("7"), "Mum");
    EXPECT_EQ(t.phone.client().settings().entries_size(), 1);
  }
}

TEST(AccountSettings, a_delayed_copy_of_a_request_does_not_undo_a_later_change) {
  World t;
  t.request(nickname_frame("7", "first"));
  const std::string delayed = t.sent.back();
  t.request(nickname_frame("7", ""));
  t.run_for(seconds(1));
  const Client session = t.nodes.connect(1, t.ana, Version(), INT64_MAX);
  t.nodes.run_for(seconds(1));
  t.nodes.input(session.node, SessionFrame{session.session, delayed});
  t.nodes.run_for(seconds(1));
  const auto updates = t.nodes.received(session, client::ServerFrame::kSettingsUpdate);
  ASSERT_EQ(updates.size(), 1U);
  EXPECT_FALSE(updates[0].settings_update().has_change());
  EXPECT_EQ(updates[0].settings_update().version(), t.phone.client().settings().version());
}

TEST(AccountSettings, a_device_follows_a_server_that_has_as_many_changes_but_other_ones) {
  World lost;
  lost.request(nickname_frame("7", "lost"));
  lost.run_for(seconds(1));
  client::JournalRecord record;
  *record.mutable_settings() = lost.phone.client().settings();
  for (const std::string kept : {"kept", ""}) {
    World t;
    if (!kept.empty()) t.request(nickname_frame("7", kept));
    t.run_for(seconds(1));
    t.journal.push_back(record.SerializeAsString());
    ClientDriver returning(t.phone.credentials(), t.journal, t.random, [](const client::Outputs&) {});
    returning.start(t.nodes, true);
    ASSERT_EQ(wire::find_setting(returning.client().settings(), {"nickname", "7"}), "lost");
    for (int step = 0; step < 40; ++step) {
      t.nodes.run_for(milliseconds(50));
      returning.step(t.nodes);
    }
    EXPECT_EQ(wire::find_setting(returning.client().settings(), {"nickname", "7"}), kept);
  }
}

TEST(AccountSettings, a_session_that_was_cut_off_from_the_leader_learns_the_version) {
  Nodes nodes(3, {2});
  const Login ana = nodes.provision("ana");
  nodes.run_for(seconds(5));
  const std::size_t leader = nodes.leader_of(shard_of(ana.user, nodes.shards()));
  const std::size_t far = leader % 3 + 1;
  const Client session = nodes.connect(far, ana);
  nodes.run_for(seconds(1));
  // The change commits only after the session's node is cut off.
  for (std::size_t node = 1; node <= 3; ++node) nodes.hold_syncs(node, true);
  client::ClientFrame change = nickname_frame("7", "Mum");
  change.set_request_id(9);
  nodes.send_frame(session, change);
  nodes.run_for(milliseconds(100));
  for (const std::size_t other : {leader, 6 - leader - far}) nodes.cut(far, other);
  for (std::size_t node = 1; node <= 3; ++node) nodes.hold_syncs(node, false);
  nodes.run_for(seconds(8));
  EXPECT_TRUE(nodes.received(session, client::ServerFrame::kSettingsUpdate).empty());
  for (const std::size_t other : {leader, 6 - leader - far}) nodes.mend(far, other);
  nodes.run_for(seconds(30));
  const auto updates = nodes.received(session, client::ServerFrame::kSettingsUpdate);
  ASSERT_EQ(updates.size(), 1U);
  EXPECT_EQ(updates[0].request_id(), 0U);
  EXPECT_NE(updates[0].settings_update().version(), 0U);
  EXPECT_FALSE(updates[0].settings_update().has_change());
}

TEST(AccountSettings, a_condition_of_the_application_is_not_replaced) {
  World t;
  client::ClientFrame conditional = nickname_frame("7", "second");
  conditional.mutable_set_setting()->set_if_version(0);
  t.request(nickname_frame("7", "first"));
  t.request(conditional);
  t.run_for(seconds(1));
  ASSERT_EQ(t.responses.size(), 2U);
  EXPECT_FALSE(t.responses[1].frame.settings_update().has_change());
  EXPECT_EQ(t.nickname("7"), "first");
}

TEST(AccountSettings, a_change_is_refused_until_all_nodes_are_upgraded) {
  World t(levels::calls);
  t.request(nickname_frame("7", "Mum"));
  t.run_for(seconds(1));
  ASSERT_EQ(t.responses.size(), 1U);
  EXPECT_TRUE(absl::IsFailedPrecondition(t.responses[0].status));
  EXPECT_EQ(t.nickname("7"), "");
}

}  // namespace chasqui::testing::settings_test
