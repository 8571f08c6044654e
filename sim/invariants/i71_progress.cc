#include "sim/invariants/i71_progress.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/api/exchange.h"

namespace chasqui::sim {
namespace {

// Decision 0009 gives 20 s. Before that, a link that connects but carries nothing has to time out twice, in 2 s each,
// and the node looks at its links once a second.
constexpr Time isolated_sessions_max = 26 * second;

// A limit, a conflict with another request and a missing feature level are reasons of the request's own.
bool is_outage(client::Code code, std::string_view message) {
  const auto says = [message](std::string_view words) { return message.find(words) != std::string_view::npos; };
  if (code == client::ABORTED) return says("timed out");
  if (code == client::UNAVAILABLE) return !says("too many") && !says("RenewDevice") && !says("upgrade");
  return code == client::DEADLINE_EXCEEDED || code == client::INTERNAL || code == client::DATA_LOSS;
}

}  // namespace

void Progress::see(Time at, const Fact& fact) {
  if (!duties_.empty()) check_duties(at);
  if (const auto* left = fact.get_if<FrameLeft>()) {
    const client::ServerFrame& frame = *left->frame;
    receive(at, *left);
    if (frame.request_id() == 0) return;
    end(at, {left->node, Channel::Session, left->session.value(), frame.request_id()}, frame.error().code(),
        frame.error().message());
  } else if (const auto* taken = fact.get_if<FrameTaken>()) {
    const client::ClientFrame& frame = *taken->frame;
    if (frame.has_ack()) return acknowledge(at, *taken);
    const bool is_impatient = frame.deadline_ms() != 0 && frame.deadline_ms() < limits_.deadline_ms_max;
    if (frame.has_typing() || frame.has_ping() || is_impatient) return;
    begin({taken->node, Channel::Session, taken->session.value(), frame.request_id()}, request_of(at, *taken));
  } else if (const auto* measured = fact.get_if<NodeMeasured>()) {
    check_readiness(at, *measured);
  } else {
    if (const auto* copy = fact.get_if<ReplicaInstalls>(); copy != nullptr && copy->on) copying_.insert(copy->node);
    if (const auto* stopped = fact.get_if<ReplicaStopped>()) copying_.insert(stopped->node);
    rule_.see(at, fact);
    see_session(at, fact);
    see_call(at, fact);
  }
}

void Progress::see_call(Time at, const Fact& fact) {
  const auto key = [](const auto& call) { return RequestKey{call.node, Channel::Call, call.call.value(), 0}; };
  const auto shards_of = [this](const auto& file) {
    return ProgressRule::Shards{shard_of(file.user, shards_), shard_of(file.conversation, shards_)};
  };
  if (const auto* login = fact.get_if<LoginAsked>()) {
    begin(key(*login), {at, "a login", {}, 3});
  } else if (const auto* logged_in = fact.get_if<LoginAnswered>()) {
    end(at, key(*logged_in), logged_in->code, "");
  } else if (const auto* download = fact.get_if<FileAsked>(); download != nullptr && download->user) {
    begin(key(*download), {at, "a download", shards_of(*download), 2});
  } else if (const auto* given = fact.get_if<FileGiven>()) {
    end(at, key(*given), given->code, "");
  } else if (const auto* upload = fact.get_if<UploadBegan>()) {
    begin(key(*upload), {at, "an upload", shards_of(*upload), 4});
  } else if (const auto* uploaded = fact.get_if<UploadEnded>()) {
    end(at, key(*uploaded), uploaded->code, uploaded->message);
  } else if (const auto* request = fact.get_if<ApiRequested>(); request != nullptr && !rule_.has_old_program()) {
    // A poll waits on purpose, so these are not timed.
    begin({request->node, Channel::Api, request->exchange->number, 0}, {at, "an API request", {}, 6, false});
  } else if (const auto* response = fact.get_if<ApiResponded>()) {
    const ApiExchange& exchange = *response->exchange;
    end(at, {response->node, Channel::Api, exchange.number, 0}, exchange.code, exchange.message);
  }
}

Progress::Request Progress::request_of(Time at, const FrameTaken& taken) {
  const client::ClientFrame& frame = *taken.frame;
  const ShardId own = shard_of(taken.user, shards_);
  if (frame.has_hello()) return {at, "a Hello", {own}, 2};  // It logs in, and then syncs.
  if (frame.has_sync()) return {at, "a Sync", {own}, 1};
  if (const auto read = ConversationId::parse(frame.history().conversation()))
    return {at, "a History", {own, shard_of(*read, shards_)}, 1};
  const auto conversation = ConversationId::parse(frame.send().conversation());
  if (conversation && !conversation->is_group()) {
    // A first message is checked at the shards of both users.
    const ShardId other = shard_of(conversation->other_than(taken.user), shards_);
    return {at, "a Send", {own, other, shard_of(*conversation, shards_)}, 2};
  }
  client::Payload payload;
  if (conversation && payload.ParseFromString(frame.send().payload())) {
    // A change of members asks their shards, and its author's later messages wait for it.
    Time& change_ends = changes_end_[{taken.user, *conversation}];
    if (payload.has_change()) change_ends = at + static_cast<Time>(limits_.deadline_ms_max) * millisecond;
    if (at >= change_ends) return {at, "a Send", {own, shard_of(*conversation, shards_)}, 2};
  }
  return {at, "a request", {}, 3};
}

void Progress::begin(const RequestKey& key, Request request) {
  counts_.in_fault += rule_.has_fault() ? 1U : 0U;
  if (rule_.is_steady_since(request.began)) requests_.insert_or_assign(key, std::move(request));
}

void Progress::end(Time at, const RequestKey& key, client::Code code, std::string_view message) {
  const auto found = requests_.extract(key);
  if (!found) return;
  const Request& request = found.mapped();
  const std::uint32_t node = std::get<0>(key);
  const Time bound = rule_.bound(request.steps) + rule_.handover_delay(request.began, request.shards);
  if (!rule_.has_capacity(request.steps) || !rule_.applies(request.began, node, request.shards)) return;
  counts_.judged_in_fault += rule_.has_fault() ? 1U : 0U;
  const bool is_late = request.is_timed && at - request.began > bound;
  check(!is_outage(code, message) && !is_late, at, [&] {
    return absl::StrCat(std::string(request.name), " at node ", node, " got ", client::Code_Name(code), " after ",
                        (at - request.began) / millisecond, " ms, although it must succeed within ",
                        bound / millisecond, " ms", message.empty() ? "" : ": ", std::string(message));
  });
}

void Progress::check_readiness(Time at, const NodeMeasured& node) {
  const bool must_serve = rule_.applies(at, node.node, {});
  if (!node.readiness.lacks_leaders) copying_.erase(node.node);
  // A restarted node serves at once, but is ready only when it has caught up. A copy is throttled, and I34 bounds it.
  if (!must_serve || !node.readiness.lacks_leaders || copying_.contains(node.node)) unready_since_.erase(node.node);
  if (must_serve) {
    check(node.readiness.accepts_sessions(), at,
          [&] { return absl::StrCat("node ", node.node, " refuses new sessions, although it can reach every shard"); });
    if (!node.readiness.lacks_leaders) return;
    // A handover leaves a shard without a leader for a moment.
    const Time unready_for = at - unready_since_.try_emplace(node.node, at).first->second;
    return check(unready_for <= rule_.bound(3) + second, at, [&] {
      return absl::StrCat("node ", node.node, " has not been ready for ", unready_for / millisecond,
                          " ms, although it can reach every shard");
    });
  }
  const Time since = at - isolated_sessions_max;
  if (node.shards_led > 0 || !rule_.is_isolated(since, node.node)) return;
  check(!node.readiness.accepts_sessions(), at,
        [&] { return absl::StrCat("node ", node.node, " accepts new sessions, although it is isolated"); });
  for (auto session = sessions_.lower_bound({node.node, SessionId()});
       session != sessions_.end() && session->first.first == node.node; ++session) {
    check(session->second.receives_since > since, at, [&] {
      return absl::StrCat("node ", node.node, " has been isolated for ", isolated_sessions_max / second,
                          " s, and still has session ", session->first.second.value());
    });
  }
}

}  // namespace chasqui::sim
