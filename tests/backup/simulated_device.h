// The client core on a simulated cluster, with the transcript that an application would keep.
#pragma once

#include <gtest/gtest.h>
#include <map>
#include <set>

#include "core/client/client.h"
#include "core/testing/nodes.h"

namespace chasqui::testing {

class SimulatedDevice {
 public:
  SimulatedDevice(const Login& login, Random& random)
      : credentials_{login.user, login.device, login.secret, login.handle}, random_(random) {}

  // Like a killed program, it keeps only its journal.
  void stop(Nodes& world) {
    hang_up(world);
    if (client_ && random_.below(2) == 0) journal_ = client_->compacted();
    client_.reset();
  }
  void hang_up(Nodes& world) {
    if (session_ && !world.closed(*session_)) world.input(session_->node, SessionClosed{session_->session});
    if (std::exchange(session_, std::nullopt)) client_->disconnected(world.now(), out_);
  }
  void start(Nodes& world, bool is_online) {
    stop(world);
    client::Config config;
    config.retry_cap = seconds(1);
    client_ = client::Client::open(credentials_, config, random_.seed(), journal_).value();
    out_ = {};
    persisted_ = 0;
    is_synced = false;
    if (is_online) client_->start(world.now(), out_);
    drain(world);
  }
  void send(Nodes& world, const ConversationId& conversation, const client::Payload& payload) {
    pending[{conversation, client_->send_payload(world.now(), conversation, payload, out_).value()}] = payload.text();
    drain(world);
  }
  void star_last(Nodes& world, const ConversationId& conversation) {
    if (transcript[conversation].empty()) return;
    client::ChangeChat change;
    change.set_conversation(conversation.str());
    change.add_star(transcript[conversation].size());
    if (client_->change_chat(world.now(), change, out_).ok()) starred.insert(transcript[conversation].back());
    drain(world);
  }

  // Takes one frame, so that a restart can fall between any two.
  void step(Nodes& world) {
    if (session_ && frames_read_ < world.received(*session_).size()) {
      client::ServerMessage message;
      *message.add_frames() = world.received(*session_)[frames_read_++];
      client_->received(world.now(), message.SerializeAsString(), out_);
    } else if (session_ && world.closed(*session_)) {
      hang_up(world);
    } else if (client_->next_deadline() <= world.now().mono) {
      client_->tick(world.now(), out_);
    }
    drain(world);
  }

  [[nodiscard]] UserId user() const { return credentials_.user; }
  [[nodiscard]] client::Client& client() { return *client_; }
  [[nodiscard]] bool is_at(std::size_t node) const { return session_ && session_->node == node; }

  std::map<ConversationId, std::vector<std::string>> transcript;
  std::map<std::pair<ConversationId, OutboxSeq>, std::string> pending;
  std::set<std::string> accepted;
  std::set<std::string> starred;
  std::uint64_t rewinds = 0;
  bool is_synced = false;

 private:
  void drain(Nodes& world) {
    const client::Outputs out = std::exchange(out_, {});
    for (const client::Rewind& rewind : out.rewinds) transcript[rewind.conversation].resize(rewind.last.value());
    rewinds += out.rewinds.size();
    for (const client::Happening& happening : out.happenings)
      std::visit([this](const auto& event) { this->on(event); }, happening);
    for (const std::string& message : out.send) {
      if (session_) world.input(session_->node, SessionFrame{session_->session, message});
    }
    if (out.disconnect && session_) world.input(session_->node, SessionClosed{session_->session});
    if (out.disconnect) session_.reset();
    journal_.insert(journal_.end(), out.persist.begin(), out.persist.end());
    if (!out.persist.empty()) client_->persisted(world.now(), persisted_ += out.persist.size(), out_);
    if (out.connect) {
      session_ = world.open(1 + random_.below(world.count()));
      frames_read_ = 0;
      client_->connected(world.now(), out_);
    }
    if (out.connect || !out.persist.empty()) drain(world);
  }

  void on(const client::Received& received) {
    client::Payload payload;
    EXPECT_TRUE(payload.ParseFromString(received.event.payload()));
    transcript[received.conversation].push_back(payload.text());
    EXPECT_EQ(received.event.seq(), transcript[received.conversation].size()) << "an event is skipped or repeated";
  }
  void on(const client::SendAccepted& send) {
    if (auto entry = pending.extract({send.conversation, send.outbox_seq})) accepted.insert(entry.mapped());
  }
  void on(const client::DeviceChanged& changed) { credentials_ = changed.credentials; }
  void on(const client::Synced& /*event*/) { is_synced = true; }
  static void on(const client::SendRefused& send) { ADD_FAILURE() << send.status; }
  static void on(const client::Ended& ended) { ADD_FAILURE() << ended.message; }
  static void on(const auto& /*other*/) {}

  client::Credentials credentials_;
  Random& random_;
  std::unique_ptr<client::Client> client_;
  client::Outputs out_;
  std::vector<std::string> journal_;
  std::uint64_t persisted_ = 0;
  std::optional<Client> session_;
  std::size_t frames_read_ = 0;
};

}  // namespace chasqui::testing
