#include "sim/world/devices.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/describe.h"
#include "sim/payload_text.h"
#include "sim/trace/io_bytes.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

// What leaves together may leave as one message: `frames` is a repeated field.
void glue(std::vector<std::string>& messages) {
  std::vector<std::string> glued;
  for (std::string& bytes : messages) {
    if (glued.empty() || glued.back().size() + bytes.size() > 200'000) glued.emplace_back();
    glued.back() += bytes;
  }
  messages = std::move(glued);
}

}  // namespace

Devices::Devices(Course& course, Parts& world) : Part(course, world) {
  std::vector<bool> has_first(plan_.contacts.size());
  for (std::uint32_t i = 0; i < plan_.owners.size(); ++i) {
    auto device = std::make_unique<Device>();
    device->index = i;
    device->person = plan_.owners[i];
    device->node = (plan_.is_cluster() ? i : device->person) % plan_.nodes;
    if (plan_.keeps_devices_in_region()) next_server(*device);
    device->first = !has_first[device->person];
    has_first[device->person] = true;
    all_.push_back(std::move(device));
  }
}

Device& Devices::at(std::uint32_t index) const {
  return is_hostile(index) ? world_.hostiles[index - hostile_base]->device : *all_[index];
}

Device& Devices::add(std::unique_ptr<Device> device) {
  all_.push_back(std::move(device));
  return *all_.back();
}

// The server that a device tries next.
void Devices::next_server(Device& device) const {
  if (!plan_.is_cluster()) return;
  do {
    device.node = (device.node + 1) % plan_.nodes;
  } while (plan_.keeps_devices_in_region() &&
           plan_.region_of(plan_.process_of(device.node)) != plan_.region_of_person(device.person));
}

void Devices::rises(Device& device) {
  ++device.incarnation;
  Dice dice(plan_.seed, Concern::DeviceSeed, (std::uint64_t{device.index} << 32) | device.incarnation);
  Seed seed{};
  for (std::size_t word = 0; word < 4; ++word) {
    const std::uint64_t bits = dice.bits();
    for (std::size_t i = 0; i < 8; ++i) seed[8 * word + i] = static_cast<std::uint8_t>(bits >> (8 * i));
  }
  client::Config config;
  config.retry_cap = milliseconds(static_cast<std::int64_t>(plan_.knobs.retry_cap_ms));
  config.asks_names = plan_.knobs.names != 0;
  config.takes_calls = true;
  config.recent_events = recent_events_of(device);
  config.sparse_history = config.recent_events != 0 || device.index % 2 == 0;
  config.is_quiet = (seed[0] & 1) != 0;
  auto client = client::Client::open(device.credentials, config, seed, device.journal);
  if (client.ok() && dice.chance(200'000)) {
    // A program that compacts its journal when it starts.
    device.journal = (*client)->compacted();
    client = client::Client::open(device.credentials, config, seed, device.journal);
  }
  if (!client.ok()) {
    see(ContractBroken{device.node, absl::StrCat("device ", device.index, " cannot open its journal: ",
                                                 std::string(client.status().message()))});
    return;
  }
  device.client = *std::move(client);
  if (tracing()) trace(absl::StrCat("device ", device.index, " starts, life ", device.incarnation));
  client::Outputs outputs;
  resume_backfill(device, outputs);
  for (const client::Received& received : device.client->not_shown()) {
    saw(device, received.conversation, received.event);
    shown(device, received.conversation, outputs);
  }
  device.started = true;
  device.greeted = true;
  device.client->start(device.now(now()), outputs);
  if (plan_.knobs.watch != 0) world_.people.watch(device, outputs);
  carry_out(device, outputs);
}

void Devices::start(Device& device) {
  device.started = true;
  client::Outputs outputs;
  device.client->start(device.now(now()), outputs);
  carry_out(device, outputs);
}

void Devices::carry_out(Device& device, client::Outputs& outputs) {
  record_.clear();
  record_.push_back('D');
  append_number(device.index, record_);
  append_number(static_cast<std::uint64_t>(now()), record_);
  for (const std::string& bytes : outputs.persist) append_string(bytes, record_);
  for (const std::string& bytes : outputs.send) append_string(bytes, record_);
  append_number(outputs.happenings.size(), record_);
  record_.push_back(static_cast<char>((outputs.connect ? 1 : 0) | (outputs.disconnect ? 2 : 0)));
  course_.hash(record_);

  device.handed += outputs.persist.size();
  for (std::string& record : outputs.persist) device.unsynced.push_back(std::move(record));
  if (!device.unsynced.empty() && device.in_sync == 0) {
    device.in_sync = device.unsynced.size();
    const std::uint64_t bits = noise(Concern::Journal, device.index, static_cast<std::uint64_t>(now()));
    const std::uint64_t us = log_uniform(bits, plan_.knobs.journal_us + 1, 8 * plan_.knobs.journal_us + 8);
    push(now() + static_cast<Time>(us) * microsecond, EventKind::JournalSynced, device.index, device.incarnation);
  }
  world_.amendments.observe_outputs(device, outputs);
  observe_skips(device, outputs);
  observe_acks(device, outputs);
  if (Connection* connection = world_.connections.find(device.connection);
      connection != nullptr && connection->device_open) {
    if (plan_.knobs.codec != 0) glue(outputs.send);
    for (std::string& bytes : outputs.send) {
      if (tracing()) {
        client::ClientMessage message;
        (void)message.ParseFromString(bytes);
        for (const auto& frame : message.frames())
          trace(absl::StrCat("device ", device.index, " says ", chasqui::describe(frame)));
      }
      world_.connections.send_up(*connection, now(), std::move(bytes));
    }
  }
  if (outputs.disconnect && device.connection != 0) {
    const std::uint64_t id = std::exchange(device.connection, 0);
    if (Connection* connection = world_.connections.find(id); connection != nullptr)
      world_.connections.close_by_device(*connection);
  }
  if (outputs.connect) world_.connections.connect(device);

  for (const client::ChatChanged& changed : outputs.chat_changes) world_.http_api.chat_changed(device, changed);
  world_.settings.observe(device, outputs);
  client::Outputs more;
  for (client::Happening& happening : outputs.happenings) happen(device, happening, more);
  store_backfills(device, outputs, more);
  // The application shows what it got at once, and says so.
  std::vector<ConversationId> fresh;
  for (const client::Happening& happening : outputs.happenings) {
    const auto* received = std::get_if<client::Received>(&happening);
    if (received == nullptr) continue;
    if (fresh.empty() || fresh.back() != received->conversation) fresh.push_back(received->conversation);
  }
  for (const ConversationId& conversation : fresh) shown(device, conversation, more);
  if (!more.persist.empty() || !more.send.empty() || !more.happenings.empty() || more.connect || more.disconnect ||
      !more.call_updates.empty()) {
    more.call_updates.insert(more.call_updates.begin(), outputs.call_updates.begin(), outputs.call_updates.end());
    carry_out(device, more);
  } else {
    set_wake(device);
    world_.calls.take(device, outputs.call_updates);
  }
}

void Devices::shown(Device& device, const ConversationId& conversation, client::Outputs& more) const {
  const Seq seq = device.seen[conversation];
  const std::uint64_t before = device.handed + more.persist.size();
  device.client->mark_shown(device.now(now()), conversation, seq, more);
  device.doubts.push_back({before, device.handed + more.persist.size(), conversation, seq, {}});
}

void Devices::saw(Device& device, const ConversationId& conversation, const client::Event& event, bool is_backfilled) {
  client::Payload payload;
  EventSeen seen{device.index,
                 conversation,
                 Seq(event.seq()),
                 {event.time_ms()},
                 UserId(event.sender()),
                 DeviceId(event.device()),
                 {},
                 true,
                 false};
  seen.erased = event.erased_by() != 0 || event.expired();
  if (event.has_change()) {  // its digest is of the payload that made it, which its sender alone has
    seen.text = name_of(event.change());
  } else if (!seen.erased) {
    if (payload.ParseFromString(event.payload())) seen.text = text_of(payload);
    if (payload.has_poll()) device.polls[conversation] = seen.seq;
    seen.digest_right = event.digest() == view(blake2b_256(event.payload()));
  }
  seen.is_backfilled = is_backfilled;
  if (is_backfilled && seen.seq <= device.seen[conversation]) return see(std::move(seen));
  device.seen[conversation] = seen.seq;
  if (seen.sender != device.credentials.user && !event.has_change())
    device.heard[conversation] = {seen.seq, seen.sender};
  if (options_.lie == Lie::DoubleSight && chance_ppm(noise(Concern::Think, 77, course_.delivered()), 10'000)) see(seen);
  see(std::move(seen));
  if (device.reading) return;
  device.reading = true;
  const std::uint64_t bits = noise(Concern::Think, device.index, course_.delivered());
  push(now() + static_cast<Time>(log_uniform(bits, 300, 60'000)) * millisecond, EventKind::PersonReads, device.index,
       0);
}

void Devices::happen(Device& device, client::Happening& happening, client::Outputs& more) {
  if (world_.asks.answered(device, happening, more)) return;
  if (auto* received = std::get_if<client::Received>(&happening)) {
    saw(device, received->conversation, received->event);
  } else if (auto* accepted = std::get_if<client::SendAccepted>(&happening)) {
    device.said[accepted->conversation] = accepted->seq;
    see(AcceptedHeard{device.index, accepted->conversation, accepted->outbox_seq, accepted->seq, accepted->time});
  } else if (auto* refused = std::get_if<client::SendRefused>(&happening)) {
    if (tracing()) trace(absl::StrCat("device ", device.index, " is refused: ", refused->status.ToString()));
    see(RefusalHeard{device.index, refused->conversation, refused->outbox_seq, refused->status.ToString()});
  } else if (auto* file = std::get_if<client::FileWanted>(&happening)) {
    world_.transfers.begin_upload(device, *file);
  } else if (auto* marks = std::get_if<client::MarksMoved>(&happening)) {
    see(MarksHeard{device.index, marks->conversation, marks->user, marks->delivered, marks->read});
    if (marks->user != device.credentials.user) {
      Device::Ticks& ticks = device.ticks[{marks->conversation, marks->user}];
      ticks = {std::max(ticks.delivered, marks->delivered), std::max(ticks.read, marks->read)};
    }
  } else if (std::holds_alternative<client::Disconnected>(happening)) {
    see(OutboxObserved{device.index, OutboxObserved::Disconnected});
  } else if (std::holds_alternative<client::Connected>(happening)) {
    device.greeted_at = now();
  } else if (auto* presence = std::get_if<client::PresenceHeard>(&happening)) {
    const UserId other(presence->presence.user());
    if (presence->presence.is_online()) device.online.insert(other);
    if (!presence->presence.is_online()) device.online.erase(other);
  } else if (auto* unread = std::get_if<client::UnreadMoved>(&happening)) {
    see(CountsHeard{device.node, device.index, device.credentials.user, unread->conversation, unread->unread,
                    unread->mentions, false});
  } else if (auto* changed = std::get_if<client::DeviceChanged>(&happening)) {
    device.credentials = changed->credentials;
    see(DeviceJoined{device.index, changed->credentials.user, changed->credentials.device});
  } else if (auto* done = std::get_if<client::GateDone>(&happening)) {
    see(GateHeard{device.index, device.incarnation << 32 | done->request, done->status.ok(), done->gate.in_force()});
  } else if (std::holds_alternative<client::JournalOutdated>(happening)) {
    device.outdated = true;
    replace_outdated(device);
  } else if (auto* ended = std::get_if<client::Ended>(&happening)) {
    world_.phones.sent_away(device, *ended);
  }
}

// At once, but between two syncs: what a real program does some moments later.
void Devices::replace_outdated(Device& device) {
  if (!device.outdated || !device.up() || !device.unsynced.empty()) return;
  device.outdated = false;
  device.journal = device.client->compacted();
  device.client->journal_replaced();
}

void Devices::journal_synced(Device& device) {
  for (; device.in_sync > 0; --device.in_sync) {
    device.journal.push_back(std::move(device.unsynced.front()));
    device.unsynced.pop_front();
    ++device.synced;
  }
  device.settle(device.synced);
  client::Outputs outputs;
  device.client->persisted(device.now(now()), device.synced, outputs);
  carry_out(device, outputs);
  replace_outdated(device);
}

void Devices::set_wake(Device& device) const {
  if (!device.up()) return;
  const MonoTime deadline = device.client->next_deadline();
  if (deadline == MonoTime::never()) return;
  const Time at = std::max(now(), deadline.ns - device.now(0).mono.ns);
  if (device.wake_at <= at) return;
  device.wake_at = at;
  push(at, EventKind::DeviceWakes, device.index, static_cast<std::uint64_t>(at));
}

void Devices::wakes(Device& device, Time meant) {
  if (!device.up() || device.wake_at != meant) return;
  device.wake_at = no_time;
  if (device.client->next_deadline() > device.now(now()).mono) return set_wake(device);
  client::Outputs outputs;
  device.client->tick(device.now(now()), outputs);
  carry_out(device, outputs);
}

// As net/client/transport.cc does.
void Devices::leave_if_unserved(Device& device) {
  if (plan_.knobs.unserved_s == 0 || device.connection == 0) return;
  const MonoTime since = device.client->unserved_since();
  const auto patience = seconds(static_cast<std::int64_t>(plan_.knobs.unserved_s));
  if (since == MonoTime::never() || device.now(now()).mono - since < patience) return;
  for (std::uint32_t i = 1; i < plan_.nodes; ++i) {
    const std::uint32_t other = (device.node + i) % plan_.nodes;
    const VirtualNode& node = *world_.nodes[other];
    if (!node.up() || node.is_stopping || !node.node->readiness().accepts_sessions()) continue;
    device.node = (other + plan_.nodes - 1) % plan_.nodes;  // whoever connects takes the next one
    Connection* connection = world_.connections.find(std::exchange(device.connection, 0));
    if (connection != nullptr) world_.connections.close_by_device(*connection);
    client::Outputs outputs;
    device.client->disconnected(device.now(now()), outputs);
    return carry_out(device, outputs);
  }
}

void Devices::lose_network(Device& device, const Item& item) {
  device.network = false;
  world_.connections.cut_that_of(device, second);
  push(now() + item.length, EventKind::ItemEnds, 0, number_of(item));
  if (item.size == 0 || !device.up() || !device.started) return;
  // The program is told, and rests.
  device.started = false;
  client::Outputs outputs;
  device.client->stop(device.now(now()), outputs);
  carry_out(device, outputs);
}

void Devices::find_network(Device& device) {
  device.network = true;
  if (!device.up()) return;
  if (!device.started) return start(device);
  if (device.index % 2 == 0) return;  // Not every platform reports that the network is back.
  client::Outputs outputs;
  device.client->check_connection(device.now(now()), outputs);
  carry_out(device, outputs);
}

void Devices::heal() {
  for (const auto& device : all_) {
    device->network = true;
    device->stall_until = now();
    if (device->gone) continue;
    if (!device->has_account && device->registrations > 0 && device->call == 0) {
      world_.logins.set_call(*device, now() + second);
    }
    if (!device->has_account) continue;
    if (!device->up()) {
      push(now() + second, EventKind::DeviceRises, device->index, device->incarnation);
    } else if (!device->started) {
      start(*device);
    }
  }
  world_.calls.heal();
}

}  // namespace chasqui::sim
