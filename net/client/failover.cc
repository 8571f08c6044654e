#include "net/client/failover.h"

#include <algorithm>
#include <cstddef>

#include "net/client/direct_request.h"
#include "net/curl/client.h"

namespace chasqui::net {
namespace {

constexpr Duration readiness_timeout_min = seconds(1);
constexpr Duration readiness_timeout_max = seconds(3);
constexpr Duration turn_timeout_max = seconds(10);

bool was_served(const absl::StatusOr<HttpReply>& reply) {
  return reply.ok() && reply->status < 500;
}

}  // namespace

// An old server lacks the route, and a proxy may hide it, so every status below 500 counts.
bool Failover::is_ready(const Endpoint& server) const {
  const Duration share{timeout_.ns / static_cast<std::int64_t>(servers_.size())};
  curl::Request probe = direct_request(server, "/readyz/node",
                                       {.total = std::clamp(share, readiness_timeout_min, readiness_timeout_max)});
  probe.on_progress = [this](std::uint64_t, std::uint64_t) { return is_stopped_ == nullptr || !*is_stopped_; };
  const curl::Result result = curl::Client().send(probe);
  return result.status != 0 && result.status < 500;
}

bool Failover::move_to_ready() {
  if (std::exchange(state_, State::Chosen) == State::Failed) servers_.next();
  if (servers_.size() == 1) return true;
  for (std::size_t i = 0; i < servers_.size(); i++) {
    if (is_ready(current())) return true;
    servers_.next();
  }
  return false;
}

const Endpoint& Failover::choose() {
  if (state_ != State::Chosen) move_to_ready();
  return current();
}

absl::StatusOr<Endpoint> Failover::choose_for_one_attempt() {
  if (move_to_ready()) return current();
  // The network may be too slow for the probes, and a node without a majority may still reach the shard in question.
  const absl::StatusOr<HttpReply> reply = call_in_turn({.method = "GET", .target = "/v1/settings"});
  if (!reply.ok()) return reply.status();
  return current();
}

bool Failover::doubts_refusal(unsigned status, std::string_view body) {
  if (status != 401 || body.find(R"("reason":)") != std::string_view::npos) return false;
  refusers_.insert(servers_.index());
  for (std::size_t i = 0; i < servers_.size(); i++) {
    servers_.next();
    if (!refusers_.contains(servers_.index()) && is_ready(current())) return true;
  }
  return false;
}

absl::StatusOr<HttpReply> Failover::call_in_turn(const HttpCall& request) {
  const Duration each = servers_.size() == 1 ? timeout_ : std::min(timeout_, turn_timeout_max);
  absl::StatusOr<HttpReply> reply = http_call(choose(), request, each);
  for (std::size_t i = 1; i < servers_.size() && !was_served(reply); i++) {
    servers_.next();
    absl::StatusOr<HttpReply> next = http_call(current(), request, each);
    if (next.ok() || !reply.ok()) reply = std::move(next);  // A response explains more than a connection error.
  }
  return reply;
}

absl::StatusOr<HttpReply> Failover::call(const HttpCall& request, Repeat repeat) {
  if (repeat == Repeat::Never) {
    if (const absl::StatusOr<Endpoint> server = choose_for_one_attempt(); !server.ok()) return server.status();
  }
  absl::StatusOr<HttpReply> reply =
      repeat == Repeat::Safe ? call_in_turn(request) : http_call(current(), request, timeout_);
  while (reply.ok() && !request.token.empty() && doubts_refusal(reply->status, reply->body))
    reply = http_call(current(), request, timeout_);
  if (!was_served(reply)) leave();
  return reply;
}

}  // namespace chasqui::net
