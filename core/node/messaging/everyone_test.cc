// @everyone over three nodes: whose counts it raises, and when a message arrives without it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/index_marks.h"
#include "core/base/levels.h"
#include "core/testing/club.h"
#include "core/testing/nodes.h"

namespace chasqui::everyone_test {

using testing::change_frame;
using testing::Client;
using testing::Login;
using testing::payload_frame;

client::Payload alert() {
  client::Payload payload;
  payload.set_text("@everyone the database is down");
  payload.set_mentions_everyone(true);
  return payload;
}

client::Payload permissions() {
  client::Payload payload;
  payload.mutable_change()->mutable_set_permissions();
  return payload;
}

client::Payload restriction() {
  client::Payload payload = permissions();
  payload.set_everyone_role(client::ADMIN);
  return payload;
}

// Ana owns the group. Her first send has created it.
struct World {
  explicit World(std::uint32_t level = levels::newest, const Limits& limits = {})
      : nodes(3, {6}, limits, {level, level, level}) {
    nodes.run_for(seconds(5));
    nodes.send_frame(ana_phone, change_frame(1, club, testing::create_group("Club", {beto.user, carla.user})));
    nodes.run_for(seconds(3));
  }
  void send(const Client& client, std::uint64_t number, const client::Payload& payload) {
    nodes.send_frame(client, payload_frame(number, club, payload));
    nodes.run_for(seconds(3));
  }
  // What a new session learns from the user's index.
  Counts counts(const Login& login) {
    const Client client = nodes.connect(1, login);
    nodes.run_for(milliseconds(200));
    for (const client::ServerFrame& frame : nodes.received(client)) {
      for (const auto& entry : frame.hello().sync().entries()) {
        if (entry.conversation() == club.str()) return counts_of(entry);
      }
    }
    return {};
  }

  testing::Nodes nodes;
  Login ana = nodes.provision("ana", 1);
  Login beto = nodes.provision("beto", 2);
  Login carla = nodes.provision("carla", 3);
  ConversationId club = ConversationId::group(ana.user, 1);
  Client ana_phone = nodes.connect(1, ana);
  Client beto_phone = nodes.connect(2, beto);
};

TEST(Everyone, it_counts_once_for_each_other_member) {
  World t;
  client::Payload payload = alert();
  payload.add_mentions(t.carla.user.value());
  t.send(t.beto_phone, 1, payload);
  t.send(t.beto_phone, 1, payload);  // a retry
  payload = alert();
  payload.set_forwards(1);
  t.send(t.beto_phone, 2, payload);
  EXPECT_EQ(t.counts(t.carla).unread(), 2U);
  EXPECT_EQ(t.counts(t.carla).unread_mentions(), 1U);
  EXPECT_EQ(t.counts(t.ana).unread_mentions(), 1U);
  EXPECT_EQ(t.counts(t.beto).unread_mentions(), 0U);
}

TEST(Everyone, a_restricted_message_arrives_without_its_mention) {
  World t;
  t.send(t.ana_phone, 2, restriction());
  t.send(t.ana_phone, 3, permissions());  // as a released client sends it
  t.send(t.beto_phone, 1, alert());
  EXPECT_EQ(t.counts(t.carla).unread(), 1U);
  EXPECT_EQ(t.counts(t.carla).unread_mentions(), 0U);
  t.send(t.ana_phone, 4, alert());
  EXPECT_EQ(t.counts(t.carla).unread_mentions(), 1U);
}

TEST(Everyone, an_unfinished_upgrade_delivers_the_message_and_refuses_a_restriction) {
  World t(levels::organizations - 1);
  t.send(t.ana_phone, 2, alert());
  EXPECT_EQ(t.counts(t.carla).unread(), 1U);
  EXPECT_EQ(t.counts(t.carla).unread_mentions(), 0U);
  t.send(t.ana_phone, 3, restriction());
  const auto errors = t.nodes.received(t.ana_phone, client::ServerFrame::kError);
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_THAT(errors[0].error().message(), ::testing::HasSubstr("feature level 12"));
}

TEST(Everyone, a_flood_is_delivered_but_mentions_only_up_to_the_limit) {
  Limits limits;
  limits.send_device_burst = 1'000;
  limits.add_user_burst = 1'000;
  World t(levels::newest, limits);
  constexpr std::uint64_t members = 128;
  constexpr std::uint64_t burst = bounds::everyone_members_burst / members;
  client::Payload add;
  for (std::uint64_t i = 3; i < members; ++i)
    add.mutable_change()->mutable_add()->add_users(t.nodes.provision(absl::StrCat("member", i), 1).user.value());
  t.send(t.ana_phone, 2, add);
  for (std::uint64_t i = 1; i <= 2 * burst; ++i) {
    t.nodes.send_frame(t.beto_phone, payload_frame(i, t.club, alert()));
    t.nodes.run_for(milliseconds(10));
  }
  t.nodes.run_for(seconds(3));
  const Counts counts = t.counts(t.carla);
  EXPECT_EQ(counts.unread(), 2 * burst);
  EXPECT_GE(counts.unread_mentions(), burst);
  EXPECT_LE(counts.unread_mentions(), burst * 3 / 2) << "the bucket refills during the flood";
}

}  // namespace chasqui::everyone_test
