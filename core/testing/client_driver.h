// Does the I/O of a client core that is connected to the in-memory cluster of nodes.h.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/client/client.h"
#include "core/testing/nodes.h"

namespace chasqui::testing {

class ClientDriver {
 public:
  // `observe` sees all outputs of the client.
  ClientDriver(client::Credentials credentials, std::vector<std::string> journal, Random& random,
               std::function<void(const client::Outputs&)> observe)
      : credentials_(std::move(credentials)),
        random_(random),
        observe_(std::move(observe)),
        journal_(std::move(journal)) {}

  // These apply from the next start().
  std::uint32_t recent_events = 0;
  bool extends_history = true;

  // Like a killed program, it keeps only its journal.
  void start(Nodes& world, bool is_online) {
    hang_up(world);
    if (client_ && random_.below(2) == 0) journal_ = client_->compacted();
    client::Config config;
    config.retry_cap = seconds(1);
    config.recent_events = recent_events;
    client_ = client::Client::open(credentials_, config, random_.seed(), journal_).value();
    out_ = {};
    persisted_ = 0;
    client_->extend_history(world.now(), extends_history, out_);
    if (is_online) client_->start(world.now(), out_);
    drain(world);
  }

  void hang_up(Nodes& world) {
    if (session_ && !world.closed(*session_)) world.input(session_->node, SessionClosed{session_->session});
    if (std::exchange(session_, std::nullopt)) client_->disconnected(world.now(), out_);
  }

  // Takes one frame, so that a restart can fall between any two. Returns whether there was one.
  bool step(Nodes& world) {
    const bool has_frame = session_ && frames_read_ < world.received(*session_).size();
    if (has_frame) {
      client::ServerMessage message;
      *message.add_frames() = world.received(*session_)[frames_read_++];
      client_->received(world.now(), message.SerializeAsString(), out_);
    } else if (session_ && world.closed(*session_)) {
      hang_up(world);
    } else if (client_->next_deadline() <= world.now().mono) {
      client_->tick(world.now(), out_);
    }
    drain(world);
    return has_frame;
  }

  // Call it after passing outputs() to the client.
  void drain(Nodes& world) {
    for (bool has_more = true; has_more;) {
      const client::Outputs out = std::exchange(out_, {});
      observe_(out);
      carry_out(world, out);
      has_more = out.connect || !out.persist.empty() || !out.backfills.empty();
    }
  }

  [[nodiscard]] const client::Credentials& credentials() const { return credentials_; }
  [[nodiscard]] client::Client& client() { return *client_; }
  [[nodiscard]] client::Outputs& outputs() { return out_; }
  [[nodiscard]] bool is_at(std::size_t node) const { return session_ && session_->node == node; }

 private:
  void carry_out(Nodes& world, const client::Outputs& out) {
    for (const client::Happening& happening : out.happenings) {
      if (const auto* changed = std::get_if<client::DeviceChanged>(&happening)) credentials_ = changed->credentials;
    }
    for (const std::string& message : out.send) {
      if (session_) world.input(session_->node, SessionFrame{session_->session, message});
    }
    if (out.disconnect && session_) world.input(session_->node, SessionClosed{session_->session});
    if (out.disconnect) session_.reset();
    journal_.insert(journal_.end(), out.persist.begin(), out.persist.end());
    if (!out.persist.empty()) client_->persisted(world.now(), persisted_ += out.persist.size(), out_);
    for (const client::Backfilled& page : out.backfills) client_->mark_backfilled(world.now(), page.ticket, out_);
    if (!out.connect) return;
    session_ = world.open(1 + random_.below(world.count()));
    frames_read_ = 0;
    client_->connected(world.now(), out_);
  }

  client::Credentials credentials_;
  Random& random_;
  std::function<void(const client::Outputs&)> observe_;
  std::unique_ptr<client::Client> client_;
  client::Outputs out_;
  std::vector<std::string> journal_;
  std::uint64_t persisted_ = 0;
  std::optional<Client> session_;
  std::size_t frames_read_ = 0;
};

}  // namespace chasqui::testing
