// Chooses the node for each HTTP request of a client. It blocks, and belongs to one thread.
//
// A node can respond although it cannot serve, for example after its removal. With several servers, a request therefore
// goes to one whose /readyz/node succeeds. A single server is never probed.
#pragma once

#include <atomic>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/now.h"
#include "net/client/http.h"
#include "net/client/server_list.h"

namespace chasqui::net {

// A request may have been applied despite a timeout or a 5xx status. It is Safe only if a repetition then has no
// further effect and gets the same response.
enum class Repeat : std::uint8_t { Safe, Never };

class Failover {
 public:
  // `timeout` limits each request. Probes end early once another thread sets `is_stopped`.
  Failover(ServerList servers, Duration timeout, const std::atomic<bool>* is_stopped = nullptr)
      : servers_(std::move(servers)), timeout_(timeout), is_stopped_(is_stopped) {}

  // Returns the same server until leave() is called, and then the next ready one. If none is ready, they take turns.
  const Endpoint& choose();
  // Like choose(), but always probes, and falls back to any server that responds. Fails if none does.
  [[nodiscard]] absl::StatusOr<Endpoint> choose_for_one_attempt();
  // Reports that current() did not respond, or responded with a 5xx status.
  void leave() { state_ = State::Failed; }
  // Call it with each response to a request that had a token. A server that does not know the token may belong to
  // another cluster. Returns true if the request, which had no effect, should be repeated at the new current().
  [[nodiscard]] bool doubts_refusal(unsigned status, std::string_view body);
  [[nodiscard]] const Endpoint& current() const { return servers_.current(); }  // the latest choice

  // Sends a Safe request to each server in turn, until one responds with a status below 500. Sends any other once.
  [[nodiscard]] absl::StatusOr<HttpReply> call(const HttpCall& request, Repeat repeat);

 private:
  enum class State : std::uint8_t { Unchosen, Chosen, Failed };

  // Returns false if no server is ready.
  bool move_to_ready();
  [[nodiscard]] bool is_ready(const Endpoint& server) const;
  [[nodiscard]] absl::StatusOr<HttpReply> call_in_turn(const HttpCall& request);

  ServerList servers_;
  Duration timeout_;
  const std::atomic<bool>* is_stopped_;
  State state_ = State::Unchosen;
  std::set<std::size_t> refusers_;  // the servers that did not know the token
};

}  // namespace chasqui::net
