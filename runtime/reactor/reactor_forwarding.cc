// Passes HTTP calls between the reactors of a process.
//
// Each core node has its own rate limits and password workers, and the kernel assigns connections to threads at random.
// To keep the threads from multiplying these limits, one core node serves all calls that count against the same limit.
#include <algorithm>
#include <boost/asio/post.hpp>

#include "runtime/reactor/reactor.h"

namespace chasqui {

template <class Call>
void Reactor::forward_call(Reactor& target, Call call, std::deque<Secret> passwords) {
  boost::asio::post(target.io_, [this, &target, call = std::move(call), passwords = std::move(passwords)]() mutable {
    const CallId id = target.server_.new_call();
    target.forwarded_[id] = {this, std::exchange(call.call, id)};
    target.passwords_[id.value()] = std::move(passwords);
    target.inputs_.emplace_back(std::move(call));
  });
}

void Reactor::submit_call(HttpCall call) {
  if (siblings_.front() == this) {
    inputs_.emplace_back(std::move(call));
    return;
  }
  std::deque<Secret> passwords = std::exchange(passwords_[call.call.value()], {});
  forward_call(*siblings_.front(), std::move(call), std::move(passwords));
}

void Reactor::submit_call(ApiCall call) {
  const ShardCount threads{static_cast<std::uint32_t>(siblings_.size())};
  const bool has_user = call.token && is_valid(call.token->user);
  Reactor& target = *siblings_[has_user ? shard_of(call.token->user, threads).value() : 0];
  if (&target == this) {
    inputs_.emplace_back(std::move(call));
    return;
  }
  std::deque<Secret> passwords;
  passwords.push_back(api_.take_password(call.call));
  forward_call(target, std::move(call), std::move(passwords));
}

void Reactor::abandon_forwarded(CallId call) {
  if (siblings_.front() == this) return;
  boost::asio::post(siblings_.front()->io_, [&target = *siblings_.front(), origin = std::pair(this, call)] {
    const auto found = std::ranges::find_if(target.forwarded_, [&](const auto& one) { return one.second == origin; });
    if (found == target.forwarded_.end()) return;
    target.on_call_abandoned(found->first);
    target.forwarded_.erase(found);
  });
}

bool Reactor::return_forwarded(Output& output) {
  CallId* call = nullptr;
  if (auto* answer = std::get_if<HttpAnswer>(&output)) call = &answer->call;
  if (auto* answer = std::get_if<ApiAnswer>(&output)) call = &answer->call;
  if (call == nullptr) return false;
  const auto found = forwarded_.find(*call);
  if (found == forwarded_.end()) return false;

  passwords_.erase(call->value());
  Reactor& origin = *found->second.first;
  *call = found->second.second;
  forwarded_.erase(found);
  boost::asio::post(origin.io_, [&origin, answer = std::move(output)]() mutable {
    origin.outputs_.push_back(std::move(answer));
    origin.carry_out(now());
  });
  return true;
}

}  // namespace chasqui
