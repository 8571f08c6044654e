#include "core/node/accounts/guest_sessions.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/api/ties.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/gateway/content.h"
#include "core/shard/access.h"

namespace chasqui {
namespace {

constexpr std::int64_t grant_review_ms = 2'000;
constexpr std::size_t session_checks_max = 256;

api::confinement::Verdict guest_verdict(const gateway::Request& request) {
  return api::confinement::decide({request.user, request.confined_to}, &request.frame);
}

api::Task<> find_named_outsiders(api::Call& call, const gateway::Request& request, std::vector<UserId>& outsiders) {
  if (request.deadline <= call.now().mono)
    co_await call.fail(client::UNAVAILABLE, "earlier requests took too long: try again");
  call.caller.id = request.user;
  call.confined_to = request.confined_to;
  api::confinement::Verdict verdict = guest_verdict(request);
  if (!request.frame.lookup().handle().empty()) {
    const absl::StatusOr<std::string> handle = gateway::fold_handle(request.frame.lookup().handle(), call.limits());
    if (!handle.ok()) co_await call.fail(handle.status());
    const std::string row = co_await api::get_row(call, api::handle_key(call, *handle));
    verdict.users.assign(1, UserId(api::decode<state::Handle>(row).user()));
  }
  if (verdict.users.size() > bounds::watched_max)
    co_await call.invalid(absl::StrCat("a session can watch at most ", bounds::watched_max, " users at a time"));
  std::vector<UserId> found = co_await api::find_outsiders(call, verdict.users, verdict.needs, request.asked_at);
  outsiders = std::move(found);
}

// A grant counts as current while the shard of one of its authorities is unreachable.
api::Task<> keep_outdated_grants(api::Call& call, const gateway::Gateway& gateway,
                                 std::vector<gateway::GuestGrant>& grants) {
  co_await call.sleep(grant_review_ms);
  std::vector<std::string> wanted;
  for (const auto& [grant, sessions] : gateway.guests()) {
    grants.push_back(grant);
    const auto issuer = api::decode<state::Issuer>(grant.issuer);
    for (const state::Authority& authority : issuer.authorities())
      wanted.push_back(api::account_key(call, UserId(authority.user())));
  }
  std::set<ShardId> unreachable;
  api::RowMap rows = co_await api::get_rows(call, wanted, true, &unreachable);
  std::erase_if(grants, [&](const gateway::GuestGrant& grant) {
    if (grant.issuer.empty()) return call.context.level < levels::guests;  // The session is older than the upgrade.
    const auto issuer = api::decode<state::Issuer>(grant.issuer);
    return std::ranges::all_of(issuer.authorities(), [&](const state::Authority& authority) {
      const UserId user(authority.user());
      if (unreachable.contains(shard_of(user, call.shards()))) return true;
      const auto account = api::decode<state::Account>(rows[api::account_key(call, user)]);
      return shard::holds(authority, account) &&
             (authority.user() != issuer.user() || shard::is_confined(account) == grant.is_confined);
    });
  });
}

}  // namespace

void GuestSessions::admit(Now now, gateway::Request& request, Outputs& out) {
  if (request.frame.has_send()) return serve_(now, request, {}, out);
  const api::confinement::Verdict verdict = guest_verdict(request);
  if (!verdict.is_listed) return refuse(now, request, as_refusal(api::confinement::denial()), out);
  if (verdict.needs == api::confinement::Tie::None) return serve_(now, request, {}, out);
  std::deque<Check>& queue = checks_[request.session];
  if (queue.size() == session_checks_max)
    return refuse(now, request, {client::UNAVAILABLE, "too many requests are pending: try again", 200, OutboxSeq()},
                  out);
  queue.push_back({std::move(request)});
  if (queue.size() == 1) start_check(queue.front().request.session);
}

void GuestSessions::start_check(SessionId session) {
  Check& check = checks_.at(session).front();
  tasks_.start([&check](api::Call& call) { return find_named_outsiders(call, check.request, check.outsiders); },
               [this, session](Now now, api::Call&, const client::Error* error, Outputs& out) {
                 finish_check(now, session, error, out);
               });
}

void GuestSessions::finish_check(Now now, SessionId session, const client::Error* error, Outputs& out) {
  std::deque<Check>& queue = checks_.at(session);
  Check check = std::move(queue.front());
  queue.pop_front();
  const bool is_open = gateway_.belongs(session, check.request.user);
  if (is_open && !queue.empty()) {
    start_check(session);
  } else {
    checks_.erase(session);
  }
  if (!is_open) return;
  if (error != nullptr) return refuse(now, check.request, gateway::refusal_of(*error), out);
  if (!check.outsiders.empty() && !check.request.frame.has_watch())
    return refuse(now, check.request, {client::NOT_FOUND, nobody, 0, OutboxSeq()}, out);
  serve_(now, check.request, check.outsiders, out);
}

void GuestSessions::refuse(Now now, const gateway::Request& request, const gateway::Refusal& refusal, Outputs& out) {
  if (!request.frame.has_typing()) gateway_.refuse(now, request.session, request.request_id, refusal, out);
}

void GuestSessions::review_grants() {
  is_reviewing_ = true;
  const auto end_sessions = [this](Now, api::Call&, const client::Error* error, Outputs& out) {
    is_reviewing_ = false;
    for (const gateway::GuestGrant& grant : std::exchange(reviewed_, {})) {
      while (error == nullptr && gateway_.guests().contains(grant))
        gateway_.end(*gateway_.guests().at(grant).begin(), client::GoAway::SHUTTING_DOWN,
                     "the application's access has changed: reconnect", out);
    }
  };
  tasks_.start([this](api::Call& call) { return keep_outdated_grants(call, gateway_, reviewed_); }, end_sessions);
}

void GuestSessions::check_invariants() const {
  for (const auto& [session, queue] : checks_)
    CHASQUI_ASSERT(!queue.empty() && queue.size() <= session_checks_max,
                   "a session's queue is bounded, and has a task");
  CHASQUI_ASSERT(is_reviewing_ || reviewed_.empty(), "the result of a review is used once");
  for (const auto& [grant, sessions] : gateway_.guests())
    CHASQUI_ASSERT(!sessions.empty(), "a grant is reviewed only while it has a session");
}

}  // namespace chasqui
