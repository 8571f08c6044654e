#include "sim/spec/stale_nodes.h"

#include <algorithm>
#include <map>

#include "core/testing/club.h"
#include "core/testing/nodes.h"
#include "sim/spec/compare.h"
#include "sim/spec/mismatch.h"

namespace chasqui::sim::spec {
namespace {

class StaleNodes {
 public:
  StaleNodes(const Scenario& scenario, Dice& dice) : scenario_(scenario), dice_(dice) {}

  std::uint64_t run() {
    cluster_.run_for(seconds(8));  // until the feature level has risen
    for (const char* handle : {"ana", "beto"}) {
      readers_.push_back({log_in<CreateAccountCall>(handle)});
      readers_.push_back({log_in<LoginCall>(handle)});
    }
    for (const char* handle : {"eva", "luz"}) writers_.push_back({log_in<CreateAccountCall>(handle)});
    for (Device& writer : writers_) connect(writer, healthy_);
    for (Device& reader : readers_) connect(reader, stale_);
    cluster_.run_for(seconds(1));
    for (Device& reader : readers_) {
      for (const Device& writer : writers_) send(reader, writer);  // A message request would limit the writers.
    }
    cluster_.run_for(seconds(1));
    // A stale leader would delay the writers too.
    for (int round = 0; round < 16 && cluster_.shards_led(stale_) == 0; ++round) race();
    return_after_isolation();
    return cluster_.steps();
  }

 private:
  struct Device {
    testing::Login login;
    testing::Client client = {};
    bool is_forgotten = false;  // its shard's leader may not know this session
  };
  using Heads = std::map<std::string, std::uint64_t>;  // by conversation

  template <class... Parts>
  void trace(const Parts&... parts) const {
    if (scenario_.trace) scenario_.trace(absl::StrCat("at ", cluster_.now().mono.ns / 1'000, " us: ", parts...));
  }

  static std::string name_of(const Device& device) {
    return absl::StrCat(device.login.handle, ".", device.login.device.value());
  }

  template <class Call>
  testing::Login log_in(const std::string& handle) {
    const CallId call(++last_id_);
    const std::string secret(view(blake2b_256(absl::StrCat(last_id_))));
    cluster_.input(healthy_, HttpCall{call, Address{}, Call{handle, "phone", std::string(view(blake2b_256(secret)))}});
    cluster_.run_for(seconds(1));
    const HttpAnswer* answer = cluster_.http_answer(call);
    if (answer == nullptr || answer->code != 0) throw Mismatch{handle + " cannot log in"};
    return {answer->user, answer->device, secret, handle};
  }

  void connect(Device& device, std::size_t node) {
    trace(name_of(device), " connects to node ", node);
    device = {device.login, cluster_.open(node)};
    cluster_.send_frame(device.client, testing::hello_of(device.login, Version(), ++last_id_));
  }

  void disconnect(Device& device) {
    if (!device.client.session) return;
    trace(name_of(device), " disconnects");
    cluster_.input(device.client.node, SessionClosed{device.client.session});
    device.client = {};
  }

  static ConversationId chat_of(const Device& one, const Device& other) {
    return ConversationId::direct(one.login.user, other.login.user);
  }

  void try_to_send(const Device& from, const Device& to) {
    trace(name_of(from), " writes to ", to.login.handle);
    client::ClientFrame frame =
        testing::text_frame(++outbox_seqs_[{name_of(from), to.login.user}], chat_of(from, to), "hello");
    frame.set_request_id(++last_id_);
    cluster_.send_frame(from.client, frame);
  }

  void send(const Device& from, const Device& to) {
    try_to_send(from, to);
    ++sent_[chat_of(from, to).str()];
  }

  void require_current(const Device& reader) {
    if (!reader.client.session) return;
    require(!cluster_.closed(reader.client), "the session of ", name_of(reader), " is closed");
    require(!cluster_.received(reader.client, client::ServerFrame::kHello).empty(), name_of(reader),
            " gets no response to its Hello");

    Heads known;
    const auto learn = [&](const std::string& chat, std::uint64_t seq) { known[chat] = std::max(known[chat], seq); };
    for (const client::ServerFrame& frame : cluster_.received(reader.client)) {
      if (frame.has_error() || frame.has_go_away()) throw Mismatch{name_of(reader) + " gets " + text_of(frame)};
      learn(frame.head().conversation(), frame.head().seq());
      learn(frame.push().conversation(), frame.push().event().seq());
      for (const client::IndexEntry& entry : frame.hello().sync().entries()) learn(entry.conversation(), entry.head());
    }
    for (const Device& writer : writers_) {
      const std::string chat = chat_of(reader, writer).str();
      require(known[chat] == sent_[chat], name_of(reader), " knows ", known[chat], " messages of the chat with ",
              writer.login.handle, " instead of ", sent_[chat]);
    }
  }

  // The node then registers its sessions again.
  void pause() {
    trace("node ", stale_, " pauses");
    cluster_.stop(stale_, true);
    cluster_.run_for(milliseconds(1'600));
    cluster_.stop(stale_, false);
  }

  // The other nodes get new links to the stale one, and forget its sessions. It does not notice.
  void reconnect() {
    trace("the other nodes reconnect to node ", stale_);
    for (std::size_t node = 1; node <= cluster_.count(); ++node) {
      if (node != stale_) cluster_.input(node, PeerReachable{NodeId(stale_), levels::newest});
    }
    for (Device& reader : readers_) reader.is_forgotten = true;
  }

  // One fault hits a burst of connections and messages.
  void race() {
    for (Device& reader : readers_) {
      if (dice_.chance(600'000)) disconnect(reader);
      reader.is_forgotten = false;
    }
    const std::uint64_t actions = dice_.roll(4, 7);
    const std::uint64_t fault_after = dice_.roll(0, 1);
    for (std::uint64_t action = 0; action < actions; ++action) {
      Device& reader = any_of(dice_, readers_);
      reader.client.session ? send(any_of(dice_, writers_), reader) : connect(reader, stale_);
      if (action == fault_after) dice_.chance(500'000) ? reconnect() : pause();
      cluster_.run_for(Duration{static_cast<std::int64_t>(dice_.log_roll(200'000, 300'000'000))});
    }
    cluster_.run_for(milliseconds(500));
    for (const Device& reader : readers_) {
      if (!reader.is_forgotten) require_current(reader);
    }
    cluster_.run_for(seconds(6));  // The next renewal repairs the forgotten sessions.
    for (const Device& reader : readers_) require_current(reader);
  }

  void require_confirmations(bool is_connected) {
    cluster_.input(stale_, ConfirmLeadership{});
    cluster_.run_for(milliseconds(400));
    for (const ReplicaPosition& replica : cluster_.node(stale_).replica_positions(cluster_.now()))
      require(replica.confirmation.has_value() == (replica.leads && is_connected), "a leader ",
              is_connected ? "with a majority does not confirm" : "without a majority confirms", " a recovery point");
  }

  void change_map(const peer::MapWish& wish) {
    const MapAnswer answer = cluster_.wish(healthy_, wish);
    require(answer.code == 0, "the majority cannot change the cells: ", answer.message);
    cluster_.run_for(seconds(8));
  }

  void add_cell() {
    peer::MapWish wish;
    wish.mutable_add_cell()->set_number(1);
    wish.mutable_add_cell()->set_shards(1);
    change_map(wish);
    const meta::Placement placement = cluster_.placement(healthy_);
    if (placement.holds(NodeId(stale_), placement.cells().shards().back())) return;  // The cell waits for its replicas.
    wish.Clear();
    wish.set_close_cell(0);
    change_map(wish);
  }

  // The node misses a logout, a message and a new cell. It hears from its clients before it hears from its peers.
  void return_after_isolation() {
    for (Device& reader : readers_) {
      if (!reader.client.session) connect(reader, stale_);
    }
    require_confirmations(true);
    trace("node ", stale_, " is isolated, and then paused");
    cluster_.is_dropped = [this](std::size_t from, std::size_t to, const std::string&) {
      return from == stale_ || to == stale_;
    };
    require_confirmations(false);
    cluster_.stop(stale_, true);
    cluster_.run_for(seconds(15));

    const Device logged_out = readers_.back();
    readers_.pop_back();
    client::ClientFrame logout;
    logout.set_request_id(++last_id_);
    logout.mutable_logout();
    cluster_.send_frame(cluster_.connect(healthy_, logged_out.login, Version(), last_id_), logout);
    send(writers_.front(), readers_.front());
    add_cell();
    readers_.push_back({log_in<CreateAccountCall>("noa")});

    trace("node ", stale_, " returns");
    cluster_.is_dropped = nullptr;
    cluster_.stop(stale_, false);
    for (const Device& writer : writers_) try_to_send(logged_out, writer);
    connect(readers_.back(), stale_);
    cluster_.run_for(seconds(15));
    // The node may have found no leader before the deadline of the Hello.
    const auto errors = cluster_.received(readers_.back().client, client::ServerFrame::kError);
    if (!errors.empty() && errors[0].error().code() == client::UNAVAILABLE) connect(readers_.back(), stale_);
    cluster_.run_for(seconds(1));
    require(cluster_.closed(logged_out.client), "a session outlives its login");
    for (const Device& reader : readers_) require_current(reader);
  }

  static Limits limits() {
    Limits limits = Limits::bench();
    limits.idle_timeout_ms = 3'600'000;  // These clients send no pings.
    return limits;
  }

  const Scenario& scenario_;
  Dice& dice_;
  testing::Nodes cluster_{4, {static_cast<std::uint32_t>(dice_.roll(1, 3))}, limits()};
  const std::size_t stale_ = dice_.roll(1, 4);
  const std::size_t healthy_ = (stale_ % 4) + 1;
  std::vector<Device> readers_;
  std::vector<Device> writers_;
  Heads sent_;
  std::map<std::pair<std::string, UserId>, std::uint64_t> outbox_seqs_;  // by device and recipient
  std::uint64_t last_id_ = 1'000;  // above the calls that the cluster numbers itself
};

}  // namespace

std::uint64_t check_stale_nodes(const Scenario& scenario, Dice& dice) {
  return StaleNodes(scenario, dice).run();
}

}  // namespace chasqui::sim::spec
