// The sessions of embedded accounts, at the node to which they are connected.
//
// A confined guest's request that names other users waits here until its ties are known. Such requests are checked one
// at a time for each session, and so keep their order. Sends are checked by their conversation's leader instead.
//
// A session also ends when its application's token does, or when the application's mode changes. The client then
// reconnects, and the response to its Hello has the reason or the new mode.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "core/gateway/gateway.h"
#include "core/node/api/scheduler.h"

namespace chasqui {

class GuestSessions {
 public:
  // Serves a request. `hidden` are the users of a Watch whom the session must not see.
  using Serve = std::function<void(Now, gateway::Request&, const std::vector<UserId>& hidden, Outputs&)>;

  GuestSessions(gateway::Gateway& gateway, TaskScheduler& tasks, Serve serve)
      : gateway_(gateway), tasks_(tasks), serve_(std::move(serve)) {}

  // Serves or refuses a confined guest's request, now or later.
  void admit(Now now, gateway::Request& request, Outputs& out);
  // Call it at the end of each step.
  void watch_grants() {
    if (!is_reviewing_ && !gateway_.guests().empty()) review_grants();
  }
  void check_invariants() const;

 private:
  struct Check {
    gateway::Request request;
    std::vector<UserId> outsiders = {};
  };

  void start_check(SessionId session);
  void finish_check(Now now, SessionId session, const client::Error* error, Outputs& out);
  void refuse(Now now, const gateway::Request& request, const gateway::Refusal& refusal, Outputs& out);
  void review_grants();

  gateway::Gateway& gateway_;
  TaskScheduler& tasks_;
  Serve serve_;
  std::map<SessionId, std::deque<Check>> checks_;  // A task is running for the first of each session.
  bool is_reviewing_ = false;
  std::vector<gateway::GuestGrant> reviewed_;  // by the running review, which keeps only the outdated ones
};

}  // namespace chasqui
