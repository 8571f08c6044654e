// With empty caches, no request and no background job makes a leader or a follower wait for the disk.
//
// Only a prefetch or a write brings a row into these stores' caches, and the overlays keep no row that they have
// written.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/testing/api_calls.h"
#include "core/testing/club.h"
#include "core/testing/nodes.h"
#include "proto/state.pb.h"

namespace chasqui::cold_store_test {
namespace {

using testing::Login;
using testing::api_test::call;

constexpr std::size_t node_count = 3;
constexpr std::size_t many = 70;  // more than one command erases, and more than an entry has rounds of fetches

std::string digest_of(const std::string& bytes) {
  return std::string(view(blake2b_256(bytes)));
}

client::Payload text_payload(client::About::Kind kind = client::About::NOTHING, std::uint64_t about_seq = 0) {
  client::Payload payload;
  if (kind != client::About::DELETION) payload.set_text("hola");
  if (kind == client::About::NOTHING) return payload;
  payload.mutable_about()->set_kind(kind);
  payload.mutable_about()->set_seq(about_seq);
  return payload;
}

Limits without_row_cache() {
  Limits limits = Limits::bench();
  limits.overlay_bytes_max = 1;
  return limits;
}

struct ColdStore : ::testing::Test {
  ColdStore() {
    world.run_for(seconds(15));  // the feature level rises and the leaders settle
    ana = world.provision("ana");
    beto = world.provision("beto");
    both = ConversationId::direct(ana.user, beto.user);
    club = ConversationId::group(ana.user, 1);
  }

  // Lets all deferred work finish, and the overlays write their rows.
  void settle() { world.run_for(limit_ms(2000 + limits.cursor_linger_ms + 2 * limits.overlay_write_ms)); }

  void empty_caches() {
    settle();
    for (std::size_t node = 1; node <= node_count; ++node) world.store(node).evict_all();
  }

  // The keys that any node has waited for, in hex. The cluster map is not prefetched.
  std::vector<std::string> blocking_reads() {
    settle();
    std::vector<std::string> found;
    for (std::size_t node = 1; node <= node_count; ++node) {
      for (const std::string& key : world.store(node).blocking_reads()) {
        if (keys::parse(key).value_or(keys::Parsed()).kind != keys::Kind::ClusterMap)
          found.push_back(absl::StrCat("node ", node, ": ", absl::BytesToHexString(key)));
      }
    }
    return found;
  }

  // Sends the request in a new session, with empty caches, and returns the response.
  client::ServerFrame ask(const Login& user, client::ClientFrame frame) {
    empty_caches();
    const testing::Client session = world.connect(1, user, Version(), ++generation);
    frame.set_request_id(7);
    world.send_frame(session, std::move(frame));
    world.run_for(milliseconds(500));
    for (const client::ServerFrame& response : world.received(session)) {
      if (response.request_id() == 7) return response;
    }
    return {};
  }

  client::ClientFrame next_send(const Login& user, const ConversationId& conversation, client::Payload payload) {
    return testing::payload_frame(++sent[{user.user, conversation}], conversation, std::move(payload));
  }

  bool send(const Login& user, const ConversationId& conversation, client::Payload payload) {
    return ask(user, next_send(user, conversation, std::move(payload))).has_accepted();
  }

  void send_many() {
    const testing::Client session = world.connect(1, ana, Version(), ++generation);
    for (std::size_t i = 0; i < many; ++i) world.send_frame(session, next_send(ana, both, text_payload()));
    world.run_for(seconds(1));
  }

  // `fields` is a client.GroupChange in Protobuf text format.
  bool change(const Login& user, const std::string& fields) {
    client::Payload payload;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, payload.mutable_change())) << fields;
    return send(user, club, std::move(payload));
  }

  client::ServerFrame request(const Login& user, const std::string& fields) {
    client::ClientFrame frame;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, &frame)) << fields;
    return ask(user, std::move(frame));
  }

  // The rows of that kind on all nodes together.
  template <class Message>
  std::vector<Message> stored(keys::Kind kind) {
    std::vector<Message> rows;
    for (std::size_t node = 1; node <= node_count; ++node) {
      for (const auto& [key, bytes] : world.store(node).rows()) {
        const auto parsed = keys::parse(key);
        if (!parsed || parsed->kind != kind) continue;
        EXPECT_TRUE(rows.emplace_back().ParseFromString(bytes));
      }
    }
    return rows;
  }

  std::size_t expired_events() {
    std::size_t count = 0;
    for (const client::Event& event : stored<client::Event>(keys::Kind::Event)) count += event.expired() ? 1U : 0U;
    return count;
  }

  const std::vector<std::string> none;
  const Limits limits = without_row_cache();
  testing::Nodes world{node_count, {4}, limits};
  Login ana;
  Login beto;
  ConversationId both;
  ConversationId club;
  std::uint64_t generation = 0;
  std::map<std::pair<UserId, ConversationId>, std::uint64_t> sent;
};

// A field of type `bytes` in Protobuf text format.
std::string bytes_field(const char* name, const std::string& bytes) {
  return absl::StrCat(name, ": '", absl::CHexEscape(bytes), "'");
}

TEST_F(ColdStore, tokens_and_device_proofs_are_checked_without_a_blocking_read) {
  const std::int64_t provisioned_ms = world.now().wall.ms;
  world.set_wall_clock({provisioned_ms + 7'200'000});  // so that each use also updates the device's last use
  empty_caches();
  EXPECT_EQ(call(world, &ana, api::Operation::send_message, "to: 'beto' text: 'hi'").code, 0U);
  empty_caches();
  EXPECT_EQ(world.call(1, beto, UploadCall{both, 5}).code, 0U);
  EXPECT_TRUE(send(beto, both, text_payload()));
  EXPECT_EQ(blocking_reads(), none);
  const auto devices = stored<state::Device>(keys::Kind::Device);
  EXPECT_EQ(devices.size(), 2 * node_count);
  for (const state::Device& device : devices) EXPECT_GT(device.last_seen_ms(), provisioned_ms);
}

TEST_F(ColdStore, every_group_change_is_applied_without_a_blocking_read) {
  const Login carla = world.provision("carla");
  const Login dora = world.provision("dora");
  std::string users;
  for (std::size_t i = 0; i < many; ++i)
    absl::StrAppend(&users, " users: ", world.provision(absl::StrCat("user", i)).user.value());
  const std::string of_beto = absl::StrCat("user: ", beto.user.value());
  const std::string open_secret(bounds::group_link_secret_bytes, 'o');
  const std::string approval_secret(bounds::group_link_secret_bytes, 'a');

  ASSERT_TRUE(change(ana, absl::StrCat("create { title: 'Club' members: ", beto.user.value(), " }")));
  EXPECT_TRUE(send(ana, club, text_payload()));
  EXPECT_TRUE(change(ana, "add {" + users + "}"));
  EXPECT_TRUE(change(ana, "edit { title: 'Book club' }"));
  EXPECT_TRUE(change(ana, "set_permissions { history_to_newcomers: true }"));
  EXPECT_TRUE(change(ana, "mute {" + of_beto + "}"));
  EXPECT_TRUE(change(ana, "remove { ban: true " + of_beto + "}"));
  EXPECT_TRUE(change(ana, "lift_ban {" + of_beto + "}"));
  EXPECT_TRUE(change(ana, absl::StrCat("add { users: ", beto.user.value(), " }")));
  EXPECT_TRUE(change(ana, "set_role { role: ADMIN " + of_beto + "}"));
  EXPECT_TRUE(change(ana, "create_link {" + bytes_field("secret_hash", digest_of(open_secret)) + "}"));
  EXPECT_TRUE(change(carla, "join {" + bytes_field("secret", open_secret) + "}"));
  EXPECT_TRUE(change(ana, "revoke_link {" + bytes_field("secret_hash", digest_of(open_secret)) + "}"));
  EXPECT_TRUE(
      change(ana, "create_link { asks_approval: true " + bytes_field("secret_hash", digest_of(approval_secret)) + "}"));
  EXPECT_FALSE(change(dora, "join {" + bytes_field("secret", approval_secret) + "}"));
  EXPECT_TRUE(change(ana, absl::StrCat("answer { admit: true user: ", dora.user.value(), " }")));
  EXPECT_TRUE(change(ana, "leave {}"));
  EXPECT_TRUE(change(beto, "delete_group {}"));
  EXPECT_EQ(blocking_reads(), none);
  EXPECT_EQ(stored<state::FormerMember>(keys::Kind::Former).size(), (many + 4) * node_count);
}

TEST_F(ColdStore, messages_and_their_edits_expire_without_a_blocking_read) {
  client::Payload timer;
  timer.mutable_timer()->set_seconds(60);
  ASSERT_TRUE(send(ana, both, timer));
  send_many();
  for (int edit = 0; edit < 2; ++edit) EXPECT_TRUE(send(ana, both, text_payload(client::About::EDIT, 2)));
  empty_caches();
  ASSERT_EQ(expired_events(), 0U);
  world.run_for(seconds(60));
  EXPECT_EQ(blocking_reads(), none);
  EXPECT_EQ(expired_events(), (many + 2) * node_count);
}

TEST_F(ColdStore, retention_erases_messages_without_a_blocking_read) {
  send_many();
  empty_caches();
  ASSERT_EQ(call(world, nullptr, api::Operation::set_retention, "period_s: 1").code, 0U);
  world.run_for(seconds(10));
  EXPECT_EQ(blocking_reads(), none);
  EXPECT_EQ(expired_events(), node_count) << "only the last message keeps its row";
  for (const state::Floor& floor : stored<state::Floor>(keys::Kind::Floor)) EXPECT_GE(floor.seq(), many - 1);
  EXPECT_EQ(stored<state::Floor>(keys::Kind::Floor).size(), node_count);
}

TEST_F(ColdStore, a_file_is_stored_sent_and_deleted_without_a_blocking_read) {
  const std::string hash = digest_of("llama");
  world.give_blob(1, hash);
  empty_caches();
  ASSERT_EQ(world.call(1, ana, KeepCall{both, hash, 5}).code, 0U);
  client::Payload payload;
  client::Attachment& picture = *payload.mutable_files()->add_attachments();
  picture.set_hash(hash);
  picture.set_size_bytes(5);
  picture.set_name("llama.jpg");
  EXPECT_TRUE(send(ana, both, payload));
  EXPECT_TRUE(send(ana, both, text_payload(client::About::DELETION, 1)));
  EXPECT_EQ(blocking_reads(), none);
}

TEST_F(ColdStore, devices_and_settings_change_without_a_blocking_read) {
  ASSERT_TRUE(send(ana, both, text_payload()));
  const std::uint32_t link =
      request(ana, "add_device { name: 'tablet' link_s: 60 " + bytes_field("secret_hash", digest_of("secret")) + "}")
          .device_added()
          .device();
  EXPECT_TRUE(
      request(ana, absl::StrCat("name_device { name: 'desk' device: ", ana.device.value(), " }")).has_device_named());
  EXPECT_TRUE(request(ana, absl::StrCat("end_device { device: ", link, " }")).has_device_ended());
  EXPECT_TRUE(request(ana, "set_privacy { presence: NOBODY }").has_privacy_set());
  EXPECT_TRUE(
      request(ana, "hide { first_seq: 1 last_seq: 1 " + bytes_field("conversation", both.str()) + "}").has_hidden());
  EXPECT_TRUE(
      request(beto, absl::StrCat("set_gate { gate: BLOCKED user: ", ana.user.value(), " }")).gate_set().in_force());
  EXPECT_TRUE(
      request(beto, "renew_device {" + bytes_field("secret_hash", digest_of("new")) + "}").has_device_renewed());
  EXPECT_TRUE(request(ana, "logout {}").has_logged_out());
  EXPECT_EQ(blocking_reads(), none);
}

TEST_F(ColdStore, a_cache_that_keeps_nothing_causes_blocking_reads_but_no_failure) {
  for (std::size_t node = 1; node <= node_count; ++node)
    world.store(node).is_cold = [](std::string_view) { return true; };
  EXPECT_TRUE(change(ana, absl::StrCat("create { title: 'Club' members: ", beto.user.value(), " }")));
  EXPECT_TRUE(change(beto, "leave {}"));
  EXPECT_TRUE(request(ana, "logout {}").has_logged_out());
  EXPECT_NE(blocking_reads(), none);
  EXPECT_EQ(stored<state::FormerMember>(keys::Kind::Former).size(), node_count);
}

}  // namespace
}  // namespace chasqui::cold_store_test
