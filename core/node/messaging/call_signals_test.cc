// Who gets a call's signal, and what the cluster keeps of it.
#include <gtest/gtest.h>

#include "core/describe.h"
#include "core/testing/api_calls.h"
#include "core/testing/town.h"

namespace chasqui::testing::call_signals_test {
namespace {

using client::ServerFrame;

class CallSignals : public ::testing::Test {
 protected:
  CallSignals() {
    world.run_for(seconds(5));
    write(ana, "beto");
  }
  void write(const Login& from, const std::string& to) {
    EXPECT_EQ(api_test::call(world, &from, api::Operation::send_message, "to: '" + to + "' text: 'hello'").code, 0U);
    world.run_for(seconds(1));
  }
  // Returns the code of the response.
  client::Code signal(const Client& from, DeviceId device, const std::string& data) {
    client::ClientFrame frame;
    frame.set_request_id(++request_id);
    frame.mutable_call_signal()->set_conversation(ConversationId::direct(ana.user, beto.user).str());
    frame.mutable_call_signal()->set_device(static_cast<std::uint32_t>(device.value()));
    frame.mutable_call_signal()->set_data(data);
    EXPECT_EQ(describe(frame).find("192.0.2."), std::string::npos);
    world.send_frame(from, frame);
    world.run_for(milliseconds(100));
    for (const ServerFrame& response : world.received(from)) {
      if (response.request_id() == request_id) return response.error().code();
    }
    return client::DEADLINE_EXCEEDED;
  }
  std::size_t arrived() { return world.received(callee, ServerFrame::kCallSignal).size(); }

  Nodes world{3, {6}};
  Login ana = world.provision("ana");
  Login beto = world.provision("beto");
  Client caller = world.connect(1, ana);
  Client callee = world.connect(2, beto);
  std::uint64_t request_id = 100;
};

TEST_F(CallSignals, a_signal_reaches_one_device_behind_an_open_gate_and_no_log) {
  world.on_output = [](const Output& output) {
    const auto* append = std::get_if<LogAppend>(&output);
    if (append == nullptr) return;
    for (const LogEntry& entry : append->entries)
      EXPECT_TRUE(entry.payload == nullptr || entry.payload->find("192.0.2.") == std::string::npos);
  };
  EXPECT_EQ(signal(caller, beto.device, "192.0.2.1"), client::OK);
  EXPECT_EQ(arrived(), 0U) << "Ana is still a stranger";
  write(beto, "ana");
  EXPECT_EQ(signal(caller, beto.device.next(), "192.0.2.2"), client::OK);
  EXPECT_EQ(signal(caller, beto.device, "192.0.2.3"), client::OK);
  ASSERT_EQ(arrived(), 1U);
  EXPECT_EQ(world.received(callee, ServerFrame::kCallSignal)[0].call_signal().data(), "192.0.2.3");

  client::ClientFrame block;
  block.set_request_id(9);
  block.mutable_set_gate()->set_user(ana.user.value());
  block.mutable_set_gate()->set_gate(client::BLOCKED);
  world.send_frame(callee, block);
  world.run_for(seconds(1));
  EXPECT_EQ(signal(caller, beto.device, "192.0.2.4"), client::OK);
  EXPECT_EQ(arrived(), 1U);
}

TEST_F(CallSignals, outsiders_large_signals_and_floods_are_refused) {
  write(beto, "ana");
  const Client outsider = world.connect(3, world.provision("carla"));
  world.run_for(seconds(1));
  EXPECT_EQ(signal(outsider, beto.device, "hello"), client::PERMISSION_DENIED);
  EXPECT_EQ(signal(caller, DeviceId(), "to all devices"), client::INVALID_ARGUMENT);
  EXPECT_EQ(signal(caller, beto.device, std::string(16'385, 'x')), client::INVALID_ARGUMENT);
  EXPECT_EQ(arrived(), 0U);
  int sent = 0;
  while (sent < 50 && signal(caller, beto.device, std::string(16'384, 'x')) == client::OK) ++sent;
  EXPECT_GT(sent, 10);
  EXPECT_LT(sent, 25);
}

}  // namespace
}  // namespace chasqui::testing::call_signals_test
