#include "sim/world/connections.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/describe.h"
#include "sim/world/foreign_server.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

Connection* Connections::find(std::uint64_t id) const {
  if (id == 0 || id > all_.size()) return nullptr;
  return all_[id - 1].get();
}

Connection* Connections::of_session(const VirtualNode& node, SessionId session) const {
  const std::uint64_t* id = node.connection_of.find(session.value());
  return id == nullptr ? nullptr : find(*id);
}

void Connections::drop_if_over(std::uint64_t id) {
  if (const Connection* connection = find(id); connection != nullptr && connection->over()) {
    world_.nodes[connection->node]->connection_of.erase(connection->session.value());
    all_[id - 1].reset();
  }
}

// What kind of network a device is on, for the whole run.
LinkProfile Connections::profile(const Device& device) const {
  const std::uint64_t kind = noise(Concern::Link, device.index, 0);
  LinkProfile link{100 * microsecond, 800 * microsecond, 0};  // cable
  if (chance_ppm(kind, 600'000)) link = {5 * millisecond, 40 * millisecond, 8};
  if (chance_ppm(kind, plan_.knobs.mobile_ppm)) link = {40 * millisecond, 400 * millisecond, 800};
  if (chance_ppm(noise(Concern::Link, device.index, 1), plan_.knobs.thin_ppm)) link.ns_per_byte = 80'000;
  return link;
}

Time Connections::frame_delay(Device& device) const {
  const LinkProfile link = profile(device);
  const std::uint64_t n = 2 + 2 * device.link_draws++;
  const std::uint64_t bits = noise(Concern::Link, device.index, n);
  Time delay = static_cast<Time>(
      log_uniform(bits, static_cast<std::uint64_t>(link.latency_min), static_cast<std::uint64_t>(link.latency_max)));
  if (device.stall_until > now()) delay += device.stall;
  // A lost packet shows as a stall of 200 ms, and doubled for each loss after it.
  std::uint64_t loss = noise(Concern::Link, device.index, n + 1);
  for (Time stall = 200 * millisecond; !healed() && stall < 10 * second && chance_ppm(loss, plan_.knobs.loss_ppm);
       stall *= 2) {
    delay += stall;
    loss = mix(loss, golden);
  }
  return delay;
}

void Connections::connect(Device& device) {
  if (!is_hostile(device.index)) see(ConnectTried{device.index, std::exchange(device.greeted, false)});
  if (std::exchange(device.has_tried, true)) world_.devices.next_server(device);
  auto connection = std::make_unique<Connection>();
  connection->id = all_.size() + 1;
  connection->device = device.index;
  connection->node = device.node;
  connection->began_at = now();
  device.connection = connection->id;
  const std::uint64_t id = connection->id;
  const bool hopeless = !device.network;
  connection->refused = hopeless;
  connection->is_foreign = !healed() && !is_hostile(device.index) &&
                           reaches_foreign_server(plan_, now(), noise(Concern::Servers, device.index, id << 32));
  const bool is_for_node = !hopeless && !connection->is_foreign;
  all_.push_back(std::move(connection));
  Time delay = 2 * frame_delay(device);  // the handshakes of TCP and TLS
  const std::uint64_t bits = noise(Concern::Connect, device.index, id);
  if (plan_.plan_class == PlanClass::Swarm && !healed() && chance_ppm(bits, 50'000)) {
    delay += static_cast<Time>(below(mix(bits, bits), 5'000)) * millisecond;
  }
  push(now() + delay, is_for_node ? EventKind::ConnectArrives : EventKind::ConnectAnswered, 0, id);
}

void Connections::connect_arrives(Connection& connection) {
  if (!connection.connecting) return;
  VirtualNode& node = *world_.nodes[connection.node];
  Device& device = world_.devices.at(connection.device);
  // Who had been let in to the port when the stop began gets a session.
  const bool is_late = node.is_stopping && connection.began_at >= node.stopping_since;
  const bool is_cut_off = node.up() && node.node->readiness().lacks_majority;
  if (connection.cut || !device.network || !node.up() || is_late || is_cut_off) {
    connection.refused = true;
  } else {
    connection.session = SessionId(++node.last_session);
    connection.node_incarnation = node.incarnation;
    connection.node_open = true;
    node.connection_of.insert(connection.session.value(), connection.id);
    world_.nodes.taps()[node.index].session_opened(connection.session, is_hostile(connection.device));
    world_.nodes.feed(node, SessionOpened{connection.session, address_of(connection.device + 1)});
  }
  // A machine without power does not respond, so the attempt lasts until the client gives up.
  const bool is_unanswered = plan_.is_scenario() && !node.up() && node.is_powered_off;
  push(now() + (is_unanswered ? client::Config().request_timeout.ns : frame_delay(device)), EventKind::ConnectAnswered,
       0, connection.id);
}

void Connections::connect_answered(Connection& connection) {
  if (!connection.connecting) return;
  connection.connecting = false;
  if (is_hostile(connection.device)) return world_.hostiles.connected(connection);
  Device& device = world_.devices.at(connection.device);
  if (device.connection != connection.id || !device.up()) return;  // it has given up meanwhile
  client::Outputs outputs;
  if (connection.refused || connection.cut) {
    device.connection = 0;
    if (now() < static_cast<Time>(plan_.knobs.busy_s) * second) {
      device.client->turned_away(device.now(now()), seconds(2), outputs);
    } else {
      device.client->disconnected(device.now(now()), outputs);
    }
  } else {
    connection.device_open = true;
    device.client->set_server(listed_server(plan_, connection, healed()));
    device.client->connected(device.now(now()), outputs);
  }
  world_.devices.carry_out(device, outputs);
}

// -------------------------------------------------------------------------------------------------------------- frames

Dice Connections::codec_dice(Connection& connection) const {
  return {plan_.seed, Concern::Codec, (connection.id << 32) | ++connection.codec_draws};
}

void Connections::read_stream(Connection& connection, StreamCheck& stream, const std::string& bytes) const {
  if (plan_.knobs.codec == 0) return;
  Dice dice = codec_dice(connection);
  const std::string wrong = stream.read(bytes, dice);
  if (!wrong.empty()) see(ContractBroken{connection.node, wrong});
}

void Connections::send_up(Connection& connection, Time at, std::string bytes) {
  if (connection.cut) return;  // into the void
  if (connection.is_foreign) {
    if (std::string refusal = foreign_response(bytes); !refusal.empty()) send_down(connection, at, std::move(refusal));
    return;
  }
  if (plan_.knobs.codec == 0 || is_hostile(connection.device)) return put_up(connection, at, std::move(bytes));
  Dice dice = codec_dice(connection);
  for (std::string& piece : split_client_message(bytes, dice)) put_up(connection, at, std::move(piece));
}

void Connections::send_down(Connection& connection, Time at, std::string bytes) {
  if (plan_.knobs.codec == 0) return put_down(connection, at, std::move(bytes));
  Dice dice = codec_dice(connection);
  for (std::string& piece : split_server_message(bytes, dice)) put_down(connection, at, std::move(piece));
}

void Connections::put_up(Connection& connection, Time at, std::string bytes) {
  if (plan_.knobs.codec != 0) connection.up_stream.write(bytes);
  Device& device = world_.devices.at(connection.device);
  const Time ns_per_byte = profile(device).ns_per_byte;
  const Pipe::Times times = connection.up.send(at, std::move(bytes), ns_per_byte, frame_delay(device));
  push(times.arrives, EventKind::FrameUp, 0, connection.id);
}

void Connections::put_down(Connection& connection, Time at, std::string bytes) {
  const std::uint64_t size = bytes.size();
  const bool was_within = connection.queued <= plan_.limits.push_budget_bytes_max;
  connection.queued += size;
  if (connection.queued > plan_.limits.push_budget_bytes_max && connection.node_open) {
    connection.is_behind = true;
    // This message may hold some of what was owed: it counts as well.
    if (was_within) connection.owed = world_.nodes.taps()[connection.node].unanswered(connection.session) + 1;
    see(SessionQueued{connection.node, connection.session, connection.queued, connection.owed});
  }
  if (!connection.device_reads) return;  // it stays where it is
  if (connection.cut || connection.late_until != 0) {
    // The kernel takes what its buffer holds; then nothing leaves any more.
    if (connection.leaving.size() < 4) {
      connection.leaving.push_back(size);
      push(at, EventKind::BytesLeft, 0, connection.id);
    }
    return;
  }
  Device& device = world_.devices.at(connection.device);
  bytes = alter_frame(connection, std::move(bytes));
  if (plan_.knobs.codec != 0) connection.down_stream.write(bytes);
  const Pipe::Times times =
      connection.down.send(at, std::move(bytes), profile(device).ns_per_byte, frame_delay(device));
  connection.leaving.push_back(size);
  push(times.leaves, EventKind::BytesLeft, 0, connection.id);
  push(times.arrives, EventKind::FrameDown, 0, connection.id);
}

void Connections::bytes_left(Connection& connection) {
  if (connection.leaving.empty()) return;
  const std::uint64_t bytes = connection.leaving.front();
  connection.leaving.pop_front();
  connection.queued -= std::min(connection.queued, bytes);
  if (connection.is_behind && connection.queued <= plan_.limits.push_budget_bytes_max / 4) {
    connection.is_behind = false;
    connection.caught_up_at = now();
  }
  if (connection.node_open) {
    world_.nodes.feed(*world_.nodes[connection.node], SessionWritable{connection.session, bytes});
  }
}

void Connections::frame_up(Connection& connection) {
  if (connection.up.empty() && connection.put_back.empty()) return;  // it was lost
  if (!connection.node_open) return;
  if (connection.late_until > now()) return push(connection.late_until, EventKind::FrameUp, 0, connection.id);
  if (!connection.node_reads) {
    ++connection.held;
    return;
  }
  if (!connection.put_back.empty()) {
    std::string bytes = std::move(connection.put_back.front());
    connection.put_back.pop_front();
    return world_.nodes.feed(*world_.nodes[connection.node], SessionFrame{connection.session, std::move(bytes)});
  }
  if (connection.up.next().size() > plan_.limits.websocket_message_bytes_max) {
    // The port does not read it (net/http/websocket.cc): it says why, behind all that was sent, and hears nothing more.
    (void)connection.up.receive();
    connection.close_code = 1009;
    connection.close_reason.clear();
    node_learns(connection);
    if (connection.cut) return;
    Device& device = world_.devices.at(connection.device);
    const Time at = std::max(now(), connection.down.last_arrival()) + frame_delay(device);
    return push(at, EventKind::DeviceLearns, 0, connection.id);
  }
  std::string bytes = connection.up.receive();
  read_stream(connection, connection.up_stream, bytes);
  world_.nodes.feed(*world_.nodes[connection.node], SessionFrame{connection.session, std::move(bytes)});
}

void Connections::frame_down(Connection& connection) {
  if (connection.down.empty() || !connection.device_open) return;
  Device& device = world_.devices.at(connection.device);
  const std::string bytes = connection.down.receive();
  read_stream(connection, connection.down_stream, bytes);
  if (is_hostile(connection.device)) return world_.hostiles.hears(connection, bytes);
  if (tracing()) {
    client::ServerMessage message;
    (void)message.ParseFromString(bytes);
    for (const auto& frame : message.frames())
      trace(absl::StrCat("device ", device.index, " gets ", chasqui::describe(frame)));
  }
  client::Outputs outputs;
  device.client->received(device.now(now()), bytes, outputs);
  device.greeted = device.greeted || device.client->is_connected();
  world_.devices.carry_out(device, outputs);
  world_.devices.leave_if_unserved(device);
}

// A lie of the world.
std::string Connections::alter_frame(const Connection& connection, std::string bytes) const {
  if (options_.lie != Lie::AlterPush && options_.lie != Lie::AlterAnswer) return bytes;
  if (!chance_ppm(noise(Concern::Think, 78, course_.events()), 50'000)) return bytes;
  client::ServerMessage message;
  if (!message.ParseFromString(bytes)) return bytes;
  for (client::ServerFrame& frame : *message.mutable_frames()) {
    if (options_.lie == Lie::AlterAnswer && frame.has_accepted()) {
      frame.mutable_accepted()->set_seq(frame.accepted().seq() + 1);
    }
    if (options_.lie == Lie::AlterPush && frame.has_push()) {
      client::Payload payload;
      payload.set_text(absl::StrCat("lie ", course_.events(), " to device ", connection.device));
      client::Event& event = *frame.mutable_push()->mutable_event();
      event.set_payload(payload.SerializeAsString());
      event.set_digest(std::string(view(blake2b_256(event.payload()))));
    }
  }
  return message.SerializeAsString();
}

// ---------------------------------------------------------------------------------------------------------------- ends

void Connections::close_by_node(Connection& connection, Time at) {
  if (!connection.node_open) return;
  connection.node_open = false;
  world_.devices.at(connection.device).left_at = now();
  if (connection.cut) return;
  // The close frame comes behind all that was sent.
  Device& device = world_.devices.at(connection.device);
  push(std::max(at, connection.down.last_arrival()) + frame_delay(device), EventKind::DeviceLearns, 0, connection.id);
}

void Connections::close_by_device(Connection& connection) {
  connection.device_open = false;
  connection.connecting = false;
  if (connection.cut || !connection.node_open) return drop_if_over(connection.id);
  Device& device = world_.devices.at(connection.device);
  push(std::max(now(), connection.up.last_arrival()) + frame_delay(device), EventKind::NodeLearns, 0, connection.id);
}

void Connections::cut(Connection& connection, bool node_is_gone, Time quick) {
  if (connection.cut) return;
  connection.cut = true;
  ++breaks_;
  Dice dice(plan_.seed, Concern::Break, connection.id);
  connection.up.keep(static_cast<std::size_t>(dice.roll(0, connection.up.size())));
  connection.down.keep(static_cast<std::size_t>(dice.roll(0, connection.down.size())));
  // Half of the time a side learns at once; else after 1 to 60 s, or by its own timeouts.
  const auto when = [&](bool at_once) {
    const std::uint64_t soon = dice.roll(0, static_cast<std::uint64_t>(quick));
    const std::uint64_t late =
        dice.log_roll(static_cast<std::uint64_t>(second), static_cast<std::uint64_t>(60 * second));
    const Time wait = static_cast<Time>(at_once ? soon : late);
    return now() + (healed() ? std::min(wait, 2 * second) : wait);
  };
  const bool device_at_once = dice.chance(500'000);
  const bool node_at_once = dice.chance(500'000);
  push(when(device_at_once), EventKind::DeviceLearns, 0, connection.id);
  if (!node_is_gone) push(when(node_at_once), EventKind::NodeLearns, 0, connection.id);
}

void Connections::cut_that_of(const Device& device, Time quick) {
  if (Connection* connection = find(device.connection); connection != nullptr) cut(*connection, false, quick);
}

void Connections::cut_all_of(const Device& device) {
  for (const auto& connection : all_) {
    if (connection == nullptr || connection->device != device.index) continue;
    connection->device_open = false;
    connection->connecting = false;
    if (connection->node_open) cut(*connection, false, second);
  }
}

void Connections::cut_all_of(const VirtualNode& node) {
  for (const auto& connection : all_) {
    if (connection != nullptr && connection->node == node.index && connection->node_open) {
      cut(*connection, false, 200 * millisecond);
    }
  }
}

void Connections::node_dies(const VirtualNode& node) {
  for (const auto& connection : all_) {
    if (connection == nullptr || connection->node != node.index || !connection->node_open) continue;
    connection->node_open = false;
    world_.devices.at(connection->device).left_at = now();
    if (!plan_.is_scenario()) {
      cut(*connection, true, second);
      continue;
    }
    // The kernel resets the connections of a killed process. Without power, that happens only after the next boot.
    connection->cut = true;
    ++breaks_;
    const Time reset_at = node.is_powered_off ? node.down_until : now();
    const Time learns_at = std::max(reset_at, connection->down.last_arrival());
    push(learns_at + frame_delay(world_.devices.at(connection->device)), EventKind::DeviceLearns, 0, connection->id);
  }
}

void Connections::stall(Device& device, const Item& item) const {
  device.stall = static_cast<Time>(item.size) * millisecond;
  device.stall_until = std::max(device.stall_until, now() + item.length);
}

void Connections::leave(Device& device, Connection& connection, Time late) const {
  connection.device_open = false;
  connection.late_until = now() + late;
  const Time at = std::max(connection.late_until, connection.up.last_arrival()) + frame_delay(device);
  push(at, EventKind::NodeLearns, 0, connection.id);
  device.connection = 0;
}

// Half-open connections are noticed soon.
void Connections::heal() const {
  for (const auto& connection : all_) {
    if (connection == nullptr) continue;
    connection->late_until = std::min(connection->late_until, now());
    if (!connection->cut) continue;
    push(now() + 2 * second, EventKind::NodeLearns, 0, connection->id);
    push(now() + 2 * second, EventKind::DeviceLearns, 0, connection->id);
  }
}

void Connections::node_learns(Connection& connection) {
  if (!connection.node_open) return;
  connection.node_open = false;
  world_.devices.at(connection.device).left_at = now();
  world_.nodes.feed(*world_.nodes[connection.node], SessionClosed{connection.session});
}

// A close comes behind all that was sent, also where times are rounded and ties are shuffled.
void Connections::device_learns(Connection& connection) {
  const std::uint64_t id = connection.id;
  const auto is_due = [this](const Connection* one) {
    return one != nullptr && one->device_open && !one->cut && !one->down.empty() && one->down.last_arrival() <= now();
  };
  while (is_due(find(id))) frame_down(connection);
  if (find(id) == nullptr) return;
  connection.connecting = false;
  if (is_hostile(connection.device)) return world_.hostiles.lost(connection);
  if (!connection.device_open) {
    // It may still be waiting for the answer.
    Device& device = world_.devices.at(connection.device);
    if (device.connection != connection.id || !device.up()) return;
    device.connection = 0;
    client::Outputs outputs;
    device.client->disconnected(device.now(now()), outputs);
    return world_.devices.carry_out(device, outputs);
  }
  connection.device_open = false;
  Device& device = world_.devices.at(connection.device);
  if (device.connection != connection.id || !device.up()) return;
  device.connection = 0;
  client::Outputs outputs;
  device.client->disconnected(device.now(now()), outputs);
  world_.devices.carry_out(device, outputs);
}

}  // namespace chasqui::sim
