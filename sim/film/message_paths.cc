#include "sim/film/message_paths.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace chasqui::sim {
namespace {

constexpr std::size_t hops_max = 40;
constexpr Time explained_wait_min = 250 * millisecond;
constexpr Time cause_samples = 200;
constexpr char no_cause[] = "timeouts, retries or other shards, while its own path had no fault";

}  // namespace

// A rejected attempt that only repeats the one before is counted instead of listed.
void MessagePaths::add(std::size_t message, Hop hop) {
  std::vector<Hop>& hops = paths_[message].hops;
  const auto same = [](const Hop& one, const Hop& other) {
    return std::tie(one.from, one.to, one.what) == std::tie(other.from, other.to, other.what);
  };
  const std::size_t count = hops.size();
  if (count >= 1 && same(hops.back(), hop)) {
    ++hops.back().times;
  } else if (count >= 3 && same(hops[count - 2], hop) && same(hops[count - 3], hops.back())) {
    hops.pop_back();
    ++hops[count - 2].times;
    ++hops[count - 3].times;
  } else {
    if (count == hops_max) hops.erase(hops.begin() + hops_max / 2);
    hops.push_back(std::move(hop));
  }
}

void MessagePaths::connect(Time at, std::uint32_t device, std::optional<std::uint32_t> server) {
  if (!server && !server_of(device, at)) return;
  connections_[device][at] = server;
  const std::string person = names_.device(device);
  for (const auto& [number, message] : unanswered_[device])
    add(message, {at, person, server ? name(*server) : person, server ? "connects" : "looks for a server"});
}

void MessagePaths::see_connections(Time at, const Fact& fact) {
  if (const auto* joined = fact.get_if<DeviceJoined>()) {
    devices_[{joined->user, joined->id}] = joined->device;
    users_[joined->device] = joined->user;
  } else if (const auto* tried = fact.get_if<ConnectTried>()) {
    connect(at, tried->device, std::nullopt);
  } else if (const auto* left = fact.get_if<FrameLeft>(); left != nullptr && left->frame->has_hello()) {
    if (const auto device = devices_.find({left->user, left->id}); device != devices_.end())
      connect(at, device->second, plan_.process_of(left->node));
  }
}

void MessagePaths::see_servers(Time at, const Fact& fact) {
  if (const auto* taken = fact.get_if<FrameTaken>(); taken != nullptr && taken->frame->has_send()) {
    const client::Send& send = taken->frame->send();
    const auto conversation = ConversationId::parse(send.conversation());
    client::Payload payload;
    const auto message =
        conversation && payload.ParseFromString(send.payload()) ? by_text_.find(payload.text()) : by_text_.end();
    if (message == by_text_.end()) return;
    by_key_[{*conversation, taken->user, taken->id, OutboxSeq(send.outbox_seq())}] = message->second;
    const std::string& gateway = paths_[message->second].gateway = name(plan_.process_of(taken->node));
    add(message->second, {at, names_.device(waits_.messages()[message->second].device), gateway, "sends it"});
  } else if (const auto* appended = fact.get_if<AppendHandedOut>()) {
    for (const SendKey& key : appended->sends) {
      const auto message = by_key_.find(key);
      if (message == by_key_.end()) continue;
      const bool is_over = paths_[message->second].recipient && waits_.messages()[message->second].answered != 0;
      if (is_over) continue;  // A follower that catches up later has delayed nobody.
      const std::uint32_t server = plan_.process_of(appended->node);
      const std::uint32_t leader = timeline_.leader(shard(message->second), at).value_or(server);
      add(message->second, leader == server
                               ? Hop{at, paths_[message->second].gateway, name(server), "the leader logs it"}
                               : Hop{at, name(leader), name(server), "a follower logs it"});
    }
  } else if (const auto* answered = fact.get_if<AnswerLeft>(); answered != nullptr && answered->code != client::OK) {
    const auto message = by_key_.find(answered->key);
    if (message == by_key_.end()) return;
    add(message->second, {at, name(plan_.process_of(answered->node)),
                          names_.device(waits_.messages()[message->second].device), "error: " + answered->why});
  }
}

void MessagePaths::see(Time at, const Fact& fact) {
  waits_.see(at, fact);
  see_connections(at, fact);
  see_servers(at, fact);
  const auto answer = [&](std::uint32_t device, const ConversationId& conversation, OutboxSeq number,
                          const char* what) {
    const auto message = unanswered_[device].extract({conversation, number});
    if (message.empty()) return;
    const std::string& gateway = paths_[message.mapped()].gateway;
    add(message.mapped(), {at, gateway.empty() ? names_.device(device) : gateway, names_.device(device), what});
  };
  if (const auto* sent = fact.get_if<MessageSent>()) {
    by_text_[sent->text] = unanswered_[sent->device][{sent->conversation, sent->number}] = paths_.size();
    paths_.push_back({sent->text, {{at, names_.device(sent->device), names_.device(sent->device), "writes it"}}});
  } else if (const auto* heard = fact.get_if<AcceptedHeard>()) {
    answer(heard->device, heard->conversation, heard->number, "✓ accepted");
  } else if (const auto* refusal = fact.get_if<RefusalHeard>()) {
    answer(refusal->device, refusal->conversation, refusal->number, "permanently refused");
  } else if (const auto* seen = fact.get_if<EventSeen>(); seen != nullptr && seen->sender != users_[seen->device]) {
    const auto message = by_text_.find(seen->text);
    if (message == by_text_.end() || paths_[message->second].recipient) return;
    paths_[message->second].recipient = seen->device;
    const std::optional<std::uint32_t> server = server_of(seen->device, at);
    add(message->second,
        {at, server ? name(*server) : names_.device(seen->device), names_.device(seen->device), "delivers it"});
  }
}

ShardId MessagePaths::shard(std::size_t message) const {
  return shard_of(waits_.messages()[message].conversation, {plan_.shards});
}

std::optional<std::uint32_t> MessagePaths::server_of(std::uint32_t device, Time at) const {
  const auto changes = connections_.find(device);
  if (changes == connections_.end()) return std::nullopt;
  const auto later = changes->second.upper_bound(at);
  return later == changes->second.begin() ? std::nullopt : std::prev(later)->second;
}

std::string MessagePaths::lacking_majority(ShardId shard, Time at) const {
  const Timeline::Servers replicas = plan_.is_cluster() ? timeline_.replicas(shard, at) : Timeline::Servers();
  std::vector<std::string> reasons;
  Timeline::Servers working;
  for (const std::uint32_t server : replicas) {
    const std::optional<Timeline::Trouble> trouble = timeline_.trouble(server, at);
    if (trouble && trouble->stops_it) {
      reasons.push_back(absl::StrCat(name(server), " was ", std::string(trouble->text)));
    } else {
      working.push_back(server);
    }
  }
  const auto reaches_majority = [&](std::uint32_t server) {
    return 2 * std::ranges::count_if(working,
                                     [&](std::uint32_t other) { return !timeline_.is_cut(server, other, at); }) >
           std::ssize(replicas);
  };
  if (replicas.empty() || std::ranges::any_of(working, reaches_majority)) return "";
  if (2 * working.size() > replicas.size()) reasons.emplace_back("its running replicas were cut from each other");
  return absl::StrCat("a majority of shard ", shard.value(), ", while ", absl::StrJoin(reasons, " and "));
}

std::string MessagePaths::cause(std::uint32_t device, ShardId shard, Time at) const {
  const std::string person = names_.device(device);
  if (timeline_.is_offline(device, at)) return person + " to be online again";
  if (std::string lacking = lacking_majority(shard, at); !lacking.empty()) return lacking;
  const std::optional<std::uint32_t> gateway = server_of(device, at);
  if (!gateway) return person + " to connect to a server";
  const auto troubled = [&](std::uint32_t server, const Timeline::Trouble& trouble) {
    return absl::StrCat(name(server), " was ", std::string(trouble.text));
  };
  const std::optional<Timeline::Trouble> at_gateway = timeline_.trouble(*gateway, at);
  if (at_gateway && (at_gateway->text == "down" || at_gateway->text == "paused"))
    return absl::StrCat(person, " to notice that ", troubled(*gateway, *at_gateway));
  const std::optional<std::uint32_t> leader = plan_.is_cluster() ? timeline_.leader(shard, at) : gateway;
  const std::string the_shard = absl::StrCat("shard ", shard.value());
  if (!leader) return "the election of a leader for " + the_shard;
  const std::optional<Timeline::Trouble> at_leader = timeline_.trouble(*leader, at);
  if (at_leader && !at_leader->text.starts_with("drain"))
    return absl::StrCat("the leader of ", the_shard, ", while ", troubled(*leader, *at_leader));
  if (timeline_.is_cut(*gateway, *leader, at))
    return absl::StrCat("a way around the cut between ", name(*gateway), " and ", name(*leader), ", which led ",
                        the_shard);
  const Timeline::Servers replicas = timeline_.replicas(shard, at);
  const auto is_cut = [&](std::uint32_t server) { return timeline_.is_cut(*leader, server, at); };
  if (2 * std::ranges::count_if(replicas, is_cut) > std::ssize(replicas))
    return absl::StrCat("a new leader for ", the_shard, ", while ", name(*leader), " was cut from its followers");
  if (at_gateway && !at_gateway->text.starts_with("drain"))
    return absl::StrCat("the server of ", person, ", while ", troubled(*gateway, *at_gateway));
  if (timeline_.is_slow(*gateway, *leader, at))
    return absl::StrCat("the slow link between ", name(*gateway), " and ", name(*leader));
  return no_cause;
}

std::vector<Period<std::string>> MessagePaths::causes(std::size_t message) const {
  const scenario::Waits::Message& sent = waits_.messages()[message];
  const std::optional<std::uint32_t> recipient = paths_[message].recipient;
  const Time answered = sent.sent + waits_.wait(sent);
  const Time end = recipient ? std::max(answered, sent.sent + waits_.delivery(sent)) : answered;
  std::vector<Period<std::string>> periods;
  if (end - sent.sent < explained_wait_min) return periods;
  const Time step = (end - sent.sent) / cause_samples + 1;
  for (Time at = sent.sent; at < end; at += step) {
    const Time middle = std::min(at + step / 2, end - 1);
    const bool is_delivering = recipient && middle >= answered;
    std::string why = is_delivering ? cause(*recipient, shard_of(users_.at(*recipient), {plan_.shards}), middle)
                                    : cause(sent.device, shard(message), middle);
    if (periods.empty() || periods.back().value != why) periods.push_back({std::move(why), at});
    periods.back().to = std::min(at + step, end);
  }
  const auto is_negligible = [&](const Period<std::string>& one) {
    return one.value == no_cause && 20 * (one.to - one.from) < end - sent.sent;
  };
  std::erase_if(periods, is_negligible);
  return periods;
}

}  // namespace chasqui::sim
