// One simulated device, which speaks MQTT or XMPP to the server under test. Users and groups are numbered from 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/peers/loop.h"

namespace chasqui::bench::peers {

struct Address {
  bool is_group = false;
  std::size_t number = 0;  // of the group or the recipient
};

enum class Notice { Typing, Delivered, Read };

struct ClientOptions {
  std::uint16_t port = 0;
  bool is_xmpp = false;
  bool archives_read_markers = false;  // XMPP only
  // How long an acknowledgement to the server may wait for other output, with which it then shares a write.
  Clock::duration ack_delay{};
};

class ClientListener {
 public:
  virtual ~ClientListener() = default;
  virtual void on_logged_in() = 0;
  virtual void on_disconnected(std::size_t user) = 0;
  virtual void on_accepted(std::size_t message) = 0;
  // A sender also receives its own group messages.
  virtual void on_message(std::size_t user, std::string_view text) = 0;
  virtual void on_notice() = 0;
};

class Client : public Connection {
 public:
  struct Context {
    Loop& loop;
    const ClientOptions& options;
    ClientListener& listener;
    std::size_t user;
  };

  explicit Client(const Context& context) : Connection(context.loop), context_(context) {}

  // Connects, joins `groups` and calls on_logged_in. A user who `is_returning` gets the messages that were sent while
  // the user was offline, but possibly no later group messages.
  virtual void log_in(const std::vector<std::size_t>& groups, bool is_returning) = 0;
  // Asks the server to close the connection.
  virtual void log_out() = 0;
  // `text` must need no escaping in XML.
  virtual void send_message(const Address& to, std::size_t message, const std::string& text) = 0;
  // If `to` is nullopt, the server receives the notice and discards it.
  virtual void send_notice(std::optional<std::size_t> to, Notice notice, std::size_t message) = 0;
  virtual void ping() = 0;

  Clock::time_point last_input;  // the caller may change it to move the next ping

 protected:
  // Returns the pending acknowledgements, if there are any, and forgets them.
  virtual std::string take_acks() = 0;

  void send(std::string_view bytes) {
    write(take_acks());
    write(bytes);
  }

  void schedule_acks() {
    if (std::exchange(has_ack_timer_, true)) return;
    loop().schedule(Clock::now() + context_.options.ack_delay, [this] {
      has_ack_timer_ = false;
      if (is_open()) write(take_acks());
    });
  }

  [[nodiscard]] const Context& context() const { return context_; }

 private:
  void on_closed() override { context_.listener.on_disconnected(context_.user); }

  Context context_;
  bool has_ack_timer_ = false;
};

[[nodiscard]] std::unique_ptr<Client> make_mqtt_client(const Client::Context& context);
[[nodiscard]] std::unique_ptr<Client> make_xmpp_client(const Client::Context& context);

}  // namespace chasqui::bench::peers
