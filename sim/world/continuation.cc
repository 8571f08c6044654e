#include "sim/world/continuation.h"

#include <algorithm>
#include <deque>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/shard/records.h"
#include "core/testing/client_driver.h"
#include "core/testing/club.h"
#include "core/testing/restored_nodes.h"
#include "core/wire/message_kinds.h"
#include "sim/continued_run.h"
#include "sim/model/search.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

class ReturningDevice {
 public:
  ReturningDevice(const Device& device, Random& random, std::uint32_t recent_events)
      : driver(device.credentials, device.journal, random, [this](const client::Outputs& out) { observe(out); }) {
    seen.index = device.index;
    driver.recent_events = recent_events;
  }

  void write(testing::Nodes& cluster, Random& random) {
    constexpr int messages = 3;
    const std::vector<ConversationId> conversations = driver.client().conversations();
    for (int i = 0; i < messages && !conversations.empty() && seen.sent_away.empty(); ++i) {
      const ConversationId& id = conversations[random.below(conversations.size())];
      const std::string text = absl::StrCat("r", seen.index, ".", i);
      const auto number = driver.client().send(cluster.now(), id, text, driver.outputs());
      if (number.ok()) seen.sent[{id, *number}] = text;
      driver.drain(cluster);
    }
  }

  // Disappearing messages are left out, because one may expire between the two reads.
  void compare_search(testing::Nodes& cluster, Random& random) {
    const std::vector<ConversationId> conversations = driver.client().conversations();
    if (conversations.empty() || !seen.has_synced || !seen.sent_away.empty()) return;
    client::ClientFrame history;
    client::ClientFrame search;
    history.mutable_history()->set_conversation(conversations[random.below(conversations.size())].str());
    search.mutable_search()->set_conversation(history.history().conversation());
    std::set<Seq> found;
    std::set<Seq> readable;
    do {
      const client::ServerFrame page = ask(cluster, search);
      if (!page.has_search()) return;
      for (const client::SearchMatch& match : page.search().matches()) {
        if (match.message().expires_ms() == 0) found.emplace(match.message().seq());
      }
      search.mutable_search()->set_before_seq(page.search().next_before_seq());
    } while (search.search().before_seq() != 0);
    for (;;) {
      const client::ServerFrame page = ask(cluster, history);
      if (!page.has_history()) return;
      if (page.history().events().empty()) break;
      for (const client::Event& event : page.history().events()) {
        client::Payload payload;
        if (event.expired()) found.erase(Seq(event.seq()));
        if (event.expires_ms() == 0 && payload.ParseFromString(event.payload()) && wire::is_message(event.about()) &&
            is_search_match({}, UserId(), {}, payload, payload))
          readable.emplace(event.seq());
        history.mutable_history()->set_after_seq(event.seq());
      }
    }
    seen.found = std::move(found);
    seen.readable = std::move(readable);
  }

  [[nodiscard]] bool is_idle() {
    const client::Client& client = driver.client();
    const auto is_complete = [&](const ConversationId& id) { return client.gaps(id).empty(); };
    return !seen.sent_away.empty() ||
           (seen.has_synced && client.unsent() == 0 && std::ranges::all_of(client.conversations(), is_complete));
  }

  ContinuedDevice seen;
  testing::ClientDriver driver;

 private:
  // Returns an empty frame if there is no response within a few seconds.
  client::ServerFrame ask(testing::Nodes& cluster, const client::ClientFrame& request) {
    const std::uint64_t number = driver.client().request(cluster.now(), request, driver.outputs());
    driver.drain(cluster);
    for (int turn = 0; turn < 200 && response_.request != number; ++turn) {
      cluster.run_for(milliseconds(20));
      while (driver.step(cluster)) {
      }
    }
    return response_.request == number ? response_.frame : client::ServerFrame();
  }

  void observe(const client::Outputs& out) {
    if (!out.responses.empty()) response_ = out.responses.back();
    for (const client::Backfilled& page : out.backfills) {
      for (const client::Event& event : page.events) seen.received[{page.conversation, Seq(event.seq())}] = event;
    }
    for (const client::Happening& happening : out.happenings) {
      seen.has_synced |= std::holds_alternative<client::Synced>(happening);
      if (const auto* ended = std::get_if<client::Ended>(&happening)) seen.sent_away = "\"" + ended->message + "\"";
      if (const auto* event = std::get_if<client::Received>(&happening))
        seen.received[{event->conversation, Seq(event->event.seq())}] = event->event;
      const auto* accepted = std::get_if<client::SendAccepted>(&happening);
      if (accepted == nullptr) continue;
      if (const auto sent = seen.sent.find({accepted->conversation, accepted->outbox_seq}); sent != seen.sent.end())
        seen.accepted[{accepted->conversation, accepted->seq}] = sent->second;
    }
  }

  client::Response response_;  // the last one
};

// Until the devices have been idle and have received nothing for a while. The smallest rate limits are slow.
void run_until_quiet(testing::Nodes& cluster, std::deque<ReturningDevice>& devices) {
  constexpr Duration quiet = seconds(3);
  const MonoTime deadline = cluster.now().mono + seconds(180);
  for (MonoTime busy_at = cluster.now().mono; cluster.now().mono < std::min(busy_at + quiet, deadline);) {
    cluster.run_for(milliseconds(20));
    for (ReturningDevice& device : devices) {
      const std::size_t received = device.seen.received.size();
      while (device.driver.step(cluster)) {
      }
      if (!device.is_idle() || device.seen.received.size() != received) busy_at = cluster.now().mono;
    }
  }
}

void start_on(testing::Nodes& cluster, const SimStore& restored, const wire::Cells& cells) {
  testing::MemStore rows;
  rows.set_rows({restored.all().begin(), restored.all().end()});
  testing::install_restored(cluster, rows, cells);
  for (std::size_t node = 1; node <= cluster.count(); ++node) cluster.restart(node);
}

// Returns a user of the run who is newer than the backup, or else an ID that was never used.
UserId find_lost_account(const std::deque<ReturningDevice>& devices, const SimStore& restored, ShardCount shards) {
  for (const ReturningDevice& device : devices) {
    const UserId user = device.driver.credentials().user;
    const ShardId shard = shard_of(user, shards);
    if (!restored.get(keys::account(shard, user)) && !restored.get(shard::deleted_key(shard, user))) return user;
  }
  return UserId(4'711);
}

// This replaces the device's session.
std::vector<LostAccountProbe> probe_lost_account(testing::Nodes& cluster, const client::Credentials& own, UserId lost,
                                                 Random& random) {
  const testing::Client session = cluster.open(1);
  std::uint64_t last_request = 0;
  const auto ask = [&](client::ClientFrame request) {
    client::Error error;
    error.set_code(client::UNAVAILABLE);
    for (int attempt = 0; attempt < 10 && error.code() == client::UNAVAILABLE && !cluster.closed(session); ++attempt) {
      request.set_request_id(++last_request);
      cluster.send_frame(session, request);
      cluster.run_for(milliseconds(200));
      for (const client::ServerFrame& frame : cluster.received(session)) {
        if (frame.request_id() == last_request) error = frame.error();
      }
    }
    return error;
  };
  const auto set_gate = [&](client::Gate gate) {
    client::ClientFrame request;
    request.mutable_set_gate()->set_user(lost.value());
    request.mutable_set_gate()->set_gate(gate);
    return ask(request);
  };
  client::ClientFrame hello = testing::hello_of({own.user, own.device, own.secret, ""}, Version(), INT64_MAX);
  hello.mutable_hello()->set_can_rewind(true);
  if (ask(hello).code() != client::OK) return {};
  std::vector<LostAccountProbe> probes;
  probes.push_back({"blocking", client::NOT_FOUND, set_gate(client::BLOCKED)});
  probes.push_back({"unblocking", client::OK, set_gate(client::REQUEST)});
  const ConversationId group = ConversationId::group(own.user, random.next_64());
  if (random.below(2) == 0) {
    probes.push_back({"creating a group with", client::INVALID_ARGUMENT,
                      ask(testing::change_frame(1, group, testing::create_group("g", {lost})))});
  } else if (ask(testing::change_frame(1, group, testing::create_group("g", {}))).code() == client::OK) {
    probes.push_back(
        {"adding", client::INVALID_ARGUMENT, ask(testing::change_frame(2, group, testing::add_member(lost)))});
  }
  return probes;
}

}  // namespace

void Continuation::run_on(const SimStore& restored, const std::map<ShardId, RaftIndex>& contained) const {
  constexpr std::size_t shards_max = 32;
  constexpr std::size_t devices_max = 100;
  if (plan_.shards > shards_max || world_.devices.size() > devices_max || course_.judge().has_violations()) return;
  Random random(blake2b_256(absl::StrCat("continuation ", plan_.seed)));
  testing::Nodes cluster(random.below(2) == 0 ? 1 : 3, {plan_.shards}, plan_.limits);
  cluster.set_wall_clock({wall_at_start_ms + now() / millisecond});
  AccountPolicy policy;
  policy.registration = AccountPolicy::Registration::Invite;
  cluster.set_account_policy(policy);
  start_on(cluster, restored, world_.operators.cells().founded());

  std::deque<ReturningDevice> devices;
  for (const auto& device : world_.devices) {
    if (!device->gone && device->is_in_use() && device->client->unsent() == 0)
      devices.emplace_back(*device, random, world_.devices.recent_events_of(*device)).driver.start(cluster, true);
  }
  // Some write before they have learned of the restore.
  const auto early = static_cast<std::ptrdiff_t>(devices.size() / 2);
  std::for_each(devices.begin(), devices.begin() + early, [&](auto& device) { device.write(cluster, random); });
  run_until_quiet(cluster, devices);
  std::for_each(devices.begin() + early, devices.end(), [&](auto& device) { device.write(cluster, random); });
  run_until_quiet(cluster, devices);

  if (!devices.empty()) devices[random.below(devices.size())].compare_search(cluster, random);

  ContinuedRun run{{plan_.shards}, {}, {}};
  const auto served = std::ranges::find_if(devices, [](const auto& device) { return device.seen.has_synced; });
  if (served != devices.end()) {
    const UserId lost = find_lost_account(devices, restored, run.shards);
    run.probes = probe_lost_account(cluster, served->driver.credentials(), lost, random);
  }
  for (std::size_t node = 1; node <= cluster.count(); ++node) {
    cluster.node(node).write_rows();
    run.replicas.push_back(&cluster.store(node));
  }
  for (ReturningDevice& device : devices) {
    device.seen.credentials = device.driver.credentials();
    device.seen.client = &device.driver.client();
    run.devices.push_back(&device.seen);
  }
  see(RunContinued{&run});
  world_.http_api.retry_grants(cluster, contained);
}

}  // namespace chasqui::sim
