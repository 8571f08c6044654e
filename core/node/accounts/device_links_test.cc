// The session of a device link, in a cluster of three nodes.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/base/levels.h"
#include "core/testing/api_calls.h"
#include "core/testing/town.h"

namespace chasqui::testing::device_links_test {
namespace {

client::ClientFrame request(const std::string& text) {
  client::ClientFrame frame;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &frame)) << text;
  return frame;
}

std::string hash_of(const std::string& secret) {
  return std::string(view(blake2b_256(secret)));
}

// Returns an empty frame if there is no response.
client::ServerFrame ask(Nodes& world, const Client& session, client::ClientFrame frame) {
  const std::uint64_t id = 1'000 + world.received(session).size();
  frame.set_request_id(id);
  world.send_frame(session, std::move(frame));
  world.run_for(milliseconds(200));
  const auto& frames = world.received(session);
  const auto response = std::ranges::find(frames, id, &client::ServerFrame::request_id);
  return response != frames.end() ? *response : client::ServerFrame();
}

client::ClientFrame link_request(const std::string& secret, std::uint32_t link_s) {
  client::ClientFrame frame;
  frame.mutable_add_device()->set_secret_hash(hash_of(secret));
  frame.mutable_add_device()->set_link_s(link_s);
  return frame;
}

client::ClientFrame renewal(char letter) {
  client::ClientFrame frame;
  frame.mutable_renew_device()->set_secret_hash(hash_of(std::string(32, letter)));
  return frame;
}

// Beto has a message from Ana, and a link that lasts a minute.
struct DeviceLinks : ::testing::Test {
  void SetUp() override {
    world.run_for(seconds(5));  // the feature level rises
    leader = world.leader_of(town.of_beto);
    gateway = town.other_than(leader);
    sender = world.connect(gateway, town.ana);
    ASSERT_TRUE(ask(world, sender, send(1, town.both)).has_accepted());
    phone = world.connect(gateway, town.beto);
    const client::DeviceAdded added = ask(world, phone, link_request(link.secret, 60)).device_added();
    ASSERT_EQ(added.link_s(), 60U);
    link.device = DeviceId(added.device());
  }

  // Apart from its Hello, it has received only refusals.
  void expect_nothing_was_shown(const Client& session) {
    const auto& frames = world.received(session);
    ASSERT_FALSE(frames.empty());
    EXPECT_TRUE(frames[0].hello().is_link());
    EXPECT_TRUE(frames[0].hello().sync().entries().empty());
    EXPECT_EQ(frames[0].hello().sync().top_version(), 0U);
    for (std::size_t i = 1; i < frames.size(); ++i) EXPECT_TRUE(frames[i].has_error()) << frames[i].DebugString();
  }
  client::Error refusal_of_hello(std::size_t node, const Login& login) {
    return world.received(world.connect(node, login)).at(0).error();
  }

  Town town;
  Nodes& world = town.world;
  std::size_t leader = 0;
  std::size_t gateway = 0;
  Client sender;
  Client phone;
  Login link{town.beto.user, DeviceId(), std::string(32, 'L'), "beto"};
};

TEST_F(DeviceLinks, a_link_receives_nothing_until_it_has_become_a_device) {
  const Client session = world.connect(town.other_than(leader, gateway), link);
  ASSERT_TRUE(ask(world, sender, send(2, town.both)).has_accepted());
  world.send_frame(phone, ack(town.both, 2));
  for (const char* text : {"sync {}", "ask_devices {}", "add_device {}", "end_device { device: 1 }", "watch {}",
                           "name_device { device: 1 name: 'mine' }", "set_privacy { read_receipts: false }"})
    EXPECT_EQ(ask(world, session, request(text)).error().code(), client::UNAVAILABLE) << text;
  EXPECT_EQ(ask(world, session, send(1, town.both)).error().code(), client::UNAVAILABLE);
  world.run_for(seconds(5));
  EXPECT_EQ(town.head(phone), 2U);
  expect_nothing_was_shown(session);

  EXPECT_TRUE(ask(world, session, request("name_device { device: 2 name: 'laptop' }")).has_device_named());
  const DeviceId device(ask(world, session, renewal('n')).device_renewed().device());
  EXPECT_TRUE(world.closed(session));
  EXPECT_EQ(town.head(world.connect(leader, {link.user, device, std::string(32, 'n'), "beto"})), 2U);
  const client::Devices devices = ask(world, phone, request("ask_devices {}")).devices();
  ASSERT_EQ(devices.devices_size(), 2);
  EXPECT_EQ(devices.devices(1).name(), "laptop");
  EXPECT_EQ(DeviceId(devices.devices(1).from_link()), link.device);
}

TEST_F(DeviceLinks, a_new_leader_sends_the_link_nothing_either) {
  const Client session = world.connect(gateway, link);
  world.kill(leader);
  world.run_for(seconds(10));
  ASSERT_TRUE(ask(world, sender, send(2, town.both)).has_accepted());
  world.run_for(seconds(1));
  EXPECT_EQ(town.head(phone), 2U);
  expect_nothing_was_shown(session);
  EXPECT_TRUE(ask(world, session, renewal('n')).has_device_renewed());
}

TEST_F(DeviceLinks, a_link_has_no_access_while_the_response_to_its_hello_is_missing) {
  std::vector<peer::PeerFrame> remainders;
  world.is_dropped = [&](std::size_t from, std::size_t to, const std::string& bytes) {
    peer::PeerFrame frame;
    if (from != leader || to != gateway || !frame.ParseFromString(bytes) || !frame.has_answers()) return false;
    auto& answers = *frame.mutable_answers()->mutable_answers();
    answers.erase(
        std::remove_if(answers.begin(), answers.end(), [](const peer::Answer& one) { return one.has_frame(); }),
        answers.end());
    remainders.push_back(frame);
    return true;
  };
  const Client session = world.connect(gateway, link);
  world.is_dropped = nullptr;
  ASSERT_FALSE(remainders.empty());
  for (const peer::PeerFrame& frame : remainders)
    world.input(gateway, PeerFrame{NodeId(leader), frame.SerializeAsString()});
  ASSERT_TRUE(world.received(session).empty());
  EXPECT_FALSE(ask(world, session, request("ask_devices {}")).has_devices());
  EXPECT_TRUE(world.closed(session));
}

TEST_F(DeviceLinks, a_link_logs_in_one_device_even_if_two_nodes_renew_it) {
  const Client first = world.connect(leader, link, Version(), 1);
  const Client second = world.open(gateway);
  world.send_frame(second, hello_of(link, Version(), 2));
  world.send_frame(first, renewal('x'));
  world.run_for(milliseconds(2));
  world.send_frame(second, renewal('y'));
  world.run_for(seconds(1));
  const client::Devices devices = ask(world, phone, request("ask_devices {}")).devices();
  ASSERT_EQ(devices.devices_size(), 2);
  EXPECT_EQ(DeviceId(devices.devices(1).from_link()), link.device);
  EXPECT_EQ(refusal_of_hello(gateway, link).code(), client::UNAUTHENTICATED);
}

TEST_F(DeviceLinks, a_link_is_not_a_token_for_http_or_files) {
  EXPECT_EQ(api_test::call(world, &link, api::Operation::get_me, "").code, client::UNAUTHENTICATED);
  EXPECT_EQ(world.call(gateway, link, UploadCall{town.both, 1}).code, client::UNAUTHENTICATED);
  EXPECT_EQ(world.call(gateway, town.beto, UploadCall{town.both, 1}).code, client::OK);
}

TEST_F(DeviceLinks, the_session_ends_when_the_link_expires) {
  const Client session = world.connect(gateway, link);
  world.run_for(seconds(55));
  EXPECT_FALSE(world.closed(session));
  world.run_for(seconds(6));
  EXPECT_TRUE(world.closed(session));
  EXPECT_EQ(refusal_of_hello(gateway, link).details().reason(), client::ErrorDetails::LINK_INVALID);
}

TEST_F(DeviceLinks, an_open_session_cannot_use_a_link_whose_device_has_logged_out) {
  const Client session = world.connect(gateway, link);
  ASSERT_TRUE(ask(world, phone, request("logout {}")).has_logged_out());
  EXPECT_FALSE(ask(world, session, renewal('n')).has_device_renewed());
  EXPECT_TRUE(world.closed(session));
  EXPECT_EQ(refusal_of_hello(gateway, link).code(), client::UNAUTHENTICATED);
}

TEST_F(DeviceLinks, a_link_is_not_listed_after_its_device_has_logged_out) {
  const std::string secret(32, 'T');
  const DeviceId device(ask(world, phone, link_request(secret, 0)).device_added().device());
  const Client tablet = world.connect(gateway, {link.user, device, secret, "beto"});
  ASSERT_EQ(ask(world, tablet, request("ask_devices {}")).devices().devices_size(), 3);
  ASSERT_TRUE(ask(world, phone, request("logout {}")).has_logged_out());
  const client::Devices devices = ask(world, tablet, request("ask_devices {}")).devices();
  ASSERT_EQ(devices.devices_size(), 1);
  EXPECT_EQ(DeviceId(devices.devices(0).device()), device);
}

TEST(DeviceLinksInAnUpgrade, the_client_learns_that_its_link_is_an_ordinary_device) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::grants - 1});
  const Login ana = world.provision("ana");
  world.run_for(seconds(5));
  const std::string secret(32, 'L');
  const client::DeviceAdded added = ask(world, world.connect(1, ana), link_request(secret, 60)).device_added();
  EXPECT_EQ(added.link_s(), 0U);
  const Client session = world.connect(3, {ana.user, DeviceId(added.device()), secret, "ana"});
  EXPECT_EQ(ask(world, session, request("ask_devices {}")).devices().devices_size(), 2);
}

}  // namespace
}  // namespace chasqui::testing::device_links_test
