// Names and pictures of people, on one node and on three: who sets them, and who sees them.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/testing/club.h"
#include "core/testing/nodes.h"

namespace chasqui::node_profile_test {
namespace {

using testing::Client;
using testing::Login;
using testing::Nodes;
using testing::text_frame;
using Body = client::ServerFrame;

const std::string face = "\xff\xd8\xff a face";
const std::string hat = "\xff\xd8\xff a hat";

struct World {
  explicit World(std::size_t count, const std::vector<std::uint32_t>& levels = {})
      : nodes(count, {6}, Limits{}, levels) {
    nodes.run_for(seconds(8));  // the feature level rises as far as it can
  }
  [[nodiscard]] std::size_t at(std::size_t wanted) const { return std::min(wanted, nodes.count()); }

  Nodes nodes;
  Login ana = nodes.provision("ana");
  Login beto = nodes.provision("beto", at(2));
  Login eva = nodes.provision("eva", at(3));

  // The answer to it, which is the last thing that the session hears of that kind; an error's is its code.
  client::ServerFrame ask(const Client& client, client::ClientFrame frame) {
    frame.set_request_id(++asked);
    nodes.send_frame(client, std::move(frame));
    nodes.run_for(milliseconds(400));
    for (const client::ServerFrame& answer : nodes.received(client)) {
      if (answer.request_id() == asked) return answer;
    }
    return {};
  }
  client::ServerFrame show(const Client& client, const std::string& name, const std::string& picture) {
    client::ClientFrame frame;
    frame.mutable_set_profile()->set_name(name);
    frame.mutable_set_profile()->set_picture(picture);
    return ask(client, frame);
  }
  client::ServerFrame show_to(const Client& client, client::Audience audience) {
    client::ClientFrame frame;
    frame.mutable_set_privacy()->set_profile(audience);
    return ask(client, frame);
  }
  client::Profile look_up(const Client& client, const Login& whom, bool with_picture = false) {
    client::ClientFrame frame;
    frame.mutable_lookup()->set_user(whom.user.value());
    frame.mutable_lookup()->set_picture(with_picture);
    const client::Profile by_id = ask(client, frame).profile();
    frame.mutable_lookup()->set_handle(whom.handle);
    frame.mutable_lookup()->set_user(0);
    EXPECT_EQ(ask(client, frame).profile().SerializeAsString(), by_id.SerializeAsString()) << "by the handle";
    EXPECT_EQ(by_id.handle(), whom.handle) << "the handle everybody sees";
    return by_id;
  }
  std::uint64_t asked = 100;
};

class NodeProfile : public ::testing::TestWithParam<std::size_t> {
 protected:
  World w{GetParam()};
  Client ana = w.nodes.connect(1, w.ana);
  Client beto = w.nodes.connect(w.at(2), w.beto);
  Client eva = w.nodes.connect(w.at(3), w.eva);
};

INSTANTIATE_TEST_SUITE_P(Counts, NodeProfile, ::testing::Values(1, 3),
                         [](const auto& one) { return "nodes_" + std::to_string(one.param); });

TEST_P(NodeProfile, a_name_and_a_picture_are_seen_by_everybody_who_asks) {
  const client::ProfileSet set = w.show(ana, " Ana María ", face).profile_set();
  EXPECT_EQ(set.name(), "Ana María");
  EXPECT_EQ(set.picture_hash(), view(blake2b_256(face)));
  const client::Profile seen = w.look_up(eva, w.ana);
  EXPECT_EQ(seen.name(), "Ana María");
  EXPECT_EQ(seen.picture_hash(), set.picture_hash());
  EXPECT_EQ(seen.picture(), "") << "she has not asked for it";
  EXPECT_EQ(w.look_up(eva, w.ana, true).picture(), face);
}

TEST_P(NodeProfile, what_is_not_said_stays_and_what_is_empty_goes) {
  (void)w.show(ana, "Ana María", face);
  client::ClientFrame other;
  other.mutable_set_profile()->set_picture(hat);
  EXPECT_EQ(w.ask(ana, other).profile_set().name(), "Ana María");
  EXPECT_EQ(w.look_up(beto, w.ana, true).picture(), hat);
  other.mutable_set_profile()->set_picture("");
  EXPECT_EQ(w.ask(ana, other).profile_set().picture_hash(), "");
  const client::Profile left = w.look_up(beto, w.ana, true);
  EXPECT_EQ(left.name(), "Ana María");
  EXPECT_EQ(left.picture(), "");
  EXPECT_EQ(left.picture_hash(), "");
}

TEST_P(NodeProfile, who_sees_them_their_user_says) {
  (void)w.show(ana, "Ana María", face);
  EXPECT_EQ(w.show_to(ana, client::CONTACTS).privacy_set().profile(), client::CONTACTS);
  EXPECT_EQ(w.look_up(beto, w.ana).name(), "");
  (void)w.ask(ana, text_frame(1, ConversationId::direct(w.ana.user, w.beto.user), "hola"));
  w.nodes.run_for(seconds(1));
  EXPECT_EQ(w.look_up(beto, w.ana, true).picture(), face) << "she has written to him";
  EXPECT_EQ(w.look_up(eva, w.ana, true).picture(), "");
  (void)w.show_to(ana, client::NOBODY);
  EXPECT_EQ(w.look_up(beto, w.ana).name(), "");
  EXPECT_EQ(w.look_up(beto, w.ana).picture_hash(), "");
  EXPECT_EQ(w.look_up(ana, w.ana).name(), "Ana María") << "she herself does";
}

TEST_P(NodeProfile, who_is_blocked_sees_the_handle_alone) {
  (void)w.show(ana, "Ana María", face);
  client::ClientFrame block;
  block.mutable_set_gate()->set_user(w.beto.user.value());
  block.mutable_set_gate()->set_gate(client::BLOCKED);
  EXPECT_EQ(w.ask(ana, block).gate_set().gate(), client::BLOCKED);
  const client::Profile seen = w.look_up(beto, w.ana, true);
  EXPECT_EQ(seen.name() + seen.picture() + seen.picture_hash(), "");
  EXPECT_EQ(w.look_up(eva, w.ana).name(), "Ana María");
}

TEST_P(NodeProfile, what_nobody_could_read_is_refused) {
  EXPECT_EQ(w.show(ana, "a\nb", "").error().code(), client::INVALID_ARGUMENT);
  EXPECT_EQ(w.show(ana, "Ana", "GIF89a").error().code(), client::INVALID_ARGUMENT);
  EXPECT_EQ(w.look_up(eva, w.ana).name(), "");
}

TEST_P(NodeProfile, reading_the_privacy_settings_needs_no_log_entry) {
  client::ClientFrame frame;
  frame.mutable_set_privacy()->set_presence(client::NOBODY);
  frame.mutable_set_privacy()->set_profile(client::CONTACTS);
  frame.mutable_set_privacy()->set_read_receipts(false);
  const client::PrivacySet changed = w.ask(ana, frame).privacy_set();
  ASSERT_EQ(changed.presence(), client::NOBODY);

  constexpr std::size_t reads = 8;  // A quiesced shard may write a barrier, and its leader may check the replicas.
  const ShardId home = shard_of(w.ana.user, w.nodes.shards());
  const std::size_t before = w.nodes.log_of(1, home).entries.size();
  frame.mutable_set_privacy()->Clear();
  for (std::size_t i = 0; i < reads; ++i)
    EXPECT_EQ(w.ask(ana, frame).privacy_set().SerializeAsString(), changed.SerializeAsString());
  EXPECT_LT(w.nodes.log_of(1, home).entries.size(), before + reads);
  EXPECT_TRUE(w.ask(beto, frame).privacy_set().read_receipts());
}

TEST(NodeProfileLevel, nobody_has_a_name_before_all_nodes_know_of_names) {
  World w(3, {levels::newest, levels::newest, levels::durations});
  const Client ana = w.nodes.connect(1, w.ana);
  EXPECT_EQ(w.show(ana, "Ana María", face).error().code(), client::FAILED_PRECONDITION);
  EXPECT_EQ(w.show_to(ana, client::NOBODY).error().code(), client::FAILED_PRECONDITION);
  client::ClientFrame presence;
  presence.mutable_set_privacy()->set_presence(client::NOBODY);
  EXPECT_EQ(w.ask(ana, presence).privacy_set().presence(), client::NOBODY) << "the other settings are as before";
  w.nodes.kill(3);
  ASSERT_TRUE(w.nodes.restart_as(3, levels::newest));
  w.nodes.run_for(seconds(8));
  EXPECT_EQ(w.show(ana, "Ana María", face).profile_set().name(), "Ana María");
}

}  // namespace
}  // namespace chasqui::node_profile_test
