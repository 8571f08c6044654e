// Join requests, previews and declined invitations, in a cluster whose users and groups are on different shards.
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "core/restore/restore.h"
#include "core/shard/gates.h"
#include "core/testing/api_calls.h"
#include "core/testing/restored_nodes.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::joins_test {
namespace {

// Ana owns a group in which Beto is a member. Both are subscribed to push. Carla lets nobody add her.
class Joins : public ::testing::Test {
 protected:
  explicit Joins(std::size_t nodes = 3, ShardCount shards = {4}) : world(nodes, shards) {
    world.on_external_work = [this](const std::string& bytes) { return serve(bytes); };
    world.run_for(seconds(5));
    client::ClientFrame frame;
    frame.set_request_id(7);
    frame.mutable_set_privacy()->set_adds(client::NOBODY);
    world.send_frame(world.connect(1, carla), frame);
    club = create(ana, "beto");
    for (const Login* login : {&ana, &beto})
      EXPECT_EQ(ask(*login, set_push, "endpoint: 'https://push.example/1' keys { p256dh: 'p' auth: 'a' }").code, 0U);
  }

  std::optional<std::string> serve(const std::string& bytes) {
    api::ExternalRequest request;
    EXPECT_TRUE(request.ParsePartialFromString(bytes));
    if (request.has_push()) pushes.push_back(request.push().message());
    api::ExternalResponse response;
    response.set_public_key("key");
    response.mutable_push()->set_outcome(api::PushResult::ACCEPTED);
    return response.SerializePartialAsString();
  }
  ApiAnswer ask(const Login& login, api::Operation operation, const std::string& fields) {
    ApiAnswer answer = call(world, &login, operation, fields);
    world.run_for(seconds(2));
    return answer;
  }
  // These two return the fields of a request that names the group or the link.
  std::string create(const Login& owner, const std::string& member) {
    const auto created =
        body<api::Accepted>(ask(owner, create_group, absl::StrCat("title: 'Club' members: '", member, "'")));
    return absl::StrCat("conversation: '", absl::BytesToHexString(created.conversation()), "' ");
  }
  std::string link() {
    const auto created = body<api::GroupLink>(ask(ana, create_group_link, club + "asks_approval: true"));
    return absl::StrCat(club, "secret: '", absl::CEscape(created.secret()), "'");
  }
  api::ConversationPage chats(const Login& login) {
    return body<api::ConversationPage>(ask(login, list_conversations, ""));
  }
  int invitations() {
    int count = 0;
    const api::ConversationPage page = chats(carla);
    for (const api::Conversation& chat : page.items()) count += chat.has_invitation() ? 1 : 0;
    return count;
  }

  Nodes world;
  Login ana = world.provision("ana");
  Login beto = world.provision("beto");
  Login carla = world.provision("carla");
  std::string club;
  std::vector<api::PushMessage> pushes;
};

class JoinsOnOneNode : public Joins {
 protected:
  JoinsOnOneNode() : Joins(1, {1}) {}
};

TEST_F(Joins, only_admins_are_told_of_a_request_and_only_once) {
  const std::string secret = link();
  const Client member = world.connect(2, beto);
  world.run_for(seconds(2));
  const std::size_t frames = world.received(member).size();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(ask(carla, join_group, secret).code, client::FAILED_PRECONDITION);
  ASSERT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pushes[0].user(), ana.user.value());
  EXPECT_EQ(pushes[0].chats(0).kind(), api::PushMessage::JOIN_REQUEST);
  EXPECT_EQ(pushes[0].chats(0).title(), "Club");
  EXPECT_EQ(pushes[0].chats(0).sender(), "@carla");
  EXPECT_EQ(world.received(member).size(), frames);
  EXPECT_EQ(chats(ana).items(0).join_request_count(), 1U);
  EXPECT_FALSE(chats(beto).items(0).has_join_request_count());
}

TEST_F(JoinsOnOneNode, a_mute_or_a_block_prevents_the_push_but_not_the_count) {
  const std::string secret = link();
  EXPECT_EQ(ask(ana, block_user, "conversation: 'carla'").code, 0U);
  (void)ask(carla, join_group, secret);
  EXPECT_EQ(ask(ana, edit_chat, club + "is_muted: true allows_mentions: true").code, 0U);
  (void)ask(world.provision("dora"), join_group, secret);
  EXPECT_TRUE(pushes.empty());
  EXPECT_EQ(chats(ana).items(0).join_request_count(), 2U);
}

TEST_F(JoinsOnOneNode, a_link_shows_its_group_only_while_it_would_admit_the_user) {
  const std::string secret = link();
  const auto preview = body<api::GroupPreview>(ask(carla, preview_group, secret));
  EXPECT_EQ(preview.title(), "Club");
  EXPECT_EQ(preview.member_count(), 2U);
  EXPECT_TRUE(preview.asks_approval());
  EXPECT_FALSE(preview.has_requested());
  (void)ask(carla, join_group, secret);
  EXPECT_TRUE(body<api::GroupPreview>(ask(carla, preview_group, secret)).has_requested());
  EXPECT_TRUE(body<api::GroupPreview>(ask(beto, preview_group, secret)).is_member());
  EXPECT_EQ(ask(carla, preview_group, club).code, client::PERMISSION_DENIED);
  EXPECT_EQ(ask(ana, remove_member, club + "user: 'carla' ban: true").code, 0U);
  EXPECT_EQ(ask(carla, preview_group, secret).code, client::PERMISSION_DENIED);
  EXPECT_EQ(call(world, nullptr, suspend_user, "user: 'ana'").code, 0U);
  EXPECT_EQ(ask(world.provision("dora"), preview_group, secret).code, client::PERMISSION_DENIED);
}

TEST_F(Joins, a_decline_is_invisible_to_the_sender_and_silences_a_stranger) {
  const std::string group = create(ana, "carla");
  const api::GroupPreview invitation = chats(carla).items(0).invitation();
  EXPECT_EQ(invitation.title(), "Club");
  EXPECT_EQ(invitation.invited_by().id(), ana.user.value());
  EXPECT_FALSE(invitation.has_member_count());

  const std::string before = body<api::Group>(ask(ana, get_group, group)).SerializePartialAsString();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(ask(carla, decline_invitation, group).code, 0U);
  EXPECT_EQ(body<api::Group>(ask(ana, get_group, group)).SerializePartialAsString(), before);
  EXPECT_EQ(ask(carla, preview_group, group).code, client::PERMISSION_DENIED);
  EXPECT_EQ(ask(beto, decline_invitation, club).code, client::NOT_FOUND);

  EXPECT_EQ(ask(ana, add_members, group + "users: 'carla'").code, 0U);
  (void)create(ana, "carla");
  EXPECT_EQ(invitations(), 0);
  (void)create(beto, "carla");
  EXPECT_EQ(invitations(), 1);
  EXPECT_EQ(ask(carla, send_message, "to: 'ana' text: 'please invite me again'").code, 0U);
  EXPECT_EQ(ask(ana, add_members, group + "users: 'carla'").code, 0U);
  EXPECT_EQ(invitations(), 2);
}

TEST_F(JoinsOnOneNode, a_declined_sender_may_invite_again_after_30_days) {
  EXPECT_EQ(ask(carla, decline_invitation, create(ana, "carla")).code, 0U);
  world.run_for(seconds(std::int64_t{30} * 86'400));
  (void)create(ana, "carla");
  EXPECT_EQ(invitations(), 1);
}

TEST_F(JoinsOnOneNode, a_declined_invitation_stays_declined_after_two_restores) {
  EXPECT_EQ(ask(carla, decline_invitation, create(ana, "carla")).code, 0U);
  (void)create(beto, "carla");
  world.node(1).write_rows();
  MemStore::Rows captured;
  copy_shard(world.store(1), ShardId(0), captured);
  MemStore rows;
  rows.set_rows(captured);
  for (const std::uint64_t epoch : {7U, 8U})
    (void)restore::begin_new_history(restorable(rows, world.shards()), {.epoch = HistoryEpoch(epoch)});
  int open = 0;
  for (const auto& [key, value] : rows.rows()) {
    const auto parsed = keys::parse(key);
    state::Index entry;
    if (parsed && parsed->kind == keys::Kind::Index && entry.ParseFromString(value))
      open += shard::is_invitation(entry) ? 1 : 0;
  }
  EXPECT_EQ(open, 1);
}

TEST(JoinsDuringUpgrade, both_requests_are_refused_until_every_node_knows_them) {
  Nodes world(1, {1}, Limits{}, {levels::organizations});
  world.run_for(seconds(5));
  const Login ana = world.provision("ana");
  const Client phone = world.connect(1, ana);
  client::ClientFrame frame;
  frame.set_request_id(7);
  frame.mutable_preview_group()->set_conversation(ConversationId::group(ana.user, 1).str());
  world.send_frame(phone, frame);
  frame.set_request_id(8);
  frame.mutable_decline_invitation()->set_conversation(ConversationId::group(ana.user, 1).str());
  world.send_frame(phone, frame);
  world.run_for(seconds(1));
  const auto errors = world.received(phone, client::ServerFrame::kError);
  ASSERT_EQ(errors.size(), 2U);
  for (const client::ServerFrame& error : errors) EXPECT_EQ(error.error().code(), client::FAILED_PRECONDITION);
}

}  // namespace
}  // namespace chasqui::testing::api_test::joins_test
