// Passes sessions and HTTP calls between the reactors of a process.
//
// Each core node has its own rate limits and password workers, and the kernel assigns connections to threads at random.
// To keep the threads from multiplying these limits, one core node serves all calls that count against the same limit.
#include <algorithm>
#include <boost/asio/post.hpp>

#include "runtime/reactor/reactor.h"

namespace chasqui {

Server* Reactor::server_for(std::string_view first_message) {
  if (siblings_.size() == 1 || is_stopping_) return nullptr;
  const auto best = std::ranges::find(siblings_, node_.best_node_for(first_message), &Reactor::node_id);
  return best == siblings_.end() || *best == this ? nullptr : &(*best)->server_;
}

void Reactor::on_session_moved_in(SessionId session, const Address& address) {
  inputs_.emplace_back(SessionOpened{session, address, true});
}

void Reactor::enqueue_call(ApiCall call) {
  if (call.body && api::has_password(api::routes()[call.operation]))
    passwords_[call.call] = std::static_pointer_cast<RequestBody>(call.body);
  inputs_.emplace_back(std::move(call));
}

// The first core node serves all requests without a token or with a password, and the user ID selects one for the rest.
void Reactor::submit_call(ApiCall call) {
  const ShardCount threads{static_cast<std::uint32_t>(siblings_.size())};
  const bool is_by_user = call.token && is_valid(call.token->user) && !api::has_password(api::routes()[call.operation]);
  Reactor& target = *siblings_[is_by_user ? first_cell_shard_of(call.token->user, threads).value() : 0];
  if (&target == this || !shares_limits_) return enqueue_call(std::move(call));
  boost::asio::post(target.io_, [this, &target, call = std::move(call)]() mutable {
    const CallId id = target.server_.new_call();
    target.forwarded_[id] = {this, std::exchange(call.call, id)};
    target.enqueue_call(std::move(call));
  });
}

void Reactor::abandon_forwarded(CallId call) {
  if (!shares_limits_) return;
  for (Reactor* sibling : siblings_) {
    if (sibling == this) continue;
    boost::asio::post(sibling->io_, [&target = *sibling, origin = std::pair(this, call)] {
      const auto found = std::ranges::find_if(target.forwarded_, [&](const auto& one) { return one.second == origin; });
      if (found != target.forwarded_.end()) target.inputs_.emplace_back(CallAbandoned{found->first});
    });
  }
}

bool Reactor::return_forwarded(Output& output) {
  auto* answer = std::get_if<ApiAnswer>(&output);
  if (answer == nullptr) return false;
  const auto found = forwarded_.extract(answer->call);
  if (!found) return false;

  Reactor& origin = *found.mapped().first;
  answer->call = found.mapped().second;
  boost::asio::post(origin.io_, [&origin, returned = std::move(*answer)] { origin.api_.finish(returned); });
  return true;
}

}  // namespace chasqui
