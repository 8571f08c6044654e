// The log, sessions and connections of the minimal broker.
#include "bench/peers/broker.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/peers/loop.h"
#include "bench/peers/mqtt.h"

namespace chasqui::bench::peers {
namespace {

class RingLog {
 public:
  explicit RingLog(const std::string& path)
      : descriptor_(checked(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_DSYNC | O_CLOEXEC, 0600),
                            "create the broker's log")) {
    ::fcntl(descriptor_, F_SETFL, O_DIRECT);  // A file system without direct I/O uses the page cache instead.
    write_blocks(blocks_.size());             // Later writes change no metadata.
  }

  void append(std::string_view record) {
    if (unsynced_bytes_ + record.size() > ring_bytes) sync();
    if (record.size() > ring_bytes) fail(absl::StrCat("a message of ", record.size(), " bytes exceeds the log"));
    std::memcpy(reinterpret_cast<char*>(blocks_.data()) + unsynced_bytes_, record.data(), record.size());
    unsynced_bytes_ += record.size();
  }

  void sync() {
    if (unsynced_bytes_ > 0) write_blocks((std::exchange(unsynced_bytes_, 0) + block_bytes - 1) / block_bytes);
  }

 private:
  static constexpr std::size_t block_bytes = 4096;
  static constexpr std::size_t ring_bytes = 1 << 20;

  struct alignas(block_bytes) Block {
    std::array<char, block_bytes> bytes;
  };

  void write_blocks(std::size_t count) {
    const std::size_t size = count * block_bytes;
    if (offset_ + size > ring_bytes) offset_ = 0;
    const ssize_t written = ::pwrite(descriptor_, blocks_.data(), size, static_cast<off_t>(offset_));
    if (std::cmp_not_equal(written, size)) fail("cannot write the broker's log: check the disk space");
    offset_ += size;
  }

  int descriptor_;
  std::vector<Block> blocks_ = std::vector<Block>(ring_bytes / block_bytes);
  std::size_t unsynced_bytes_ = 0;
  std::size_t offset_ = 0;
};

struct BrokerSession {
  Connection* connection = nullptr;  // null while the client is offline
  std::size_t published = 0;
  std::string backlog;
};

struct BrokerState {
  RingLog log;
  std::unordered_map<std::string, BrokerSession> sessions = {};                   // by client ID
  std::unordered_map<std::string, std::vector<BrokerSession*>> subscribers = {};  // by topic
};

class BrokerConnection final : public Connection {
 public:
  BrokerConnection(Loop& loop, BrokerState& state) : Connection(loop), state_(state) {}

 private:
  std::size_t on_frame(std::string_view input) override {
    std::optional<mqtt::Packet> packet = mqtt::decode(input);
    if (!packet) return 0;
    if (packet->type == mqtt::Type::Connect) {
      connect(*packet);
    } else if (session_ == nullptr) {
      fail("the broker received a packet before CONNECT");
    } else if (packet->type == mqtt::Type::Subscribe) {
      subscribe(*packet);
    } else if (packet->type == mqtt::Type::PublishQos1) {
      state_.log.append(packet->body);
      publish_qos1(*packet);
    } else if (packet->type == mqtt::Type::PublishQos0) {
      for (const BrokerSession* session : subscribers_of(packet->take_string())) {
        if (session->connection != nullptr) session->connection->write(input.substr(0, packet->size));
      }
    } else if (packet->type == mqtt::Type::Ping) {
      write(mqtt::encode(mqtt::Type::Pong));
    } else if (packet->type == mqtt::Type::Disconnect) {
      close();
    }
    return packet->size;
  }

  void on_closed() override {
    if (session_ != nullptr) std::exchange(session_, nullptr)->connection = nullptr;
  }

  void connect(mqtt::Packet& packet) {
    packet.take_string();  // the protocol's name
    packet.take(4);        // its version, the flags and the keep-alive interval
    session_ = &state_.sessions[std::string(packet.take_string())];
    session_->connection = this;
    write(mqtt::encode(mqtt::Type::ConnectAck, mqtt::encode_number(0)) + std::exchange(session_->backlog, {}));
  }

  void subscribe(mqtt::Packet& packet) {
    std::string response(packet.take(2));
    while (!packet.body.empty()) {
      std::vector<BrokerSession*>& sessions = state_.subscribers[std::string(packet.take_string())];
      if (std::ranges::count(sessions, session_) == 0) sessions.push_back(session_);
      response += packet.take(1);  // grants the requested QoS
    }
    write(mqtt::encode(mqtt::Type::SubscribeAck, response));
  }

  void publish_qos1(mqtt::Packet& packet) {
    const std::string_view topic = packet.take_string();
    write(mqtt::encode(mqtt::Type::PublishAck, packet.take(2)));
    for (BrokerSession* session : subscribers_of(topic)) {
      const std::string bytes = mqtt::encode_qos1(topic, session->published++, packet.body);
      if (session->connection != nullptr) {
        session->connection->write(bytes);
      } else if (session->backlog.append(bytes).size() > buffer_bytes_max) {
        fail(absl::StrCat("an offline client has over ", buffer_bytes_max, " bytes queued: shorten the run"));
      }
    }
  }

  const std::vector<BrokerSession*>& subscribers_of(std::string_view topic) {
    return state_.subscribers[std::string(topic)];
  }

  BrokerState& state_;
  BrokerSession* session_ = nullptr;
};

class Acceptor final : public Watcher {
 public:
  Acceptor(Loop& loop, BrokerState& state, std::uint16_t port) : loop_(loop), state_(state), socket_(listen_on(port)) {
    loop.watch(socket_, *this);
  }

 private:
  void on_events(std::uint32_t) override {
    const int descriptor = checked(::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC), "accept a connection");
    connections_.try_emplace(descriptor, loop_, state_).first->second.open(descriptor);
  }

  Loop& loop_;
  BrokerState& state_;
  int socket_;
  std::map<int, BrokerConnection> connections_;  // by descriptor; a closed one is reused
};

}  // namespace

void run_broker(std::uint16_t port, const std::string& log_path) {
  Loop loop;
  BrokerState state{RingLog(log_path)};
  Acceptor acceptor(loop, state, port);
  while (true) {
    loop.poll(std::nullopt);
    state.log.sync();
    loop.flush();
  }
}

}  // namespace chasqui::bench::peers
