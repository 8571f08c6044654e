// A device that speaks MQTT 3.1.1 in a persistent session. Each user and each group has a topic. Messages use QoS 1 in
// both directions, and notices use QoS 0.
#include <queue>

#include "absl/strings/str_cat.h"
#include "bench/peers/client.h"
#include "bench/peers/mqtt.h"

namespace chasqui::bench::peers {
namespace {

std::string topic_of(const Address& address) {
  return absl::StrCat(address.is_group ? "g/" : "u/", address.number);
}

class MqttClient final : public Client {
 public:
  using Client::Client;

  void log_in(const std::vector<std::size_t>& groups, bool) override {
    constexpr char version = 4;
    constexpr char flags = 0;  // The broker keeps the session, and queues its messages, while the user is offline.
    constexpr std::size_t keep_alive_s = 3600;
    constexpr char qos = 1;
    open(connect_to(context().options.port));
    send(mqtt::encode(mqtt::Type::Connect, mqtt::encode_string("MQTT") + version + flags +
                                               mqtt::encode_number(keep_alive_s) +
                                               mqtt::encode_string(absl::StrCat("u", context().user))));
    std::string topics = mqtt::encode_string(topic_of({false, context().user})) + qos;
    for (const std::size_t group : groups) topics += mqtt::encode_string(topic_of({true, group})) + qos;
    send(mqtt::encode(mqtt::Type::Subscribe, mqtt::encode_number(1) + topics));
  }

  void log_out() override { send(mqtt::encode(mqtt::Type::Disconnect)); }

  void send_message(const Address& to, std::size_t message, const std::string& text) override {
    send(mqtt::encode_qos1(topic_of(to), published_++, text));
    unaccepted_.push(message);
  }

  void send_notice(std::optional<std::size_t> to, Notice notice, std::size_t message) override {
    const std::string topic = mqtt::encode_string(to ? topic_of({false, *to}) : "nobody");
    send(mqtt::encode(mqtt::Type::PublishQos0,
                      absl::StrCat(topic, static_cast<int>(notice), " ", context().user, " ", message)));
  }

  void ping() override { send(mqtt::encode(mqtt::Type::Ping)); }

 private:
  std::string take_acks() override { return std::exchange(acks_, {}); }

  std::size_t on_frame(std::string_view input) override {
    std::optional<mqtt::Packet> packet = mqtt::decode(input);
    if (!packet) return 0;
    last_input = Clock::now();
    ClientListener& listener = context().listener;
    if (packet->type == mqtt::Type::PublishQos1) {
      packet->take_string();
      acks_ += mqtt::encode(mqtt::Type::PublishAck, packet->take(2));
      schedule_acks();
      listener.on_message(context().user, packet->body);
    } else if (packet->type == mqtt::Type::PublishQos0) {
      listener.on_notice();
    } else if (packet->type == mqtt::Type::PublishAck && !unaccepted_.empty()) {
      const std::size_t message = unaccepted_.front();  // MQTT acknowledges in order.
      unaccepted_.pop();
      listener.on_accepted(message);
    } else if (packet->type == mqtt::Type::SubscribeAck) {
      listener.on_logged_in();
    } else if (packet->type == mqtt::Type::ConnectAck) {
      if (const int code = static_cast<std::uint8_t>(packet->take(2)[1]); code != 0) {
        fail(absl::StrCat("the broker refused device ", context().user, " with code ", code));
      }
    } else if (packet->type != mqtt::Type::Pong) {
      fail(absl::StrCat("received an unexpected MQTT packet with the header ", static_cast<int>(packet->type)));
    }
    return packet->size;
  }

  std::size_t published_ = 0;
  std::queue<std::size_t> unaccepted_;
  std::string acks_;
};

}  // namespace

std::unique_ptr<Client> make_mqtt_client(const Client::Context& context) {
  return std::make_unique<MqttClient>(context);
}

}  // namespace chasqui::bench::peers
