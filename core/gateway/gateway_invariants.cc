// What the gateway knows of itself between two steps: each session is in exactly the tables that its state calls for.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/gateway/gateway.h"

namespace chasqui::gateway {
namespace {

bool is_registered(const Session& session) {
  return session.state != Session::State::Opened && session.state != Session::State::Checking;
}

void check_flow(const Session& session, const Limits& limits) {
  CHASQUI_ASSERT(!session.behind || !session.reading, "a session that is behind is not read");
  CHASQUI_ASSERT(!session.reading || session.unanswered < limits.session_unanswered_max || session.unanswered == 0,
                 "a session with too many open requests is not read");
  CHASQUI_ASSERT(session.reading || session.behind || session.unanswered > limits.session_unanswered_max / 2,
                 "a session is read again once half of its requests are answered");
  const bool is_within = session.bytes_out <= limits.push_budget_bytes_max || CHASQUI_CANARY("queue_unbounded");
  CHASQUI_ASSERT(session.behind || is_within, "a session over its budget is behind");
  CHASQUI_ASSERT(session.missed.size() <= Session::missed_max, "a session that misses more is ended");
  CHASQUI_ASSERT(session.recounted.empty() || session.recount_due, "counts that wait have a deadline");
  CHASQUI_ASSERT(session.stale_sources.empty() || session.behind, "a refresh waits only for a slow session");
}

void check_state(const Session& session) {
  CHASQUI_ASSERT(session.state != Session::State::Opened || session.unanswered == 0, "nothing is asked before Hello");
  CHASQUI_ASSERT(session.state != Session::State::Checking || session.unanswered == 1, "nor until it is checked");
  CHASQUI_ASSERT(is_registered(session) || (session.missed.empty() && session.recounted.empty()),
                 "nothing of a user is kept for a session that has not shown its secret");
  CHASQUI_ASSERT(is_registered(session) || (session.watched.empty() && session.to_watch.empty()),
                 "only a session that is logged in watches");
  CHASQUI_ASSERT(session.unsent_quiet.empty() || session.state != Session::State::Live || session.behind,
                 "do-not-disturb waits only for a session that cannot take it");
  CHASQUI_ASSERT(!session.is_settings_version_unsent || session.state != Session::State::Live || session.behind,
                 "the version of the settings waits only for a session that cannot take it");
  CHASQUI_ASSERT(is_registered(session) || !session.is_leaving, "only a session that is logged in logs out");
  CHASQUI_ASSERT(!session.registered_unanswered || session.state == Session::State::Greeting,
                 "a session is registered again as soon as its Hello is answered");
  CHASQUI_ASSERT(session.state != Session::State::Linking || session.watched.empty(), "a device link watches nobody");
  CHASQUI_ASSERT(std::ranges::is_sorted(session.watched), "watched users are searched by halves");
  CHASQUI_ASSERT(session.watched.size() + session.to_watch.size() <= bounds::watched_max, "a longer Watch is refused");
}

}  // namespace

void Gateway::check_registered(const Session& session) const {
  const std::vector<SessionId>* of_user = by_user_.find(session.user);
  CHASQUI_ASSERT(of_user != nullptr && std::ranges::count(*of_user, session.id) == 1, "a user's session is told once");
  for (const SessionId id : *of_user) {
    const std::unique_ptr<Session>* other = sessions_.find(id);
    CHASQUI_ASSERT(other != nullptr && (*other)->user == session.user, "a user's events go to that user's sessions");
    CHASQUI_ASSERT(id == session.id || (*other)->device != session.device, "a device has one session");
  }
  const auto of_shard = by_shard_.find(shard_of(session.user, shards_));
  CHASQUI_ASSERT(of_shard != by_shard_.end() && of_shard->second.contains(session.id),
                 "a new leader of the user's shard hears of this session");
}

void Gateway::check_invariants() const {
  check_counts();
  rates_.check_invariants();
  std::size_t registered = 0;
  std::size_t behind = 0;
  std::size_t guests = 0;
  std::size_t recounts = 0;
  std::uint64_t missed = 0;
  std::uint64_t awaited = 0;
  for (const SessionId id : all_) {
    const std::unique_ptr<Session>* found = sessions_.find(id);
    CHASQUI_ASSERT(found != nullptr && (*found)->id == id, "a session is kept under its id");
    const Session& session = **found;
    check_state(session);
    session.awaited.check_invariants();
    awaited += session.awaited.size();
    check_flow(session, limits_);
    if (is_registered(session)) check_registered(session);
    CHASQUI_ASSERT(is_registered(session) || not_logged_in_.contains({session.opened_at, id}),
                   "a session without Hello has a deadline");
    CHASQUI_ASSERT(!session.behind || behind_.contains({session.progress_at, id}), "so has one that does not read");
    const bool is_recounted = session.recount_due && recounts_.contains({*session.recount_due, id});
    const bool is_due = session.recount_due && !CHASQUI_CANARY("recounted_once");
    CHASQUI_ASSERT(is_recounted || !is_due, "counts are told when due");
    registered += is_registered(session) ? 1U : 0U;
    behind += session.behind ? 1U : 0U;
    guests += session.kind == AccountKind::Embedded ? 1U : 0U;
    CHASQUI_ASSERT(!session.confined_to || session.kind == AccountKind::Embedded, "only a guest is confined");
    recounts += is_recounted ? 1U : 0U;
    missed += session.missed.size() + session.recounted.size();
  }
  CHASQUI_ASSERT(registered + not_logged_in_.size() == all_.size(), "a session that is logged in frees its place");
  CHASQUI_ASSERT(behind == behind_.size() && recounts == recounts_.size(), "deadlines go with their session");
  CHASQUI_ASSERT(missed == missed_, "the heads kept for sessions are counted");
  CHASQUI_ASSERT(awaited == awaited_, "the conversations that await receipts are counted");
  std::size_t reviewed = 0;
  for (const auto& [grant, sessions] : guests_) reviewed += sessions.size();
  CHASQUI_ASSERT(reviewed == guests, "every guest's session ends with its grant");
  std::size_t listed = 0;
  for (const auto& [shard, sessions] : by_shard_) {
    CHASQUI_ASSERT(!sessions.empty(), "a shard without sessions here is forgotten");
    listed += sessions.size();
  }
  CHASQUI_ASSERT(listed == registered, "leaders hear of no session that has ended");
}

void Gateway::check_counts() const {
  CHASQUI_ASSERT(all_.size() == sessions_.size(), "every session is in both tables");
  CHASQUI_ASSERT(not_logged_in_.size() <= limits_.sockets_before_hello_max, "one more socket is sent away");
  CHASQUI_ASSERT(by_user_.size() + not_logged_in_.size() <= sessions_.size(), "a user without a session is forgotten");
  CHASQUI_ASSERT(by_shard_.size() <= by_user_.size(), "a shard is listed for the sake of a user");
  CHASQUI_ASSERT(!sessions_.empty() || missed_ == 0, "heads are kept for a session");
  CHASQUI_ASSERT(leaving_.empty() || draining_, "only a node that stops sends its sessions away in turn");
}

}  // namespace chasqui::gateway
